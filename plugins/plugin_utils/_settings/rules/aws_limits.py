# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find values beyond AWS's fixed limits, without calling AWS. No I/O. PRIVATE to the collection."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import Settings
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import managed_policies
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Problem, unusable

MAX_PATH_LENGTH = 512
PATH_PATTERN = re.compile(r"[!-~]*")
SERVICE_ROLE_PATH = "/aws-service-role/"
POLICY_ARN_PATTERN = re.compile(
    r"arn:[a-z-]+:iam::([0-9]{12}|aws):policy/([!-~]{1,510}/)?[\w+=,.@-]{1,128}", flags=re.ASCII
)
MAX_ENI_IP_COUNT = 255  # the addresses differ only in their last number. Each instance type has a lower limit


def problems(wanted: Settings) -> Iterator[Problem]:
    yield from (unusable("provision_tags", text) for text in _check_tags(wanted["tags"]))
    yield from (unusable("provision_role_path", text) for text in _check_role_path(wanted["role_path"]))
    yield from _check_policies(wanted["managed_policies"], wanted["permissions_boundary"])
    if wanted["eni_ip_count"] > MAX_ENI_IP_COUNT:
        yield unusable(
            "provision_eni_ip_count",
            f"provision_eni_ip_count is {wanted['eni_ip_count']}, and no ENI can have that many addresses. Set it to"
            " the number of egress IPs that you need.",
        )


def _check_tags(tags: Mapping[str, Any]) -> Iterator[str]:
    """Yield the errors that the pattern in provision.py lets pass."""
    for key, value in tags.items():
        if any(unicodedata.category(each) == "Cc" for each in f"{key}{value}"):
            yield (
                f"provision_tags: the tag {key!r} has a line break or another control character, which IAM refuses."
                " Remove it. In YAML, a value after | or > ends in a line break, and one after |- or >- does not."
            )
        if key.lower().startswith("aws:"):
            yield f"provision_tags: the key {key} begins with aws:, which AWS reserves in any case. Use another key."


def _check_role_path(given: str) -> Iterator[str]:
    path = f"/{given.strip('/')}/"
    if not PATH_PATTERN.fullmatch(path) or len(path) > MAX_PATH_LENGTH:
        yield (
            f"provision_role_path is {given}: IAM allows {MAX_PATH_LENGTH} printable ASCII characters in a path,"
            " including its slashes, and no spaces. Use a path such as /network/."
        )
    elif path.startswith(SERVICE_ROLE_PATH):
        yield f"provision_role_path is {given}: IAM reserves {SERVICE_ROLE_PATH} for AWS. Use a path such as /network/."


def _check_policies(arns: list[str], boundary: str) -> Iterator[Problem]:
    named = [("provision_managed_policies", "has", each) for each in arns]
    named += [("provision_permissions_boundary", "is", boundary)] if boundary else []
    for variable, verb, arn in named:
        if not POLICY_ARN_PATTERN.fullmatch(arn):
            yield unusable(
                variable,
                f"{variable} {verb} {arn}: it must be the ARN of a policy, such as"
                " arn:aws:iam::123456789012:policy/NAME, with up to 128 letters, digits and +=,.@_- in the name."
                " `aws iam list-policies` shows the ARNs.",
            )
    if len(arns) > managed_policies.MAX_POLICIES:
        yield unusable(
            "provision_managed_policies",
            f"provision_managed_policies has {len(arns)} entries, and at most {managed_policies.MAX_POLICIES} work."
            " IAM's quota for a role is lower, and 10 by default. Merge some of the policies.",
        )

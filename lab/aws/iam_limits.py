# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""IAM's limits on the size of policies, and the case-insensitive tag keys of roles.

Sources: IAM user guide, "IAM and STS character limits" and "Rules for tagging in IAM and AWS STS".
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from moto.iam.models import IAMBackend

from lab.aws import backends
from lab.aws.authentication import Denied
from lab.aws.patching import replace
from lab.aws.settings import ACCOUNT_ID

INLINE_MAX = 10240  # characters, of all inline policies of a role together
MANAGED, TRUST = ("PolicySize", 6144), ("ACLSizePerRole", 2048)
QUOTAS = {
    "CreatePolicy": ("PolicyDocument", MANAGED),
    "CreatePolicyVersion": ("PolicyDocument", MANAGED),
    "CreateRole": ("AssumeRolePolicyDocument", TRUST),
    "UpdateAssumeRolePolicy": ("PolicyDocument", TRUST),
}


def check(action: str, parameters: Mapping[str, str]) -> None:
    """Raise Denied if the call's policy exceeds a limit."""
    if action in QUOTAS:
        parameter, (quota, limit) = QUOTAS[action]
        if _size(parameters.get(parameter, "")) > limit:
            raise Denied("LimitExceeded", f"Cannot exceed quota for {quota}: {limit}", 409)
    if action == "PutRolePolicy":
        name, roles = parameters.get("RoleName"), backends.iam(ACCOUNT_ID).roles.values()
        existing: dict[str, str] = next((role.policies for role in roles if role.name == name), {})
        policies = {**existing, parameters.get("PolicyName", ""): parameters.get("PolicyDocument", "")}
        if sum(map(_size, policies.values())) > INLINE_MAX:
            raise Denied("LimitExceeded", f"Maximum policy size of {INLINE_MAX} bytes exceeded for role {name}", 409)


def _size(document: str) -> int:
    """Return the number of characters other than white space."""
    return len("".join(document.split()))


def tag_role(backend: Any, role_name: str, tags: list[dict[str, str]]) -> None:
    """Tag a role. A key that it already has in another case keeps its spelling and gets the new value."""
    spelling = {tag["Key"].lower(): tag["Key"] for tag in backend.get_role(role_name).tags}
    _tag_role(backend, role_name, [{**tag, "Key": spelling.get(tag["Key"].lower(), tag["Key"])} for tag in tags])


def apply() -> None:
    """Patch moto, which ignores the case of keys only within one request."""
    global _tag_role
    _tag_role = replace(IAMBackend, "tag_role", tag_role)


_tag_role: Any = None

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Decide which managed policies iam_role.py attaches to the instances' role. No I/O. PRIVATE to the collection.

A policy removed from provision_managed_policies must be detached, but one attached by another tool, such as Systems
Manager, must stay. A tag on the role therefore records the policies that came from the variable. It holds a short hash
of each ARN, because a tag value is limited to 256 characters.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import tags_of

TAG = "evernat:policies"


class Policies(NamedTuple):
    attached: Sequence[str]  # the ARNs of all policies that the role should have
    ends: bool  # whether any policy must be detached
    tags: Mapping[str, str]


def plan(wanted: Sequence[str], found: Mapping[str, Any]) -> Policies:
    """Return the desired policies and tag. `wanted` lists the configured ARNs; `found` is the result of Iam.role()."""
    recorded = tags_of(found["role"]).get(TAG)
    before = found.get("managed", [])
    detached = [arn for arn in before if arn not in wanted and _short_hash(arn) in (recorded or "").split()]
    kept = [arn for arn in before if arn not in detached]
    tags = {TAG: " ".join(sorted(map(_short_hash, wanted)))} if wanted or recorded is not None else {}
    return Policies([*kept, *(arn for arn in wanted if arn not in kept)], bool(detached), tags)


def _short_hash(arn: str) -> str:
    return hashlib.sha256(arn.encode()).hexdigest()[:8]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The managed policies of the hosts' role that the user names. No I/O. PRIVATE to the collection.

Others may attach some, too, as Systems Manager does, and those stay. So a tag of the role remembers which ones are the
user's. It has a short hash of each ARN, because a tag has room for 256 characters.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import tags_of

TAG = "evernat:policies"


class Policies(NamedTuple):
    attached: Sequence[str]  # all that the role is to have
    ends: bool  # whether it has others, which go
    tags: Mapping[str, str]


def plan(wanted: Sequence[str], found: Mapping[str, Any]) -> Policies:
    """found: the role, as Iam.role tells of it."""
    remembered = tags_of(found["role"]).get(TAG)
    before = found.get("managed", [])
    gone = [arn for arn in before if arn not in wanted and _mark(arn) in (remembered or "").split()]
    kept = [arn for arn in before if arn not in gone]
    tags = {TAG: " ".join(sorted(map(_mark, wanted)))} if wanted or remembered is not None else {}
    return Policies([*kept, *(arn for arn in wanted if arn not in kept)], bool(gone), tags)


def _mark(arn: str) -> str:
    return hashlib.sha256(arn.encode()).hexdigest()[:8]

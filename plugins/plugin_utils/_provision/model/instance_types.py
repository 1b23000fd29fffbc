# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Classify EC2 instance types by name, with the same patterns as the Terraform module.

No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

import re

BURSTABLE_PATTERN = "^t[2-9]"
TOO_SMALL_PATTERN = "[.]nano$|^t1[.]"  # less than 1 GiB of memory


def credit_option(*types: str) -> dict[str, dict[str, str]]:
    """Return the launch parameter for unlimited CPU credits. EC2 refuses it unless every type is burstable."""
    return {"CreditSpecification": {"CpuCredits": "unlimited"}} if all(map(is_burstable, types)) else {}


def is_burstable(instance_type: str) -> bool:
    return bool(re.search(BURSTABLE_PATTERN, instance_type))


def is_too_small(instance_type: str) -> bool:
    return bool(re.search(TOO_SMALL_PATTERN, instance_type))

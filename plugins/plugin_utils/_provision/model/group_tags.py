# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Adapt the user's tags to a security group. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Mapping

KARPENTER_KEY = "karpenter.sh/discovery"
NO_EKS_CLUSTER = "evernat:excluded"  # no EKS cluster's name has a colon


def for_security_group(tags: Mapping[str, str]) -> dict[str, str]:
    """Return the tags with a value that Karpenter does not select. It would give its nodes the open security group."""
    return {key: NO_EKS_CLUSTER if key == KARPENTER_KEY else value for key, value in tags.items()}

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Select the NAT instances that run as Spot Instances.

`wanted` holds the provision role's variables. No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import Settings, is_absent


def hosts(wanted: Settings) -> list[str]:
    """Return the full names of the hosts that run as Spot Instances.

    Only every second host does, because AWS may reclaim all Spot Instances in an AZ at once.
    """
    present = [f"{wanted['name']}-{host['name']}" for host in wanted["hosts"] if not is_absent(host)]
    return present[1::2] if wanted["spot"] else []

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Select the model class for the topology of a NAT cluster ("pair"). Used by the nat_pair and nat_pair_verify actions.

PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Collection

from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.found import JsonObject
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.pair import Pair
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.per_zone import PerZonePair
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.settings import Settings
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.shared_eni import SharedEniPair
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.single_zone_eip import SingleZoneEipPair


def build_pair(
    wanted: Settings, found: JsonObject, asked: Collection[str] = (), shares_moving_tables: bool = False
) -> Pair:
    """Return the model of a cluster: per-zone if any host has route tables of its own, otherwise single-AZ.

    Pair describes the arguments.
    """
    if any(host.get("route_table_ids") for host in wanted["hosts"]):
        return PerZonePair(wanted, found, asked, shares_moving_tables)
    if wanted.get("failover") == "elastic_ip":
        return SingleZoneEipPair(wanted, found, asked, shares_moving_tables)
    return SharedEniPair(wanted, found, asked, shares_moving_tables)

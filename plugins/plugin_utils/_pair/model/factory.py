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
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.shared_eni import SharedEniPair
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.single_zone_eip import SingleZoneEipPair


def build_pair(wanted: JsonObject, found: JsonObject, asked: Collection[str] = ()) -> Pair:
    """Return the model of a cluster: per-zone if any host has route tables of its own, otherwise single-AZ.

    wanted: the provision role's variables.
    found: the resources discovered in AWS.
    asked: the IDs of route tables with a pending change, which only the account that owns the shared VPC can make.
    """
    if any(host.get("route_table_ids") for host in wanted["hosts"]):
        return PerZonePair(wanted, found, asked)
    if wanted.get("failover") == "elastic_ip":
        return SingleZoneEipPair(wanted, found, asked)
    return SharedEniPair(wanted, found, asked)

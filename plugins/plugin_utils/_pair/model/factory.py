# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The two kinds of pair. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Collection

from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.pair import Pair, Raw
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.per_zone import PerZonePair
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.shared_eni import SharedEniPair

KINDS = (SharedEniPair, PerZonePair)


def build_pair(wanted: Raw, found: Raw, asked: Collection[str] = ()) -> Pair:
    """The pair that these variables describe, as AWS tells of it: see Pair."""
    has_services = any(host.get("route_table_ids") for host in wanted["hosts"])
    return KINDS[has_services](wanted, found, asked)

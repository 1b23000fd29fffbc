# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Hash the `router` settings on which the nodes of a service must agree. No I/O. PRIVATE to the collection.

The nodes compare these hashes to detect an instance that was launched from an old image (see
agent/evernat/watcher/checks/outdated.py). Every setting is covered unless it is listed here.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Collection, Mapping
from typing import Any

# Settings that may differ between nodes without affecting clients.
NODE_SETTINGS = (
    "sync_address", "sync_peer", "firewall", "fast_path", "fast_path_is_default", "table", "rule_priority", "mark",
    "egress_is_unset", "egress_is_planned",
)  # fmt: skip
NODE_SERVICE_KEYS = ("address", "peer", "link")
NODE_CONNTRACK_KEYS = ("nf_conntrack_max", "nf_conntrack_buckets")
# These describe the service only with a floating ENI.
FLOATING_ENI_SETTINGS = ("client_cidrs", "client_ipv6_cidrs", "eni_ip", "eni_last_ip", "eni_mac")
NAT64_SETTINGS = ("nat64", "client_ipv6_cidrs")
# In a user's playbook, the settings are a task's registered result, to which Ansible adds these.
RESULT_KEYS = ("changed", "failed", "warnings", "deprecations")


def digests(settings: Mapping[str, Any]) -> dict[str, str]:
    """Return a hash for each service, by its Elastic IP. The key of a floating ENI is the empty string."""
    unused = () if settings.get("nat64") else NAT64_SETTINGS
    shared = _without(settings, (*NODE_SETTINGS, *RESULT_KEYS, *unused, "services"))
    shared["conntrack"] = _without(settings.get("conntrack") or {}, NODE_CONNTRACK_KEYS)
    if not settings["services"]:
        return {"": _digest(shared)}
    shared = _without(shared, FLOATING_ENI_SETTINGS)
    return {
        service["public_ip"]: _digest({**shared, "service": _without(service, (*NODE_SERVICE_KEYS, *unused))})
        for service in settings["services"]
    }


def canonical_json(values: Mapping[str, Any]) -> str:
    """Return the same text for settings that differ only in order or in empty values."""
    return json.dumps(_canonical(values))


def _without(values: Mapping[str, Any], names: Collection[str]) -> dict[str, Any]:
    return {name: value for name, value in values.items() if name not in names}


def _digest(values: Mapping[str, Any]) -> str:
    return hashlib.sha256(canonical_json(values).encode()).hexdigest()[:12]


def _canonical(value: Any) -> Any:
    """Ignore the order of lists, and empty settings, so that a release can add one without changing the hash."""
    if isinstance(value, Mapping):
        return {
            name: _canonical(value[name]) for name in sorted(value, key=str) if value[name] not in (None, "", [], {})
        }
    return sorted(map(_canonical, value), key=json.dumps) if isinstance(value, (list, tuple)) else str(value)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Validate the settings that become parameters of Pacemaker's agents. No I/O. PRIVATE to the collection.

The CIB is cluster-wide, so a parameter that an agent refuses stops NAT or the watchers on all nodes at once. Each check
therefore runs the agent's own parser. _cluster_plan.py derives the parameters, and ranges.py has the numbers.
`settings` are the converted variables of the role `cluster`, without the role prefix.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.agent_parameters import LIMITS, PARSERS
from ansible_collections.evernat.aws.plugins.plugin_utils import _cluster_plan
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Problem, malformed, unusable

Settings = Mapping[str, Any]

# The settings that users choose, each with a valid value for the message. Each has the name of its parameter.
OPTIONS = {
    "endpoint": "https://ec2.eu-west-1.amazonaws.com",
    "data_path": "/usr/local/sbin/evernat-router",
    "path_targets": "example.com:443",
}
# The settings and keys that describe the AWS resources, each with its parameter.
REQUIRED_SETTINGS = {
    "region": "region",
    "eni_id": "interface_id",
    "eni_mac": "mac_address",
    "eni_ip": "private_ip",
    "subnet_cidr": "subnet",
}
OPTIONAL_SETTINGS = {
    "eip_allocation_id": "elastic_ip",
    "security_group_ids": "security_groups",
    "route_table_ids": "route_tables",
}
SERVICE_KEYS = {
    "name": "attribute",
    "public_ip": "public_ip",
    "allocation_id": "allocation_id",
    "route_table_ids": "route_tables",
}
# The keys of a node's ENI in a service, which have the names of their parameters.
ENI_KEYS = ("interface_id", "mac_address", "private_ip", "peer_ip", "subnet")


def refusal(parameter: str, value: Any) -> str:
    """Return the agents' reason for refusing the value or a list's first invalid item, or an empty string."""
    for item in value if isinstance(value, list) else [value]:
        text = str(item).strip()
        try:
            PARSERS[parameter](text)
        except ValueError as error:
            return f"{text or 'an empty value'} is {error}"
    return ""


def option_problems(settings: Settings) -> Iterator[Problem]:
    """Check the settings that users choose. An empty one is not written to the CIB."""
    for name, example in OPTIONS.items():
        if reason := refusal(name, settings.get(name) or []):
            yield malformed(f"cluster_{name}", f"cluster_{name}: {reason}. Use a value such as {example}.")
    if ".eks.amazonaws.com" in settings.get("endpoint", ""):
        yield unusable(
            "cluster_endpoint",
            f"cluster_endpoint is {settings['endpoint']}, but the nodes need the endpoint of EC2, not of EKS. Remove it"
            " from the NAT's variables. If it is your own, set it for the group all instead.",
        )
    if reason := refusal("public_ip", settings.get("egress_ip") or []):
        yield malformed("cluster_egress_ip", f"cluster_egress_ip: {reason}. Use the Elastic IP of the floating ENI.")


def detection_problems(settings: Settings) -> Iterator[Problem]:
    """Check the watcher's patience, which is derived from Corosync's timeouts."""
    if refusal("patience_ms", _cluster_plan.patience_ms(settings)):
        longest = LIMITS["patience_ms"][1] + _cluster_plan.WATCHER_LEAD_MS
        yield unusable(
            "cluster_token",
            f"cluster_token is {settings['token']}, and cluster_consensus is {settings['consensus']}: together they"
            f" must be at most {longest} ms, where a consensus of 0 counts as 1.2 times the token.",
            depends_on=["cluster_consensus"],
        )


def resource_problems(settings: Settings) -> Iterator[Problem]:
    """Check the IDs and addresses of the AWS resources, once all of them are defined."""
    for path, parameter, value in _resource_values(settings):
        if reason := refusal(parameter, value):
            yield malformed(path.partition(".")[0], f"{path}: {reason}.")
    names = [service["name"] for service in settings.get("services", ())]
    if len({*names}) < len(names):
        yield malformed(
            "cluster_services", f"cluster_services has the names {', '.join(names)}. List each egress IP once."
        )


def _resource_values(settings: Settings) -> Iterator[tuple[str, str, Any]]:
    """Yield the name for messages, the parameter and the value of each ID and address."""
    for name, parameter in REQUIRED_SETTINGS.items():
        yield f"cluster_{name}", parameter, settings[name]
    for name, parameter in OPTIONAL_SETTINGS.items():
        yield f"cluster_{name}", parameter, settings.get(name) or []
    yield "cluster_nodes.address", "hosts", [node["address"] for node in settings["nodes"]]
    for service in settings.get("services", ()):
        for key, parameter in SERVICE_KEYS.items():
            yield f"cluster_services.{key}", parameter, service[key]
        for host, given in service["hosts"].items():
            eni = given if isinstance(given, Mapping) else {}
            for key in ENI_KEYS:
                yield f"cluster_services.hosts.{host}.{key}", key, eni.get(key) or ""
            yield f"cluster_services.hosts.{host}.link", "link", eni.get("link", 1)

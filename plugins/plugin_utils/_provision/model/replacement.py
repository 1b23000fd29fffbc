# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Model the resources that outlive an instance, so that Auto Scaling can replace it with the same state.

No I/O. PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from functools import cached_property

from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_info
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import (
    HOST_NAME_SUFFIX,
    name_of,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.found import (
    JsonObject,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import (
    Settings,
    replaces_hosts,
)


@dataclass(frozen=True)
class Replacement:
    """The hosts' Auto Scaling groups and primary ENIs.

    instances: the live instances by name.
    """

    wanted: Settings
    found: JsonObject
    host_names: list[str]
    instances: Mapping[str, JsonObject]

    @property
    def groups(self) -> list[str]:
        """The names of the desired Auto Scaling groups. Each is named after the host that it replaces."""
        return self.host_names if replaces_hosts(self.wanted) else []

    @cached_property
    def groups_by_host(self) -> dict[str, JsonObject]:
        """The existing Auto Scaling groups by host. A group relaunches its lost host with the same state."""
        return {each["AutoScalingGroupName"]: each for each in self.found.get("scaling_groups", [])}

    def is_replaced(self, host: str) -> bool:
        """Return whether a host can be replaced automatically.

        A replacement launches with the old primary ENI, so it gets no public IP unless that ENI has an Elastic IP.
        """
        interface = self.primary_interface(host)
        own = [each for each in self.found["addresses"] if interface and each.get("NetworkInterfaceId") == interface]
        return replaces_hosts(self.wanted) and bool(own or not self.wanted["public_addresses"])

    @cached_property
    def primary_interfaces(self) -> dict[str, JsonObject]:
        """The hosts' primary ENIs by ID.

        This includes the ENIs of terminating instances, which keep their Elastic IPs for a while, and the ENIs retained
        for the replacements of lost hosts.
        """
        kept = {
            each["NetworkInterfaceId"]: {"interface": each, "host": name_of(each).removesuffix(HOST_NAME_SUFFIX)}
            for each in self.found.get("host_interfaces", [])
        }
        return kept | {
            interface["NetworkInterfaceId"]: {"interface": interface, "host": name_of(instance)}
            for instance in self.found["instances"]
            if (interface := pair_info.primary_interface(instance))
        }

    def lasting_interfaces(self, host: str) -> list[JsonObject]:
        """Return a host's primary ENI or, while it has no instance, those that Auto Scaling may relaunch it with."""
        if host in self.instances:
            interface = pair_info.primary_interface(self.instances[host])
            return [interface] if interface else []
        if host not in self.groups_by_host:
            return []
        return [each for each in self.found.get("host_interfaces", []) if name_of(each) == host + HOST_NAME_SUFFIX]

    def primary_interface(self, host: str) -> str:
        """Return the ID of a host's primary ENI, or an empty string if the host does not exist."""
        return str(pair_info.primary_interface(self.instances.get(host, {})).get("NetworkInterfaceId", ""))

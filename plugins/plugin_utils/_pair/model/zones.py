# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The zones of a pair: whose its public addresses are, and what a zone lacks. No I/O. PRIVATE to the collection.

Local Zones have a network border group of their own, and no Elastic IP moves between these groups.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import Any

from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.pair import Pair

Raw = Mapping[str, Any]
WAVELENGTH = "wavelength-zone"


class Zones:
    def __init__(self, pair: Pair) -> None:
        self._pair = pair
        self._region: str = pair.found["region"]
        self._known = {each["ZoneName"]: each for each in pair.found["zones"]}

    @cached_property
    def _by_subnet(self) -> dict[str, str]:
        """The zone of each subnet of the pair, as far as it is there. A network that is yet to be made has one zone."""
        network = self._pair.wanted["network"]
        if network:
            return {"": network.get("zone", "")}
        subnets = {each["SubnetId"]: each["AvailabilityZone"] for each in self._pair.vpc["subnets"]}
        return {each: subnets[each] for each in self._pair.subnet_ids if each in subnets}

    def _border_group(self, zone: str) -> str:
        return self._known.get(zone, {}).get("NetworkBorderGroup") or self._region

    @property
    def border_group(self) -> str:
        """That of the pair."""
        return next(map(self._border_group, self._by_subnet.values()), self._region)

    @property
    def is_local(self) -> bool:
        return self.border_group != self._region

    def _group_of(self, address: Raw) -> str:
        return address.get("NetworkBorderGroup") or self._region

    # --- what is wrong

    def problems(self) -> Iterator[str]:
        """Whether the pair's public addresses can be in its zones, and move between them."""
        groups = {subnet: self._border_group(zone) for subnet, zone in self._by_subnet.items()}
        if len({*groups.values()}) > 1:
            placed = ", ".join(f"{subnet} is in {group}" for subnet, group in groups.items())
            yield (
                "The subnets are in different network border groups, and AWS moves no Elastic IP between these:"
                f" {placed}. Choose subnets in one group."
            )
        for subnet, zone in self._by_subnet.items():
            if self._known.get(zone, {}).get("ZoneType") == WAVELENGTH:
                yield (
                    f"{subnet} is in the Wavelength Zone {zone}, where public addresses are the mobile carrier's."
                    " Choose a subnet in an availability zone or a Local Zone."
                )

    def unusable(self, addresses: Sequence[Raw]) -> Iterator[str]:
        """A sentence if some of these Elastic IPs belong elsewhere."""
        others = [each for each in addresses if self._group_of(each) != self.border_group]
        if others:
            named = ", ".join(f"{each['PublicIp']} ({self._group_of(each)})" for each in others)
            yield (
                f"AWS can't use the Elastic IP {named} in {self.border_group}, the network border group of the pair's"
                " subnet. Name one of that group in provision_elastic_ips, or release it, and site gets another one."
            )

    def instance_type_problems(self, instance_type: str, hosts: Sequence[str]) -> Iterator[str]:
        """A sentence if these hosts are to start where this type can't be had."""
        offered = sorted(each["Location"] for each in self._pair.found.get("offerings", []))
        subnets = [self._pair.subnets_of_hosts[host] for host in hosts]
        zones = dict.fromkeys(zone for subnet, zone in self._by_subnet.items() if not subnet or subnet in subnets)
        without = [zone for zone in zones if offered and zone not in offered]
        if hosts and without:
            yield (
                f"{' and '.join(without)} {'has' if len(without) == 1 else 'have'} no {instance_type}"
                f" (provision_instance_type). Choose another type, or a subnet in {', '.join(offered)}."
            )

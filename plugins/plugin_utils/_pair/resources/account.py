# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A pair beside the account where it is to be made, and who makes it. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.pair import Pair
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.zones import Zones
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.resources import security_groups
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import cidr_problem

Raw = Mapping[str, Any]


class Controller(NamedTuple):
    """Who may log in to the hosts where nobody was named, and whose key they take."""

    address: str = ""  # as the internet sees it; empty if that was not found out
    url: str = ""  # that was asked for it
    has_bastion: bool = False  # or whatever else ssh was told of how to reach the hosts
    public_key: str = ""
    key_files: Sequence[str] = ()

    def may_log_in(self, cidrs: Iterable[str]) -> bool:
        return any(not cidr_problem(f"{self.address}/32", cidr) for cidr in cidrs)


class Account:
    def __init__(self, pair: Pair, controller: Controller) -> None:
        self.pair = pair
        self.controller = controller
        self.region: str = pair.found["region"]
        self.missing = [name for name in pair.host_names if name not in pair.instances]
        self.zones = Zones(pair)
        self.instance_type: Raw = next(iter(pair.found["types"]), {})
        by_name = {group["GroupName"]: group for group in pair.vpc["groups"]}
        self.hosts_group: Raw = by_name.get(f"{pair.name}-hosts", {})
        self.interface_group: Raw = by_name.get(f"{pair.name}-nat", {})
        self.served = security_groups.served_cidrs(self.interface_group)
        self.key_name: str = pair.wanted["key_name"] or pair.name
        self.public_key: str = pair.wanted["public_key"]
        if not (pair.found["keys"] or pair.wanted["key_name"] or self.public_key):
            self.public_key = controller.public_key

    @property
    def partition(self) -> str:
        return str(self.pair.found["account"]["Arn"].split(":")[1])

    @property
    def admin_cidrs(self) -> list[str]:
        """If this controller's address was not told now, those who could log in until now still can."""
        if self.pair.wanted["admin_cidrs"] or self.controller.has_bastion:
            return list(self.pair.wanted["admin_cidrs"])
        if self.controller.address:
            return [f"{self.controller.address}/32"]
        return security_groups.admin_cidrs(self.hosts_group)

    @property
    def image(self) -> Raw:
        """The newest one that the type can run; the one that was named, whatever it is."""
        images = self.pair.found["images"]
        if not self.pair.wanted["image_id"]:
            images = [each for each in images if each["Architecture"] in self.architectures]
        return max(images, key=lambda each: each["CreationDate"], default={})

    @property
    def architectures(self) -> list[str]:
        return list(self.instance_type.get("ProcessorInfo", {}).get("SupportedArchitectures", []))

    @property
    def role_path(self) -> str:
        path = self.pair.wanted["role_path"].strip("/")
        return f"/{path}/" if path else ""

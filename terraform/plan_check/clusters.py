# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the calls of the NAT module in a plan, and derive their inputs from their resources."""

from __future__ import annotations

import functools
import json
from collections.abc import Iterable

from plan_check.plan import Change, Json, Plan


class Cluster:
    """One call of the NAT module."""

    def __init__(self, plan: Plan, module: str) -> None:
        self._plan = plan
        self.module = module

    def resources(self, kind: str, *names: str) -> list[Change]:
        """Return the resources of a type with one of these names, or with any name."""
        return [each for each in self._plan.in_module(self.module, kind) if each.name in names or not names]

    @property
    def remains(self) -> bool:
        return _any_remains(self.resources("aws_s3_bucket", "pair"))

    @property
    def has_waits(self) -> bool:
        """Whether `apply` waits for the instances. rollout_timeout = 0 and hand_over both remove the waits."""
        return _any_remains(self.resources("aws_cloudformation_stack", "instances_ready"))

    @property
    def hands_over(self) -> bool:
        """Whether hand_over is set. If pair.json is unknown, the lack of waits and routes shows it."""
        if document := self.planned_document():
            return bool(document.get("options", {}).get("hand_over"))
        return self.remains and not self.has_waits and not _any_remains(self.resources("aws_route"))

    def current_document(self) -> Json:
        """Return pair.json, or an empty dictionary for a new cluster."""
        return _document(each.before for each in self.resources("aws_s3_object", "pair"))

    def planned_document(self) -> Json:
        """Return pair.json after `apply`, or an empty dictionary if it is unknown."""
        return _document(each.after for each in self.resources("aws_s3_object", "pair"))

    def interface_ids(self) -> set[str]:
        """Return the existing ENIs for client traffic."""
        return {each.before["id"] for each in self.resources("aws_network_interface", "nat") if each.before}

    def current_subnet_ids(self) -> list[str]:
        interfaces = self.resources("aws_network_interface", "nat")
        return sorted({each.before.get("subnet_id", "") for each in interfaces if each.before})

    def planned_subnet_ids(self) -> list[str]:
        """Return the subnets after `apply`. An empty string stands for a new subnet."""
        interfaces = self.resources("aws_network_interface", "nat")
        return sorted({each.after.get("subnet_id", "") for each in interfaces if each.remains})

    def current_allocation_ids(self) -> set[str]:
        own = {each.before.get("id", "") for each in self.resources("aws_eip", "nat")}
        external = {each.before.get("triggers_replace", "") for each in self.resources("terraform_data", "external_ip")}
        return (own | external) - {""}

    @property
    def has_unknown_address(self) -> bool:
        """Whether an egress IP that the user supplies is known only after `apply`."""
        external = self.resources("terraform_data", "external_ip")
        return any(each.remains and "triggers_replace" not in each.after for each in external)

    def planned_allocation_ids(self) -> set[str]:
        """Return those egress IPs after `apply` that are known."""
        own = {each.after.get("id", "") for each in self.resources("aws_eip", "nat")}
        external = {each.after.get("triggers_replace", "") for each in self.resources("terraform_data", "external_ip")}
        return (own | external) - {""}

    def current_clients(self) -> list[str] | None:
        """Return the networks that the cluster admits, or None if they are unknown."""
        return _admitted(each.before for each in self.resources("aws_security_group", "nat"))

    def planned_clients(self) -> list[str] | None:
        """Return the networks that the cluster admits after `apply`, or None if the plan does not show them.

        The security group's rules are unknown whenever the source of an input has changes, as in most steps. The
        module call then shows the input, if its expression is simple.
        """
        admitted = _admitted(each.after for each in self.resources("aws_security_group", "nat"))
        if admitted is not None:
            return admitted
        shared = self._plan.module_input(self.module, "shared_client_cidrs")
        if shared is None:
            return None
        return [*shared, *(self._plan.module_input(self.module, "client_cidrs") or ())]


@functools.cache
def clusters(plan: Plan) -> list[Cluster]:
    modules = {each.module for each in plan.of_type("aws_s3_bucket") if each.name == "pair"}
    return [Cluster(plan, module) for module in sorted(modules)]


def is_of_cluster(plan: Plan, change: Change) -> bool:
    return any(each.name == "pair" for each in plan.in_module(change.module, "aws_s3_bucket"))


def released_addresses(plan: Plan) -> list[Change]:
    """Return the Elastic IPs that are released, except those for the NAT instances' own traffic."""
    return [each for each in plan.deleted("aws_eip") if not (is_of_cluster(plan, each) and each.name == "host")]


def _any_remains(changes: Iterable[Change]) -> bool:
    return any(each.remains for each in changes)


def _document(objects: Iterable[Json]) -> Json:
    return next((json.loads(each["content"]) for each in objects if each.get("content")), {})


def _admitted(groups: Iterable[Json]) -> list[str] | None:
    """Return the sources of the security group's rules for all protocols, or None if any is unknown."""
    rules = [rule for group in groups for rule in group.get("ingress") or () if rule.get("protocol") == "-1"]
    if not rules or any("cidr_blocks" not in rule for rule in rules):
        return None
    cidrs = [cidr for rule in rules for cidr in rule["cidr_blocks"] or ()]
    return cidrs if all(cidrs) else None

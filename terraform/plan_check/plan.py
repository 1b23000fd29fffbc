# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the output of `terraform show -json PLAN`."""

from __future__ import annotations

import base64
import functools
import gzip
import re
import zlib
from collections import defaultdict
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from _evernat_core.routes import DEFAULT_ROUTE_CIDR, NAT64_PREFIX

Json = Mapping[str, Any]
RouteKey = tuple[str, str]  # the route table's ID and the destination
CLIENT_DESTINATIONS = (DEFAULT_ROUTE_CIDR, NAT64_PREFIX)
TABLE_TYPES = ("aws_route_table", "aws_default_route_table")
INSTANCE_TYPES = ("aws_instance", "aws_spot_instance_request")
# An aws_route and a table's inline route name their destinations differently.
DESTINATION_KEYS = {
    "destination_cidr_block": "DestinationCidrBlock",
    "cidr_block": "DestinationCidrBlock",
    "destination_ipv6_cidr_block": "DestinationIpv6CidrBlock",
    "ipv6_cidr_block": "DestinationIpv6CidrBlock",
    "destination_prefix_list_id": "DestinationPrefixListId",
}
TARGET_KEYS = {
    "nat_gateway_id": "NatGatewayId",
    "core_network_arn": "CoreNetworkArn",
    "gateway_id": "GatewayId",
    "transit_gateway_id": "TransitGatewayId",
    "vpc_endpoint_id": "VpcEndpointId",
    "vpc_peering_connection_id": "VpcPeeringConnectionId",
    "network_interface_id": "NetworkInterfaceId",  # after the other kinds: see _planned_target
    "instance_id": "InstanceId",
}


class Change(NamedTuple):
    """One resource in the plan. An attribute that is known only after `apply` is missing from `after`."""

    address: str
    previous_address: str  # empty unless a moved block applies
    module: str
    type: str
    name: str
    actions: list[str]
    before: Json
    after: Json
    unknown: Json

    @property
    def is_deleted(self) -> bool:
        """Whether the resource is destroyed or replaced."""
        return "delete" in self.actions

    @property
    def is_created(self) -> bool:
        """Whether the resource is new or replaced."""
        return "create" in self.actions

    @property
    def remains(self) -> bool:
        """Whether Terraform manages a resource at this address after `apply`."""
        return self.actions not in (["delete"], ["forget"])

    @property
    def key(self) -> str:
        """The resource's index or key with its brackets, or an empty string."""
        return self.address.rpartition(f"{self.type}.{self.name}")[2]

    def changed_attributes(self) -> set[str]:
        """Return the attributes that get another value, or one that is known only after `apply`."""
        names = {*self.before, *self.after}
        changed = {name for name in names if (self.before.get(name) or None) != (self.after.get(name) or None)}
        return changed | {name for name, is_unknown in self.unknown.items() if is_unknown is True}


class Address(NamedTuple):
    """An Elastic IP in the state. The last four fields are empty if it is not associated."""

    id: str
    public_ip: str
    association_id: str
    interface_id: str
    instance_id: str
    private_ip: str


class Rerouting(NamedTuple):
    """A route to a NAT gateway or ENI that gets another target. `target` is empty if it is known only after `apply`."""

    key: RouteKey
    module: str
    source: str
    target: str
    is_to_gateway: bool


class Plan:
    """A plan with its state, which can have tens of thousands of resources. Results are cached: do not change them."""

    def __init__(self, document: Json) -> None:
        self._document = document
        listed = document.get("resource_changes", ())
        self.deferred_reads = [_parse(each) for each in listed if each["mode"] == "data"]
        self.changes = [_parse(each) for each in listed if each["mode"] == "managed"]
        self.changes.sort(key=lambda each: re.sub(r"\d+", lambda number: number[0].zfill(4), each.address))
        self._state = [*_resources(document.get("prior_state", {}).get("values", {}).get("root_module", {}))]
        self._changes_of: dict[tuple[str, ...], list[Change]] = {}
        self._existing_of: dict[tuple[str, ...], list[Json]] = {}
        self._by_id: dict[tuple[str, ...], dict[str | None, Json]] = {}

    def of_type(self, *kinds: str) -> list[Change]:
        if kinds not in self._changes_of:
            self._changes_of[kinds] = [each for each in self.changes if each.type in kinds]
        return self._changes_of[kinds]

    def in_module(self, module: str, kind: str) -> list[Change]:
        """Return the resources of a type that belong directly to a module."""
        return self._by_module.get((module, kind), [])

    @functools.cached_property
    def _by_module(self) -> dict[tuple[str, str], list[Change]]:
        found = defaultdict(list)
        for each in self.changes:
            found[each.module, each.type].append(each)
        return found

    def pending(self) -> list[Change]:
        """Return the resources that `apply` creates, changes or destroys."""
        return [each for each in self.changes if each.actions not in (["no-op"], ["forget"])]

    def deleted(self, *kinds: str) -> list[Change]:
        """Return the resources that are destroyed or replaced."""
        return [each for each in self.of_type(*kinds) if each.is_deleted]

    def added(self, kind: str) -> list[Change]:
        """Return the new resources, without replacements."""
        return [each for each in self.of_type(kind) if each.actions == ["create"]]

    def existing(self, *kinds: str) -> list[Json]:
        """Return the current attributes of the resources and data sources of these types, or of all types."""
        if kinds not in self._existing_of:
            wanted = (each for each in self._state if each["type"] in kinds or not kinds)
            self._existing_of[kinds] = [each.get("values") or {} for each in wanted]
        return self._existing_of[kinds]

    def find(self, resource_id: str, *kinds: str) -> Json:
        """Return the current attributes of a resource, or an empty dictionary if the state does not have it."""
        if kinds not in self._by_id:
            self._by_id[kinds] = {each.get("id"): each for each in reversed(self.existing(*kinds))}
        return self._by_id[kinds].get(resource_id, {})

    @functools.cached_property
    def addresses(self) -> dict[str, Address]:
        """The Elastic IPs by allocation ID."""
        return {each["id"]: _address(each) for each in self.existing("aws_eip")}

    @functools.cached_property
    def attachments(self) -> dict[str, str]:
        """The instance of each attached ENI, as far as the state shows it."""
        found = []
        for each in self.existing("aws_route", "aws_eip", "aws_eip_association", "aws_network_interface_attachment"):
            found.append((interface_of(each), instance_of(each)))
        for instance in self.existing(*INSTANCE_TYPES):
            for interface_id in values_of(instance, "primary_network_interface_id", "network_interface_id"):
                found.append((interface_id, instance_id_of(instance)))
        for interface in self.existing("aws_network_interface"):
            for attachment in interface.get("attachment") or ():
                found.append((interface.get("id", ""), instance_of(attachment)))
        return {interface_id: instance_id for interface_id, instance_id in found if interface_id and instance_id}

    def new_gateways(self) -> list[Change]:
        """Return the NAT gateways that are created. One that has failed is tainted, and so is replaced."""
        return [each for each in self.of_type("aws_nat_gateway") if each.is_created]

    def lost_routes(self) -> list[tuple[RouteKey, Change]]:
        """Return the default and NAT64 routes that are deleted from a table that stays, each with its resource."""
        gone = self.deleted_tables()
        return [
            ((table, destination), change)
            for (table, destination), change, _before, after in self._route_changes()
            if after is None or change.is_deleted
            if destination in CLIENT_DESTINATIONS and table not in gone
        ]

    def deleted_tables(self) -> set[str]:
        return {each.before["id"] for each in self.deleted("aws_route_table")}

    def deleted_routes(self) -> set[RouteKey]:
        return {key for key, _change, _before, after in self._route_changes() if after is None}

    def reroutings(self) -> list[Rerouting]:
        found = []
        for key, change, before, after in self._route_changes():
            source = nat_target(before)
            if after is None or after == before or not source:
                continue
            target = _planned_target(after)
            if target != source:
                is_to_gateway = bool(after.get("nat_gateway_id")) or "nat_gateway_id" not in after
                found.append(Rerouting(key, change.module, source, target, is_to_gateway))
        return found

    def _route_changes(self) -> Iterator[tuple[RouteKey, Change, Json, Json | None]]:
        """Yield each existing route that Terraform manages, with its attributes before and, if it stays, after."""
        for change in self.of_type("aws_route"):
            if change.before and change.actions != ["forget"]:
                stays = change.remains and route_key(change.after) == route_key(change.before)
                yield route_key(change.before), change, change.before, change.after if stays else None
        for change in self.of_type(*TABLE_TYPES):
            if change.actions == ["update"]:  # routes that are known only after `apply` count as deleted
                after = {destination_of(each): each for each in change.after.get("route") or () if each}
                for before in change.before.get("route") or ():
                    destination = destination_of(before)
                    yield (change.before["id"], destination), change, before, after.get(destination)

    def module_input(self, module: str, name: str) -> list[str] | None:
        """Return a list that a module call sets to a literal or to a root variable. None means another expression."""
        labels = _labels(module)
        call = {"module": self._document.get("configuration", {}).get("root_module", {})}
        for label in labels:
            call = call.get("module", {}).get("module_calls", {}).get(label, {})
        if not call:
            return None
        expression = call.get("expressions", {}).get(name, {"constant_value": []})
        if "constant_value" in expression:
            return [*(expression["constant_value"] or ())]
        references = expression.get("references", ())
        if len(labels) > 1 or len(references) != 1 or not references[0].startswith("var."):
            return None
        value = self._document.get("variables", {}).get(references[0].removeprefix("var."), {}).get("value")
        return value if isinstance(value, list) and all(isinstance(each, str) for each in value) else None

    def root_arguments(self, change: Change) -> set[str]:
        """Return the arguments that the root module sets for one of its own resources."""
        expressions = {} if change.module else self._expressions(change)
        return {name for name, expression in expressions.items() if expression != {"constant_value": None}}

    def references(self, change: Change, argument: str, within_block: str = "") -> list[str]:
        """Return what a resource's argument refers to. For a block, `within_block` names one of its arguments."""
        expression = self._expressions(change).get(argument)
        if isinstance(expression, list):
            expression = [block.get(within_block) for block in expression]
        return [*values_of(expression, "references")]

    def _expressions(self, change: Change) -> Json:
        address = ".".join([*(f"module.{label}" for label in _labels(change.module)), change.type, change.name])
        return self._configured.get(address, {})

    @functools.cached_property
    def _configured(self) -> dict[str, Json]:
        return dict(_configured(self._document.get("configuration", {}).get("root_module", {}), ""))


def destination_of(route: Json) -> str:
    return next((route[key] for key in DESTINATION_KEYS if route.get(key)), "")


def route_key(route: Json) -> RouteKey:
    return route.get("route_table_id", ""), destination_of(route)


def nat_target(route: Json) -> str:
    """Return the NAT gateway or ENI to which a route leads, or an empty string."""
    return route.get("nat_gateway_id") or route.get("network_interface_id") or ""


def instance_of(resource: Json) -> str:
    """Return the instance of an address, an association or an attachment, or an empty string."""
    return resource.get("instance") or resource.get("instance_id") or ""


def interface_of(resource: Json) -> str:
    """Return the ENI of an address, an association or an attachment, or an empty string."""
    return resource.get("network_interface") or resource.get("network_interface_id") or ""


def holder_of(resource: Json) -> str:
    """Return the ENI of an address or an association, or else its instance."""
    return interface_of(resource) or instance_of(resource)


def instance_id_of(resource: Json) -> str:
    """Return a resource's ID, or for a Spot request that of its instance."""
    return resource.get("spot_instance_id") or resource.get("id") or ""


def values_of(value: Any, *names: str) -> Iterator[str]:
    """Yield the known strings in the attributes with these names, also within nested blocks."""
    if isinstance(value, list):
        for each in value:
            yield from values_of(each, *names)
    elif isinstance(value, dict):
        for name, inner in value.items():
            if name in names:
                items = inner if isinstance(inner, list) else [inner]
                yield from (each for each in items if each and isinstance(each, str))
            elif isinstance(inner, list):  # a block; a map, such as the tags, has the user's own keys
                yield from values_of(inner, *names)


def user_data(launcher: Json) -> str:
    """Return the decoded user data of an instance or a launch template."""
    text: str = launcher.get("user_data") or launcher.get("user_data_base64") or ""
    try:
        data = base64.b64decode("".join(text.split()), validate=True)
        return (gzip.decompress(data) if data.startswith(b"\x1f\x8b") else data).decode(errors="replace")
    except (ValueError, OSError, EOFError, zlib.error):
        return text


def allocation_ids(gateway: Json) -> list[str]:
    """Return those Elastic IPs of a NAT gateway that are known."""
    return [each for each in (gateway.get("allocation_id"), *(gateway.get("secondary_allocation_ids") or ())) if each]


def _planned_target(route: Json) -> str:
    """Return a route's target after `apply`, or an empty string if it is unknown.

    The plan keeps the old network_interface_id next to a new target of another kind.
    """
    if "nat_gateway_id" not in route:
        return ""
    return next((route[key] for key in TARGET_KEYS if route.get(key) and key != "instance_id"), "")


def _address(values: Json) -> Address:
    """Convert the attributes of the resource or of the data source, which names some differently."""
    return Address(
        id=values["id"],
        public_ip=values.get("public_ip") or values["id"],
        association_id=values.get("association_id") or "",
        interface_id=interface_of(values),
        instance_id=instance_of(values),
        private_ip=values.get("private_ip") or "",
    )


def _parse(raw: Json) -> Change:
    change = raw["change"]
    return Change(
        address=raw["address"],
        previous_address=raw.get("previous_address", ""),
        module=raw.get("module_address", ""),
        type=raw["type"],
        name=raw["name"],
        actions=change["actions"],
        before=change.get("before") or {},
        after=change.get("after") or {},
        unknown=change.get("after_unknown") or {},
    )


def _resources(module: Json) -> Iterator[Json]:
    yield from module.get("resources", ())
    for child in module.get("child_modules", ()):
        yield from _resources(child)


def _labels(module: str) -> list[str]:
    return re.findall(r"(?:^|\.)module\.([\w-]+)", module)


def _configured(module: Json, prefix: str) -> Iterator[tuple[str, Json]]:
    """Yield the expressions of each resource block, by its address without keys."""
    for resource in module.get("resources", ()):
        yield prefix + resource["address"], resource.get("expressions", {})
    for label, call in module.get("module_calls", {}).items():
        yield from _configured(call.get("module", {}), f"{prefix}module.{label}.")

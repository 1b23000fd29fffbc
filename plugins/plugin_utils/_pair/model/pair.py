# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A pair in AWS beside what the variables of the role provision describe. PRIVATE to the collection.

No I/O: out of these two come every trouble at once, and what the roles of the hosts want to know.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import cached_property
from typing import Any

from ansible_collections.evernat.aws.plugins.module_utils._aws import pair_info, vpc_info
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import (
    HOST_SUFFIX,
    LIVE_STATES,
    escape_filter,
    name_of,
)
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.routes import default_route
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model import extra_routes, host_vars
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.model.reachability import (
    problems as reachability_problems,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._subnet_checks import cidrs_behind

Raw = Mapping[str, Any]


class Pair(ABC):
    """What both kinds of pair have in common. Each kind has a module of its own: interface.py and services.py.

    wanted: the role's variables. found: EC2's answers, as nat_pair_info returns them for this pair or its place.

    asked: route tables of another account, whose owner was asked a moment ago to change them.
    """

    def __init__(self, wanted: Raw, found: Raw, asked: Collection[str] = ()) -> None:
        self.wanted = wanted
        self.found = found
        self.asked = asked
        self.name: str = wanted["name"]
        self.iam_name = f"{self.name}-{found['region']}"  # IAM knows no regions: the same pair may exist in another one
        self.interfaces: Sequence[Raw] = found["interfaces"]
        self.present = [host for host in wanted["hosts"] if not is_absent(host)]
        self.host_names = [self.full_name(host) for host in self.present]
        self.absent_names = [self.full_name(host) for host in wanted["hosts"] if is_absent(host)]

    # --- what each kind says for itself

    interfaces_wanted: int
    description: str  # of the kind, as in "the pair nat exists, and ..."
    advice: str  # for whoever has a pair of this kind, and described the other one

    @property
    @abstractmethod
    def subnet_id(self) -> str:
        """Of the interface that the hosts share, and of each host that names no other."""

    @property
    @abstractmethod
    def forwarding_subnet_ids(self) -> list[str]:
        """Where the interfaces are that forward."""

    @property
    @abstractmethod
    def route_table_ids(self) -> list[str]:
        """Those of the clients."""

    @property
    @abstractmethod
    def client_cidrs(self) -> list[str]: ...

    @property
    @abstractmethod
    def elastic_ip_names(self) -> list[str]: ...

    @property
    @abstractmethod
    def addresses_needed(self) -> tuple[int, str]:
        """How many private addresses an interface has, and why."""

    private_ips: Sequence[str] = ()  # of the one interface that the hosts share
    hosts_need_addresses = False  # Elastic IPs of their own, also if nobody replaces them

    @abstractmethod
    def matches_topology(self, interface: Raw) -> bool:
        """Whether a pair of this kind has such an interface."""

    @abstractmethod
    def placement_problems(self, zones: Mapping[str, str]) -> list[str]:
        """Why it could not work in these subnets, each with its availability zone."""

    @abstractmethod
    def immutable_setting_problems(self) -> list[str]:
        """What the interface is said to be, and can't become."""

    def ignored_setting_warnings(self) -> list[str]:
        """What was set, and does nothing in a pair of this kind."""
        return []

    @abstractmethod
    def missing_address_count(self, subnet: str) -> int:
        """How many private addresses the interfaces still need there."""

    def shared_interface(self) -> dict[str, Any]:
        """What document() says of the interface that the hosts share."""
        return {}

    def zone_of(self, host: Raw) -> dict[str, Any]:
        """What document() says of a host's own interface, and of its own clients."""
        return {}

    # --- what is wrong with it

    def troubles(self) -> tuple[list[str], list[str]]:
        """What is wrong for sure, and what else is to be known."""
        expected = {
            "hosts": self.host_names,
            "route_table_ids": self._judged_tables(),
            "elastic_ips": [self.elastic_ip(name).get("PublicIp", "") for name in self.elastic_ip_names],
            "client_cidrs": self.client_cidrs,
            "untracked_flows": self.wanted["untracked_flows"],
        }
        found = (self.found[kind] for kind in ("instances", "tables", "groups"))
        pair = pair_info.describe_with_troubles([*self.interfaces], *found, expected)
        around = reachability_problems(
            self.network,
            list(dict.fromkeys(each["SubnetId"] for each in self.interfaces)),
            self.routed_table_ids,
            self.client_cidrs,
            self.interface_ids,
        )
        refused = [problem.removesuffix(".") for problem in [*self.foreign_instance_problems(), *around["refused"]]]
        warned = [*around["warned"], *extra_routes.blackhole_warnings(self.vpc["tables"], self.route_table_ids)]
        troubles = [*self.missing_resource_problems(), *(each["text"] for each in pair["troubles"]), *refused]
        return troubles or self._unverifiable(), [*warned, *self.unreplaced()]

    def _unverifiable(self) -> list[str]:
        """Why hosts() leaves some out. Nobody would look at them, and so nobody would find a trouble there."""
        if self.is_complete():
            left_out = [name for name in self.host_names if not self.address_of(name)]
            return [f"{name} has no address at which to verify it: run the playbook site" for name in left_out]
        addresses = [each["PublicIp"] for each in map(self.elastic_ip, self.elastic_ip_names) if each]
        return [
            "no host can be verified, because the pair is not as its variables describe it. It has the hosts"
            f" {', '.join(self.instances)}, the interfaces {', '.join(self.interface_ids)} and the Elastic IPs"
            f" {', '.join(addresses) or '(none)'}. The playbook site mends that, or says what to do"
        ]

    def missing_resource_problems(self) -> list[str]:
        """What the pair cannot be judged by."""
        tags = self.wanted["route_table_tags"]
        if self.route_table_ids or not tags:
            return []
        return [f"no route table has the tags {format_tags(tags)} (provision_route_table_tags)"]

    # --- where it is

    @cached_property
    def vpc_id(self) -> str:
        """Where the pair is, or else where it is to be. Empty where that is not clear."""
        wanted = self.wanted
        if self.interfaces:
            return str(self.interfaces[0]["VpcId"])
        if wanted["network"] or wanted["vpc_tags"]:
            tags = wanted["vpc_tags"] or {pair_info.TAG: self.name}
            found = [each["VpcId"] for each in tagged(self.found["vpcs"], tags)]
            return str(found[0]) if len(found) == 1 else ""
        named = {*self._named_subnets()}
        subnets = [each for each in self.found["subnets"] if each["SubnetId"] in named]
        subnets = subnets or (tagged(self.found["subnets"], wanted["subnet_tags"]) if wanted["subnet_tags"] else [])
        return wanted["vpc_id"] or next((each["VpcId"] for each in subnets), "")

    def _named_subnets(self) -> list[str]:
        return [
            each for each in (self.wanted["subnet_id"], *(h.get("subnet_id") for h in self.wanted["hosts"])) if each
        ]

    @cached_property
    def vpc(self) -> dict[str, Any]:
        """What was found in it, by kind."""
        kinds = ("vpcs", "subnets", "tables", "network_acls", "groups")
        found = {kind: self.found[kind] for kind in kinds}
        inside = {
            kind: [each for each in found[kind] if each["VpcId"] == self.vpc_id] if found[kind] is not None else None
            for kind in kinds
        }
        return {**self.found, **inside}

    @cached_property
    def network(self) -> dict[str, Any]:
        return vpc_info.describe(self.vpc)

    @cached_property
    def subnets_of_hosts(self) -> dict[str, str]:
        return {self.full_name(host): host.get("subnet_id") or self.subnet_id for host in self.present}

    @cached_property
    def subnet_ids(self) -> list[str]:
        return list(dict.fromkeys(each for each in (self.subnet_id, *self.subnets_of_hosts.values()) if each))

    @cached_property
    def owner(self) -> str:
        """The other account that shares the VPC with this one; empty where it is this one's."""
        own = {each["OwnerId"] for each in self.interfaces} | {self.found.get("account", {}).get("Account")}
        return next(iter({vpc["OwnerId"] for vpc in self.vpc["vpcs"]} - own), "")

    # --- its parts

    def full_name(self, host: Raw) -> str:
        return f"{self.name}-{host['name']}"

    @cached_property
    def interface_ids(self) -> list[str]:
        return [each["NetworkInterfaceId"] for each in self.interfaces]

    @property
    def remaining_interfaces(self) -> list[Raw]:
        """The interfaces, but for those of absent hosts."""
        return [each for each in self.interfaces if name_of(each) not in self.absent_names]

    @cached_property
    def instances(self) -> dict[str, Raw]:
        """The hosts that are there, by name."""
        return {name: each for name, each in self._living.items() if name not in self.absent_names}

    @cached_property
    def leaving(self) -> dict[str, Raw]:
        """The hosts that are still there, and are to be absent, by name."""
        return {name: each for name, each in self._living.items() if name in self.absent_names}

    @cached_property
    def leaving_in_service(self) -> list[str]:
        """Those of them to which an Elastic IP of the clients leads."""
        served = {self.elastic_ip(name).get("NetworkInterfaceId") for name in self.elastic_ip_names}
        own = {name_of(each): each["NetworkInterfaceId"] for each in self.interfaces}
        return [name for name in self.leaving if own.get(name) in served]

    @cached_property
    def _living(self) -> dict[str, Raw]:
        return {name_of(each): each for each in self.found["instances"] if is_live(each) and self._has_profile(each)}

    def _has_profile(self, instance: Raw) -> bool:
        """Many people may start and tag an instance. Few may give it the hosts' role."""
        return bool(pair_info.host(instance)["instance_profile"] == self.iam_name)

    def foreign_instance_problems(self) -> list[str]:
        """A sentence for each instance that only looks like a host, or has an interface of the pair."""
        known = [each["InstanceId"] for each in self.found["instances"]]
        held = [
            f"{each['NetworkInterfaceId']} has the tags of the pair's interface, and is attached to {holder}, which is"
            f" no host of the pair. Detach it there, or take the tag {pair_info.TAG} off it."
            for each in self.interfaces
            if (holder := (each.get("Attachment") or {}).get("InstanceId")) and holder not in known
        ]
        return held + [
            f"{each['InstanceId']} has the tags of {name_of(each)}, but not the instance profile {self.iam_name}, so it"
            f" is no host of the pair. Take the tag {pair_info.TAG} off it, or terminate it."
            for each in self.found["instances"]
            if is_live(each) and not self._has_profile(each)
        ]

    @cached_property
    def routed_table_ids(self) -> list[str]:
        """The route tables whose default route leads to the pair."""
        tables = self.network["route_tables"]
        return [t["id"] for t in tables if default_route(t["routes"]).get("network_interface_id") in self.interface_ids]

    def _judged_tables(self) -> list[str]:
        """Of another account's, not all are seen, and what its owner was asked for may take a while."""
        seen = {table["RouteTableId"] for table in self.found["tables"]}
        return [each for each in self.route_table_ids if not self.owner or (each in seen and each not in self.asked)]

    def cidrs_using(self, table_ids: Sequence[str]) -> list[str]:
        return cidrs_behind(self.network["subnets"], self.network["route_tables"], table_ids)

    # --- who replaces a lost host

    @property
    def groups(self) -> list[str]:
        """The Auto Scaling groups, each called like the host that it replaces."""
        return self.host_names if replaces_hosts(self.wanted) else []

    @cached_property
    def groups_by_host(self) -> dict[str, Raw]:
        """The groups that are there, by host. If that is lost, it's for its group to start it, with all that it had."""
        return {each["AutoScalingGroupName"]: each for each in self.found.get("scaling_groups", [])}

    def unreplaced(self) -> Iterator[str]:
        """A sentence for each host that had a group which replaces it, and no longer has. New pairs have none yet."""
        for name in self.groups if self.groups_by_host else []:
            group = self.groups_by_host.get(name, {})
            members = [each["InstanceId"] for each in group.get("Instances", [])]
            if "Instances" in group and group.get("SuspendedProcesses"):
                why = f"somebody has suspended its Auto Scaling group {name}"
            elif not group or ("Instances" in group and self.instances.get(name, {}).get("InstanceId") not in members):
                why = "no Auto Scaling group has it"
            else:
                continue
            yield f"{name} would not be replaced if it were lost, because {why}. The playbook site mends that"

    def is_replaced(self, host: str) -> bool:
        """Without an Elastic IP, a host that starts with its old interface would not reach the internet."""
        interface = self.primary_interface(host)
        own = [each for each in self.found["addresses"] if interface and each.get("NetworkInterfaceId") == interface]
        return replaces_hosts(self.wanted) and bool(own or not self.wanted["public_addresses"])

    # --- its addresses

    @cached_property
    def host_address_names(self) -> list[str]:
        """Of the Elastic IPs that are the hosts' own.

        EC2 gives no public address to an instance that starts with two interfaces, or with one that is there already.
        So each host has an Elastic IP for the first one, unless the user gave it one of his own.
        """
        if not self.wanted["public_addresses"]:
            return []
        ours = {each["PublicIp"] for each in self.tagged_elastic_ips}
        served = {
            each["host"]: each["interface"].get("Association", {})
            for key, each in self.primary_interfaces.items()
            if key == self.primary_interface(each["host"])
        }
        return [
            host + HOST_SUFFIX
            for host in self.host_names
            if served.get(host, {}).get("IpOwnerId", "amazon") == "amazon" or served[host]["PublicIp"] in ours
            if self.hosts_need_addresses or self.groups or served.get(host, {}).get("PublicIp") in ours
        ]

    @cached_property
    def user_elastic_ips(self) -> list[Raw]:
        """The user's own, in the order in which they are named."""
        addresses = self.found["addresses"]
        named = self.wanted["elastic_ips"]
        return [each for own in named for each in addresses if own in (each["PublicIp"], each["AllocationId"])]

    @cached_property
    def primary_interfaces(self) -> dict[str, Raw]:
        """The hosts' first ones, by id. One that is being terminated keeps its Elastic IP for a while.

        That of a lost host waits for the next one.
        """
        kept = {
            each["NetworkInterfaceId"]: {"interface": each, "host": name_of(each).removesuffix(HOST_SUFFIX)}
            for each in self.found.get("host_interfaces", [])
        }
        return kept | {
            interface["NetworkInterfaceId"]: {"interface": interface, "host": name_of(instance)}
            for instance in self.found["instances"]
            if (interface := pair_info.primary_interface(instance))
        }

    def primary_interface(self, host: str) -> str:
        """Its id, or an empty text if there is no such host."""
        return str(pair_info.primary_interface(self.instances.get(host, {})).get("NetworkInterfaceId", ""))

    @cached_property
    def tagged_elastic_ips(self) -> list[Raw]:
        """The Elastic IPs with its tag, but for the user's."""
        return [
            each
            for each in tagged(self.found["addresses"], {pair_info.TAG: self.name})
            if each not in self.user_elastic_ips
        ]

    @cached_property
    def spare_elastic_ips(self) -> list[Raw]:
        """Elastic IPs that the pair has and does not need.

        The first release could get one twice, because EC2 did not know the first one yet. And a new host gets a new
        one, because whoever logs in there has the old host's key for the old address. One that returns has the old key.
        Before there was any host, a run that failed has got them.
        """
        own = {*self.interface_ids, *self.primary_interfaces}
        used = {name_of(each) for each in self.tagged_elastic_ips if each.get("NetworkInterfaceId") in own}
        there = {*self.instances, *self.groups_by_host}
        is_new = not (self.found["instances"] or self.interfaces)
        kept = {name for name in self.host_address_names if is_new or name.removesuffix(HOST_SUFFIX) in there}
        return [
            each
            for each in self.tagged_elastic_ips
            if (not each.get("NetworkInterfaceId") and name_of(each) in used)
            or (name_of(each).endswith(HOST_SUFFIX) and name_of(each) not in kept)
        ]

    @cached_property
    def owned_elastic_ips(self) -> list[Raw]:
        """Elastic IPs that were made for the pair, and are given back with it."""
        return [each for each in self.tagged_elastic_ips if each not in self.spare_elastic_ips]

    @cached_property
    def elastic_ips(self) -> dict[str, Raw]:
        """By name: the pair's own, and the user's in their places."""
        return {
            **{name_of(each): each for each in self.owned_elastic_ips},
            **dict(zip(self.elastic_ip_names, self.user_elastic_ips)),
        }

    def elastic_ip(self, name: str) -> Raw:
        """Empty if there is none."""
        return self.elastic_ips.get(name, {})

    # --- how its hosts are reached

    def address_of(self, host: str) -> str:
        """Where the controller reaches it. Empty if EC2 shows none.

        EC2 may still show the instance with the address that it had before its Elastic IP.
        """
        if self._has_own_address(host):
            return str(self.elastic_ip(host + HOST_SUFFIX)["PublicIp"])
        return (
            pair_info.host(self.instances[host])["public_ip" if self.wanted["public_addresses"] else "private_ip"] or ""
        )

    def is_settled(self, obtained: Collection[str] = ()) -> bool:
        """Whether EC2 shows the whole pair, with the addresses that its hosts keep.

        obtained: the Elastic IPs that were just made for it.
        """
        own = [name for name in self.host_address_names if self.hosts_need_addresses or self.elastic_ip(name)]
        return (
            {*obtained} <= {each["PublicIp"] for each in self.found["addresses"]}
            and self.is_complete()
            and all(map(self.address_of, self.host_names))
            and all(self._has_own_address(name.removesuffix(HOST_SUFFIX)) for name in own)
        )

    def _has_own_address(self, host: str) -> bool:
        holder = self.elastic_ip(host + HOST_SUFFIX).get("NetworkInterfaceId")
        return bool(holder) and holder == self.primary_interface(host)

    def next_steps(self) -> str:
        """For whoever is told of troubles: who makes the missing hosts, and how to log in to the others."""
        running = [name for name, each in self.instances.items() if each["State"]["Name"] == "running"]
        idle = [name for name in self.host_names if name not in running]
        port = "" if self.wanted["ssh_port"] == 22 else f"-p {self.wanted['ssh_port']} "
        logins = [
            f"ssh {port}{self.wanted['ssh_user']}@{address}" for address in map(self.address_of, running) if address
        ]
        return " ".join(
            [
                *([f"The playbook site brings {' and '.join(idle)} back."] if idle else []),
                *([f"To log in: {' or '.join(logins)}. There, sudo evernat status says who serves."] if logins else []),
            ]
        )

    # --- what the hosts' roles want to know

    def subnet_of(self, interface: Raw) -> str:
        return next(each["CidrBlock"] for each in self.found["subnets"] if each["SubnetId"] == interface["SubnetId"])

    def is_complete(self) -> bool:
        addresses = [self.elastic_ip(name) for name in self.elastic_ip_names]
        return (
            self.instances.keys() == {*self.host_names}
            and len(self.interfaces) == self.interfaces_wanted
            and all(addresses)
        )

    def document(self) -> dict[str, Any]:
        """The pair as each host is told of it, in the form that parts.py describes. Only of a whole pair."""
        return {
            "name": self.name,
            "region": self.found["region"],
            "hosts_replaced": all(map(self.is_replaced, self.host_names)),
            "client_cidrs": self.client_cidrs,
            "security_group_ids": [
                group["GroupId"]
                for group in self.found["groups"]
                if group["GroupName"] == f"{self.name}-nat" and pair_info.pair_of(group) == self.name
            ],
            # The hosts don't wait for routes that are another account's.
            "route_table_ids": [t for t in self.route_table_ids if not self.owner or t in self.routed_table_ids],
            "nodes": [{**self._node(host), **self.zone_of(host)} for host in self.wanted["hosts"]],
            **self.shared_interface(),
        }

    def _node(self, host: Raw) -> dict[str, Any]:
        name = self.full_name(host)
        if is_absent(host):
            return {"name": name, "state": "absent"}
        instance = self.instances[name]
        return {
            "name": name,
            "address": instance["PrivateIpAddress"],
            "second_address": host.get("second_address") or "",
            "instance_id": instance["InstanceId"],
            "zone": instance["Placement"]["AvailabilityZone"],
        }

    def hosts(self) -> list[dict[str, Any]]:
        """For the inventory: each host that has an address, with its variables. None while the pair is not whole."""
        if not self.is_complete():
            return []
        document = self.document()
        return [
            {
                "name": name,
                "ansible_host": address,
                "ssh_port": self.wanted["ssh_port"],
                "variables": host_vars.variables(document, name),
            }
            for name in self.host_names
            if (address := self.address_of(name))
        ]


def is_live(instance: Raw) -> bool:
    return instance["State"]["Name"] in LIVE_STATES


def replaces_hosts(wanted: Raw) -> bool:
    """Whether AWS is to start a lost host anew. Fencing stops hosts, which Auto Scaling would take for lost ones."""
    return bool(wanted["replace_hosts"]) and wanted["fencing"] != "aws"


def is_absent(host: Raw) -> bool:
    """Of provision_hosts: whether its clients are served, and it isn't there."""
    return host.get("state") == "absent"


def discovery_filters(wanted: Raw) -> dict[str, Any]:
    """What nat_pair_info is to look for where this pair is to be: filters of EC2's, by what they find."""
    vpcs = [{"vpc-id": wanted["vpc_id"]}] if wanted["vpc_id"] else []
    if wanted["network"]:
        vpcs.append({"tag:Name": wanted["name"], "cidr": wanted["network"]["cidr"]})
    subnets = [wanted["subnet_id"], *(host.get("subnet_id") for host in wanted["hosts"])]
    owner = wanted["image_owner"]
    whose = "owner-id" if owner.isdigit() or owner == "self" else "owner-alias"
    image = {whose: owner, "name": wanted["image_name"], "state": "available"}
    return {
        "Vpcs": [*vpcs, *_by_tags(wanted["vpc_tags"])],
        "Subnets": [{"subnet-id": each} for each in dict.fromkeys(subnets) if each] + _by_tags(wanted["subnet_tags"]),
        "InstanceTypes": [{"instance-type": wanted["instance_type"]}],
        "Images": [{"image-id": wanted["image_id"]} if wanted["image_id"] else image],
        "KeyPairs": [{"key-name": escape_filter(wanted["key_name"] or wanted["name"])}] if wanted["use_key"] else [],
        "private_ips": consecutive_addresses(wanted.get("eni_ip") or "", wanted["eni_ip_count"]),
    }


def _by_tags(tags: Mapping[str, Any]) -> list[dict[str, str]]:
    return [{f"tag:{key}": escape_filter(value) for key, value in tags.items()}] if tags else []


def consecutive_addresses(first: str, count: int) -> list[str]:
    """The first address and those that follow it. None if it is not known."""
    start, _dot, last = first.rpartition(".")
    return [f"{start}.{int(last) + more}" for more in range(count)] if first else []


def tagged(things: Iterable[Raw], tags: Mapping[str, Any]) -> list[Raw]:
    """Those that have all of these tags."""
    wanted = {str(key): str(value) for key, value in tags.items()}.items()
    return [each for each in things if wanted <= pair_info.tags_of(each).items()]


def format_tags(tags: Mapping[str, Any]) -> str:
    return ", ".join(f"{key}={value}" for key, value in tags.items())

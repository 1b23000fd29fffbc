# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An untidy account with a cluster named `nat`: the user's commands, outside events, and which routes have NAT."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any, NamedTuple

from lab.account import make_account, make_subnet
from lab.aws.snapshot import InterfaceRecord, RouteRecord, Snapshot
from tests.support.life_cycle.account import GATEWAY_SECONDS, FaultyAccount
from tests.support.snapshots.pairs import KEY, OF_SITE

DEFAULT, NAT64, PARTNER, SPOKES = "0.0.0.0/0", "64:ff9b::/96", "198.18.0.0/15", "172.16.0.0/12"
ZONES = ("eu-west-1a", "eu-west-1b")
AMPLE_QUOTA = 50
FOREIGN_SETTINGS = ("other VPC", "other account")
RouteKey = tuple[str, str]  # the table and the destination


class Layout(NamedTuple):
    topology: str  # elastic_ip, floating_eni or two_zones
    has_nat64: bool
    has_spokes: bool  # networks behind a transit gateway
    old_nat: str  # the gateway before the cluster: "" (none), "stays", or "gives its address"
    selects_by_tags: bool


@dataclass(frozen=True)
class Command:
    """A playbook with its extra variables. `settings` is "own", one of FOREIGN_SETTINGS, or "" for no file."""

    playbook: str
    extra: dict[str, Any] = field(default_factory=dict)
    settings: str = "own"

    def __str__(self) -> str:
        file = [f"@{self.settings}.yml"] if self.settings else []
        return " -e ".join([self.playbook, *file, *(f"{name}={value}" for name, value in self.extra.items())])


class World:
    """`foreign_tables` and `kept_addresses` belong to the user or to others, and no command may touch them."""

    def __init__(self, account: FaultyAccount, layout: Layout) -> None:
        account.begin()
        self.account, self.ec2, self.layout = account, account.ec2, layout
        account.aws.settings.elastic_ip_quota = AMPLE_QUOTA
        self.vpc = make_account(self.ec2, ZONES[0], KEY, ZONES[1:], ipv6=layout.has_nat64)
        self.subnets = [zone.public_subnet_id for zone in self.vpc.zones]
        self.tables = [zone.private_route_table_id for zone in self.vpc.zones]
        self.settings = self._settings(self.subnets, self.tables)
        self._tag_network()
        if layout.selects_by_tags and layout.topology != "two_zones":
            self.settings = self._settings_by_tags("production")
        self.other_settings: dict[str, Any] = {}
        self.foreign_tables: list[str] = []
        self.foreign_interfaces: list[str] = []
        self.users_gateways: list[str] = []
        self.kept_addresses: set[str] = set()
        self._started: set[str] = set()  # the instances whose nodes run
        self._further_subnets = 0
        if layout.has_spokes:
            self._add_spokes()
        if layout.old_nat:
            self._add_old_nat()

    def _settings(self, subnets: list[str], tables: list[str]) -> dict[str, Any]:
        common = {"name": "nat", "replace_hosts": False, "nat64": self.layout.has_nat64, "tags": {"Team": "net"}}
        if self.layout.topology == "two_zones":
            places = zip("ab", subnets, tables)
            own = {
                "hosts": [{"name": name, "subnet_id": each, "route_table_ids": [table]} for name, each, table in places]
            }
        else:
            own = {"failover": self.layout.topology, "subnet_id": subnets[0], "route_table_ids": tables}
        return {f"provision_{name}": value for name, value in {**common, **own}.items()}

    def _tag_network(self) -> None:
        roles = {"production": [self.vpc.vpc_id], "nat": self.subnets[:1], "clients": self.tables}
        for role, resources in roles.items():
            self.ec2.create_tags(Resources=resources, Tags=[{"Key": "role", "Value": role}])

    def _settings_by_tags(self, stage: str) -> dict[str, Any]:
        """Return the settings of an account. Staging's VPC has another tag, and these credentials do not see it."""
        by_id = ("provision_hosts", "provision_subnet_id", "provision_route_table_ids")
        roles = {"vpc": stage, "subnet": "nat", "route_table": "clients"}
        return {
            **{name: value for name, value in self.settings.items() if name not in by_id},
            **{f"provision_{kind}_tags": {"role": role} for kind, role in roles.items()},
        }

    def _add_spokes(self) -> None:
        """Route to the spokes from the cluster's subnets. Behind a gateway, the user's settings forget them."""
        transit = self.ec2.create_transit_gateway()["TransitGateway"]["TransitGatewayId"]
        subnets = self.snapshot().subnets
        for subnet in self.subnets if self.layout.topology == "two_zones" else self.subnets[:1]:
            self._route(subnets[subnet].route_table_id, SPOKES, TransitGatewayId=transit)
        if not self.layout.old_nat:
            self.settings["provision_shared_client_cidrs"] = [SPOKES]

    def _add_old_nat(self) -> None:
        gateway, address = self.add_gateway(self.subnets[0])
        for table in self.tables:
            for destination in (DEFAULT, NAT64) if self.layout.has_nat64 else (DEFAULT,):
                self._route(table, destination, NatGatewayId=gateway)
        if self.layout.old_nat == "gives its address":
            self.settings["provision_elastic_ips"] = [address]
            self.users_gateways.remove(gateway)

    def _route(self, table: str, destination: str, **target: str) -> None:
        key = "DestinationIpv6CidrBlock" if ":" in destination else "DestinationCidrBlock"
        self.ec2.create_route(RouteTableId=table, **{key: destination}, **target)

    # --- commands

    def run(self, command: Command) -> dict[str, Any]:
        """Run the actions of a playbook, and return the result of the last one."""
        files = {
            "own": self.settings,
            "other VPC": self.other_settings,
            "other account": self._settings_by_tags("staging"),
        }
        settings = files.get(command.settings, {})
        account = self.account
        account.variables = {**settings, **command.extra}
        if command.playbook == "site":
            return self._site()
        if command.playbook == "teardown":
            return account.run("nat_pair_removal", name="nat", elastic_ips=settings.get("provision_elastic_ips", []))
        return account.run("nat_gateway_move", operation=command.playbook)

    def _site(self) -> dict[str, Any]:
        account = self.account
        created = account.run("nat_pair", routes="without", **OF_SITE)
        if created.get("failed"):
            return created
        active = self._start_nodes(created["cutover"])
        account.wait(GATEWAY_SECONDS)
        routed = account.run("nat_pair", routes="only", active_nodes=active if created["cutover"] else {})
        if routed.get("failed"):
            return routed
        account.wait(10.0)
        return {**account.run("nat_pair_verify", replacement=False), "is_verification": True}

    def _start_nodes(self, pending: list[str]) -> dict[str, str]:
        """Do what nodes do when they start, and return the active node of each egress IP."""
        now = self.snapshot()
        enis = {each.tags["Name"]: each for each in self.cluster_interfaces(now)}
        hosts = {each.tags["Name"]: each.id for each in now.instances.values() if each.state == "running"}
        if self.layout.topology == "floating_eni":
            if not enis["nat"].attachment:
                self.ec2.attach_network_interface(
                    NetworkInterfaceId=enis["nat"].id, InstanceId=hosts["nat-a"], DeviceIndex=1
                )
            return {}
        homes = ["nat-a", "nat-b"] if self.layout.topology == "two_zones" else ["nat-a"]
        addresses = self.addresses()
        by_name = {_tags(each).get("Name"): each for each in addresses if "evernat:pair" in _tags(each)}
        listed = self.settings.get("provision_elastic_ips", ())
        by_name.update(zip(homes, (each for address in listed for each in addresses if each["PublicIp"] == address)))
        for home in homes:
            address = by_name[home]
            if hosts[home] not in self._started and not (
                address.get("AssociationId") or address["AllocationId"] in pending
            ):
                self.ec2.associate_address(AllocationId=address["AllocationId"], NetworkInterfaceId=enis[home].id)
        self._started = {*hosts.values()}
        return {home: home for home in homes}

    # --- outside events

    def add_gateway(self, subnet_id: str) -> tuple[str, str]:
        """Create a gateway of the user's, and return its ID and its address."""
        address = self._allocate()
        created = self.ec2.create_nat_gateway(SubnetId=subnet_id, AllocationId=address["AllocationId"])["NatGateway"]
        self.account.wait(GATEWAY_SECONDS)
        self.users_gateways.append(created["NatGatewayId"])
        return created["NatGatewayId"], address["PublicIp"]

    def add_foreign_table(self, gateway_id: str) -> None:
        self.foreign_tables.append(self._add_table())
        self._route(self.foreign_tables[-1], DEFAULT, NatGatewayId=gateway_id)

    def add_unlisted_table(self, interface_id: str, destination: str) -> None:
        self._route(self._add_table(), destination, NetworkInterfaceId=interface_id)

    def delete_gateway(self, gateway_id: str) -> None:
        self.ec2.delete_nat_gateway(NatGatewayId=gateway_id)
        if gateway_id in self.users_gateways:
            self.users_gateways.remove(gateway_id)

    def list_egress_ips(self) -> list[str]:
        """Name the addresses that the cluster has allocated in its settings, to keep them."""
        interfaces = sorted(self.cluster_interfaces(self.snapshot()), key=lambda each: each.tags["Name"])
        listed = [address for each in interfaces for address in each.public_ips.values()]
        if len(listed) != (2 if self.layout.topology == "two_zones" else 1) or "provision_elastic_ips" in self.settings:
            return []
        self.settings["provision_elastic_ips"] = listed
        self.kept_addresses.update(listed)
        return listed

    def stop_nodes(self) -> None:
        self.ec2.stop_instances(
            InstanceIds=[each.id for each in self.snapshot().instances.values() if each.state == "running"]
        )
        self._started = set()

    def limit_quota(self, room: int) -> None:
        self.account.aws.settings.elastic_ip_quota = len(self.addresses()) + room

    def add_other_vpc(self, has_cluster: bool) -> None:
        """Create a second VPC, and its settings with the same name. It may have a Terraform cluster of that name."""
        vpc = self.ec2.create_vpc(CidrBlock="10.9.0.0/16")["Vpc"]["VpcId"]
        gateway = self.ec2.create_internet_gateway()["InternetGateway"]["InternetGatewayId"]
        self.ec2.attach_internet_gateway(InternetGatewayId=gateway, VpcId=vpc)
        public = [make_subnet(self.ec2, vpc, f"10.9.{number}.0/24", zone) for number, zone in enumerate(ZONES)]
        tables = [make_subnet(self.ec2, vpc, f"10.9.1{number}.0/24", zone)[1] for number, zone in enumerate(ZONES)]
        for _subnet, table in public:
            self._route(table, DEFAULT, GatewayId=gateway)
        self.other_settings = {
            **self._settings([subnet for subnet, _table in public], tables),
            "provision_nat64": False,
        }
        self.foreign_tables += tables
        if has_cluster:
            tags = [{"Key": "evernat:pair", "Value": "nat"}, {"Key": "evernat:owner", "Value": "nat-bucket"}]
            tagged = [{"ResourceType": "network-interface", "Tags": tags}]
            created = self.ec2.create_network_interface(SubnetId=public[0][0], TagSpecifications=tagged)
            eni = created["NetworkInterface"]["NetworkInterfaceId"]
            self.ec2.associate_address(AllocationId=self._allocate()["AllocationId"], NetworkInterfaceId=eni)
            self._route(tables[0], DEFAULT, NetworkInterfaceId=eni)
            self.foreign_interfaces.append(eni)

    def _add_table(self) -> str:
        self._further_subnets += 1
        zone = ZONES[self._further_subnets % 2]
        return make_subnet(self.ec2, self.vpc.vpc_id, f"10.0.{50 + self._further_subnets}.0/24", zone)[1]

    def _allocate(self) -> dict[str, Any]:
        """Allocate an address for the user, who has the quota raised for it."""
        self.account.aws.settings.elastic_ip_quota += 1
        address = self.ec2.allocate_address()
        self.kept_addresses.add(address["PublicIp"])
        return address

    # --- the true state

    def snapshot(self) -> Snapshot:
        return self.account.aws.snapshot()

    def addresses(self) -> list[dict[str, Any]]:
        return self.account.addresses()

    def has_bypass_address(self) -> bool:
        return any("evernat:gateway-for" in _tags(each) for each in self.addresses())

    def cluster_interfaces(self, now: Snapshot) -> list[InterfaceRecord]:
        return [
            each for each in now.interfaces.values() if each.vpc_id == self.vpc.vpc_id and "evernat:pair" in each.tags
        ]

    def available_gateways(self, now: Snapshot) -> list[str]:
        return [each.id for each in now.nat_gateways.values() if each.state == "available"]

    def subnet_of(self, now: Snapshot, gateway_id: str) -> str:
        return now.interfaces[now.nat_gateways[gateway_id].interface_id].subnet_id

    def routes(self, now: Snapshot) -> dict[RouteKey, RouteRecord]:
        """Return the routes of the cluster's VPC that lead to a NAT, except those of other owners."""
        return {
            (table.id, route.cidr): route
            for table in now.route_tables.values()
            if table.vpc_id == self.vpc.vpc_id and table.id not in self.foreign_tables
            for route in table.routes
            if route.target_kind in ("interface", "nat-gateway")
        }

    def working(self, now: Snapshot) -> set[RouteKey]:
        """Return the routes that have NAT. The spokes enter through the first table, and count as a route of it."""
        routes = self.routes(now)
        found = {key for key, route in routes.items() if self._forwarding_interface(now, route)}
        entry = self.tables[0], DEFAULT
        if entry in found and self._serves_spokes(now, self._forwarding_interface(now, routes[entry])):
            found.add((self.tables[0], SPOKES))
        return found

    def _forwarding_interface(self, now: Snapshot, route: RouteRecord) -> InterfaceRecord | None:
        interface_id = route.target_id
        if gateway := now.nat_gateways.get(route.target_id):
            interface_id = gateway.interface_id if gateway.state == "available" else ""
        interface = now.interfaces.get(interface_id)
        return interface if route.state == "active" and interface and interface.public_ips else None

    def _serves_spokes(self, now: Snapshot, interface: InterfaceRecord) -> bool:
        rules = [rule for group in interface.security_group_ids for rule in now.security_groups[group].ingress]
        is_admitted = "evernat:pair" not in interface.tags or any(SPOKES in rule.cidrs for rule in rules)
        return is_admitted and self.returns_to_spokes(now, interface.subnet_id)

    def returns_to_spokes(self, now: Snapshot, subnet_id: str) -> bool:
        return any(route.cidr == SPOKES for route in now.route_tables[now.subnets[subnet_id].route_table_id].routes)

    def foreign_state(self, now: Snapshot) -> dict[str, Any]:
        """Return what no command may change."""
        return {
            **{
                table: [(each.cidr, each.target_id) for each in now.route_tables[table].routes]
                for table in self.foreign_tables
            },
            **{eni: now.interfaces.get(eni) for eni in self.foreign_interfaces},
            **{gateway: now.nat_gateways[gateway].state for gateway in self.users_gateways},
        }


def _tags(resource: dict[str, Any]) -> dict[str, str]:
    return {tag["Key"]: tag["Value"] for tag in resource.get("Tags", ())}

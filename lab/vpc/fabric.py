# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VPC in network namespaces: router (with DHCP) and internet gateway, internet, operator, hosts and clients.

    evernat-NAME-vpc     the VPC's router (a device for each interface) and the internet gateway
    evernat-NAME-inet    servers at 192.0.2.10 and 192.0.2.20, the EC2 endpoint's address 192.0.2.100
    evernat-NAME-oper    the operator, 192.0.2.50, on a dedicated link
    evernat-NAME-host-*  one for each host, recreated at each power_on, because a boot resets kernel state
    evernat-NAME-nat-*   one for each managed NAT gateway of the applied network
    evernat-NAME-client  (or another name) one for each client

Everything that the fabric creates belongs to these namespaces, so `Fabric(NAME).down()` in a new process removes it
regardless of how the previous process exited.
"""

from __future__ import annotations

import itertools
import re
import socket
import threading
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from ipaddress import IPv4Address, IPv4Network, ip_address
from types import TracebackType

from lab import netns
from lab.vpc import conntrack, dhcp, ipv6_router, latency, namespaces, nat_gateway, rules
from lab.vpc.faults import PARTNERS, Cut, Fault, Isolation, LinkKind, Links, ZoneCut, ZoneLoss, faults_ruleset
from lab.vpc.network import Ingress, Interface, NatGateway, Network, SecurityGroup

GATEWAY_ADDRESS = "192.0.2.1"
SERVER_ADDRESSES = (rules.INTERNET_ROUTER, "192.0.2.20")
OPERATOR_ADDRESS = "192.0.2.50"
API_NETWORK = "192.0.2.100/30"
API_ADDRESSES = ("192.0.2.100", "192.0.2.101", "192.0.2.102")
METADATA_ADDRESS = rules.METADATA_ADDRESS
BRIDGE_MAC = "02:00:c0:00:02:01"  # fixed: a bridge's own choice changes with its ports

PLAIN_QUEUE = 1000  # packets: the length of a link's queue if nobody sets it

# Of clients and NAT gateways.
_OPEN_GROUP = SecurityGroup("open", (Ingress("all", cidrs=("0.0.0.0/0", "::/0")),))

# A new namespace copies these from the machine's own, so each is said. The defaults hold for devices made later.
_ROUTER_SWITCHES = {
    "ipv4/ip_forward": 1,
    "ipv4/conf/all/proxy_arp": 0,
    "ipv4/conf/default/proxy_arp": 1,
    "bridge/bridge-nf-call-iptables": 0,
    **{
        f"{family}/conf/{scope}/{switch}": value
        for scope in ("all", "default")
        for family, switch, value in (
            ("ipv4", "rp_filter", 0),
            ("ipv4", "send_redirects", 0),
            ("ipv4", "accept_redirects", 0),
            ("ipv4", "arp_ignore", 0),
            ("ipv4", "arp_announce", 0),
            ("ipv4", "arp_filter", 0),
            ("ipv4", "log_martians", 0),
            ("ipv6", "disable_ipv6", 1),
        )
    },
}

# These exist only once a ruleset has asked for connection tracking.
_TRACKING_SWITCHES = {
    "netfilter/nf_conntrack_tcp_be_liberal": 1,  # security groups don't judge TCP windows
    "netfilter/nf_conntrack_tcp_loose": 1,
}

# A host starts with the kernel's own defaults, whatever the machine below has set.
_HOST_SWITCHES = {
    "ipv4/ip_forward": 0,
    **{
        f"{family}/conf/{scope}/{switch}": value
        for scope in ("all", "default")
        for family, switch, value in (
            ("ipv4", "rp_filter", 0),
            ("ipv4", "send_redirects", 1),
            ("ipv4", "accept_redirects", 1),
            ("ipv4", "arp_ignore", 0),
            ("ipv4", "arp_announce", 0),
            ("ipv4", "arp_filter", 0),
            ("ipv4", "proxy_arp", 0),
            ("ipv4", "log_martians", 0),
            ("ipv6", "disable_ipv6", 1),  # unless the fabric has IPv6
        )
    },
}

_INTERNET_SWITCHES = {"ipv4/ip_forward": 1, "ipv4/conf/all/send_redirects": 0, "ipv4/conf/default/send_redirects": 0}


class FabricError(Exception):
    """The fabric was asked for something that its state does not allow."""


@dataclass(frozen=True)
class Plug:
    """An interface in the slot of a host (or of a client). link: the name that it comes with."""

    interface: Interface
    host: str
    link: str
    configure: bool
    slot: int


class Fabric:
    """The network of one lab. Its methods may be called from several threads. Errors: FabricError, NamespaceError."""

    def __init__(self, name: str, zone_latency: float = latency.DEFAULT_SECONDS, ipv6: bool = False) -> None:
        """`name`: lower case letters and digits. Without a dash, so that no lab's namespaces begin like another's.

        `zone_latency`: seconds that packets take from one availability zone to another, one way.
        `ipv6`: whether the router and the hosts have IPv6. Otherwise the network's IPv6 addresses are ignored.
        """
        if not re.fullmatch(r"[a-z0-9]{1,24}", name):
            raise FabricError(f"a fabric's name is 1-24 lower case letters and digits, not {name!r}")
        self.name = name
        self.vpc_netns = self._namespace("vpc")
        self.internet_netns = self._namespace("inet")
        self.operator_netns = self._namespace("oper")
        self.names: dict[str, str | tuple[str, ...]] = {}  # what the VPC resolver serves: each name's IPv4 addresses
        self._has_ipv6 = ipv6
        self._ipv6: ipv6_router.Ipv6Router | None = None
        self._lock = threading.RLock()
        self._dhcp: dhcp.Server | None = None
        self._latency = latency.ZoneLatency(self.vpc_netns, zone_latency)
        self._forget()

    def __enter__(self) -> Fabric:
        self.up()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.down()

    # --- the whole ----------------------------------------------------------------------------------------------------

    def up(self) -> None:
        """Make router, internet and operator, without any interface. What an earlier run left is removed."""
        with self._lock:
            self.down()
            namespaces.create([self.vpc_netns, self.internet_netns, self.operator_netns])
            namespaces.sysctl(self.vpc_netns, _ROUTER_SWITCHES)
            for outside in (self.internet_netns, self.operator_netns):
                namespaces.sysctl(outside, _HOST_SWITCHES)
            namespaces.sysctl(self.internet_netns, _INTERNET_SWITCHES)
            namespaces.ip(self.vpc_netns, self._router_lines())
            namespaces.sysctl(self.vpc_netns, {f"ipv4/conf/{rules.INTERNET_DEVICE}/proxy_arp": 0})
            namespaces.ip(self.internet_netns, _outside_lines((*SERVER_ADDRESSES, *API_ADDRESSES)))
            namespaces.ip(self.operator_netns, _outside_lines((OPERATOR_ADDRESS,)))
            if self._has_ipv6:
                self._ipv6 = ipv6_router.Ipv6Router(self.vpc_netns, self.names)
            self._realise()
            namespaces.sysctl(self.vpc_netns, _TRACKING_SWITCHES)
            self._load_faults()
            self._dhcp = dhcp.Server(self.vpc_netns, self._lease)

    def down(self) -> None:
        """Remove every namespace of this name, and kill what runs inside. Nothing there is fine."""
        with self._lock:
            if self._dhcp is not None:
                self._dhcp.close()
                self._dhcp = None
            if self._ipv6 is not None:
                self._ipv6.close()
                self._ipv6 = None
            self._latency.close()
            mine = namespaces.names(self._namespace(""))
            namespaces.kill_processes(mine)
            namespaces.delete(mine)
            self._forget()

    def apply(self, network: Network) -> None:
        """Make the kernel hold this picture. What stays the same is not touched, so its traffic is not disturbed."""
        with self._lock:
            self._network = network
            self._realise()
            self._follow_gateways()

    # --- hosts and clients --------------------------------------------------------------------------------------------

    def add_host(self, key: str) -> str:
        """The name of a host's namespace, which is made if the host is new."""
        with self._lock:
            if key in self._spaces:
                return self._spaces[key]
            return self._add_space(key, f"host-{key}")

    def remove_host(self, key: str) -> None:
        """Unplug everything of the host and delete its namespace. An unknown host is fine."""
        with self._lock:
            space = self._spaces.get(key)
            if space is None:
                return
            for plug in self._plugs_of(key):
                self.unplug(plug.interface.id)
            del self._spaces[key]
            self._off.discard(key)
            namespaces.delete([space])

    def add_client(self, subnet_id: str, address: str, name: str = "client") -> str:
        """Create an IPv4-only or IPv6-only client in a subnet of the applied network, and return its namespace."""
        with self._lock:
            if self._network.subnet(subnet_id) is None:
                raise FabricError(f"no subnet {subnet_id} in the applied network, so no client can be put into it")
            space = self._add_space(name, name)
            interface = _client_interface(name, subnet_id, address)
            self._clients[name] = interface
            self.plug(interface, name, "ens5", configure=True)
            return space

    def is_ipv6_client(self, key: str) -> bool:
        return key in self._clients and not self._clients[key].private_ips

    def add_internet_network(self, name: str, cidr: str) -> str:
        """Create a namespace on the internet in which a whole network is local, and return it."""
        with self._lock:
            space, device = self._namespace(name), f"to-{name}"
            self._make_space(space)
            link = f"link add {device} type veth peer name eth0 netns {space}"
            namespaces.ip(self.vpc_netns, [link, f"link set {device} master {rules.INTERNET_DEVICE} up"])
            routes = [f"route add local {cidr} dev lo", f"route add default via {GATEWAY_ADDRESS} dev eth0 onlink"]
            namespaces.ip(space, [f"address add {IPv4Network(cidr)[1]}/32 dev eth0", "link set eth0 up", *routes])
            return space

    def add_endpoint(self, address: str) -> None:
        """Have the VPC's own namespace answer at an address, as an interface endpoint does (port 443)."""
        with self._lock:
            namespaces.ip(self.vpc_netns, [f"address add {address}/32 dev lo"])
            self._endpoints.append(address)
            self._realise()

    def namespace(self, key: str) -> str:
        """Name of the namespace of a host or a client."""
        try:
            return self._spaces[key]
        except KeyError:
            raise FabricError(f"no host or client {key!r} in the fabric {self.name}") from None

    # --- interfaces ---------------------------------------------------------------------------------------------------

    def plug(self, interface: Interface, host: str, link: str, configure: bool = False, slot: int = 0) -> None:
        """Give the host a link of this name with the interface's MAC. Plugged there already is fine.

        `slot`: of the host's PCI bus, by which a host's udev names it. The link's queue tells it, 1000 packets and the
        slot: no part of the product sets or reads that. What is plugged in when the host boots has its name from the
        start, since the initramfs of a real one has udev, too.

        `configure`: up, with address and default route, as DHCP leaves a primary link. Without it the link is down and
        has no address, as a second one on a Debian AMI. On a host without power the link appears at power_on.
        """
        with self._lock:
            self.namespace(host)
            plug = Plug(interface, host, link, configure, slot)
            present = self._plugs.get(interface.id)
            if present is not None:
                if (present.host, present.link, present.slot) != (host, link, slot):
                    raise FabricError(f"{interface.id} is plugged in as {present.link} of {present.host} already")
                return
            self._plugs[interface.id] = plug
            if interface.id not in {known.id for known in self._clients.values()}:
                self._network = self._network.with_interface(interface)
            try:
                self._connect([plug] if host not in self._off else [])
            except (namespaces.NamespaceError, FabricError):
                self.unplug(interface.id)
                raise

    def unplug(self, interface_id: str) -> None:
        """Take the link out of its host; its security groups forget the flows. Not plugged is fine."""
        with self._lock:
            plug = self._plugs.pop(interface_id, None)
            if plug is None:
                return
            self._realise()
            self._remove_links([plug])
            self._forget_flows(plug.interface)
            self._load_faults_if_any()

    def holder(self, interface_id: str) -> str | None:
        """Key of the host into which the interface is plugged."""
        with self._lock:
            plug = self._plugs.get(interface_id)
            return plug.host if plug else None

    def power_cut(self, host: str) -> None:
        """Take all links of the host down at once. Links plugged later stay away too, until power_on."""
        with self._lock:
            self.namespace(host)
            if host in self._off:
                return
            self._off.add(host)
            namespaces.ip(self.vpc_netns, [f"link set {_device(plug)} down" for plug in self._plugs_of(host)])
            self._realise()

    def power_on(self, host: str) -> None:
        """Give the host a fresh namespace, as a boot gives it a fresh kernel, with links for all that is plugged."""
        with self._lock:
            space = self.namespace(host)
            plugs = self._plugs_of(host)
            self._off.add(host)
            self._realise()
            self._remove_links(plugs)
            namespaces.delete([space])
            self._make_space(space)
            self._off.discard(host)
            self._connect([replace(plug, link=f"ens{plug.slot}") if plug.slot else plug for plug in plugs])

    # --- faults -------------------------------------------------------------------------------------------------------

    def cut(
        self,
        host_a: str,
        host_b: str,
        udp_ports: Iterable[int] | None = None,
        one_way: bool = False,
        percent: float = 100.0,
        longer_than: int = 0,
        all_links: bool = False,
    ) -> int:
        """Lose packets between the primary interfaces of two hosts; returns the fault's number for heal().

        `udp_ports`: only those to these UDP ports (the ring alone: [5405]). `one_way`: only from a to b.
        `percent`: how many of them, at random. `longer_than`: only packets of more bytes.
        `all_links`: between their other interfaces too.
        """
        ports = tuple(udp_ports or ())
        cuts = [Cut(host_a, host_b, ports, percent, longer_than, all_links)]
        if not one_way:
            cuts.append(Cut(host_b, host_a, ports, percent, longer_than, all_links))
        return self._add_fault(cuts)

    def isolate(
        self, host: str, from_: Iterable[str] = PARTNERS, percent: float = 100.0, links: LinkKind = "all"
    ) -> int:
        """Lose packets between a host and these partners ("ring", "api", "internet", "imds", "clients").

        "internet" is all that goes through the internet gateway but for the EC2 endpoint, so it includes the operator.
        `links`: by all links of the host, by its primary one, or by its secondary ones, whatever these are at a time:
        the fault stays with the host when a floating interface leaves.
        """
        partners = frozenset(from_)
        if not partners <= PARTNERS:
            raise FabricError(f"unknown partners {sorted(partners - PARTNERS)}: choose from {sorted(PARTNERS)}")
        return self._add_fault([Isolation(host, partners, percent, links)])

    def cut_zones(self, zone_a: str, zone_b: str, one_way: bool = False, percent: float = 100.0) -> int:
        """Lose packets between the links of two availability zones; see cut()."""
        cuts = [ZoneCut(zone_a, zone_b, percent)]
        if not one_way:
            cuts.append(ZoneCut(zone_b, zone_a, percent))
        return self._add_fault(cuts)

    def lose_zone(self, zone: str) -> int:
        """Silence an availability zone: hosts, clients and NAT gateways. Its hosts go on; see Lab.lose_zone()."""
        return self._add_fault([ZoneLoss(zone)])

    def heal(self, number: int | None = None) -> None:
        """End one fault, or all."""
        with self._lock:
            if number is None:
                self._faults.clear()
            else:
                self._faults.pop(number, None)
            self._load_faults()

    def _add_fault(self, faults: Sequence[Fault]) -> int:
        with self._lock:
            number = next(self._fault_numbers)
            self._faults[number] = tuple(faults)
            self._load_faults()
            return number

    def _load_faults_if_any(self) -> None:
        if self._faults:
            self._load_faults()

    def _load_faults(self) -> None:
        others = {*self._clients, *self._gateways}
        hosts = {key: tuple(map(_device, self._plugs_of(key))) for key in self._spaces if key not in others}
        clients = tuple(rules.device_name(interface.id) for interface in self._clients.values())
        zones = {zone: tuple(links) for zone, links in self._zones().items()}
        active = itertools.chain.from_iterable(self._faults.values())
        namespaces.nft(self.vpc_netns, faults_ruleset(active, Links(hosts, clients, API_ADDRESSES, zones)))

    # --- inside -------------------------------------------------------------------------------------------------------

    def _namespace(self, part: str) -> str:
        return f"evernat-{self.name}-{part}"

    def _forget(self) -> None:
        self._network = Network()
        self._routing: rules.Routing = {}
        self._ruleset = self._addresses = ""
        self._spaces: dict[str, str] = {}
        self._clients: dict[str, Interface] = {}
        self._gateways: set[str] = set()  # ids of the NAT gateways that have a namespace
        self._endpoints: list[str] = []
        self._plugs: dict[str, Plug] = {}
        self._off: set[str] = set()
        self.carrierless: set[str] = set()  # interfaces whose link, from its next plug on, never comes up
        self._faults: dict[int, tuple[Fault, ...]] = {}
        self._fault_numbers = itertools.count(1)

    def _plugs_of(self, host: str) -> list[Plug]:
        """The plugs of a host, the primary one first."""
        return sorted(
            (plug for plug in self._plugs.values() if plug.host == host),
            key=lambda plug: (not plug.configure, plug.slot, plug.link),
        )

    def _zones(self) -> dict[str, dict[str, str]]:
        """The links of the hosts under power in each availability zone: the router's device, and the link's MAC."""
        zones: dict[str, dict[str, str]] = {}
        for plug in self._plugs.values():
            subnet = self._network.subnet(plug.interface.subnet_id)
            if subnet is not None and plug.host not in self._off:
                zones.setdefault(subnet.zone, {})[_device(plug)] = plug.interface.mac
        return zones

    def _add_space(self, key: str, part: str) -> str:
        if key in self._spaces:
            raise FabricError(f"there is a host or client {key!r} already")
        space = self._namespace(part)
        if space in (self.vpc_netns, self.internet_netns, self.operator_netns):
            raise FabricError(f"the name {key!r} is taken by the fabric itself")
        self._make_space(space)
        self._spaces[key] = space
        return space

    def _make_space(self, space: str) -> None:
        namespaces.create([space])
        namespaces.sysctl(space, _HOST_SWITCHES)
        if self._has_ipv6:
            namespaces.sysctl(space, ipv6_router.ENABLED)
        namespaces.ip(space, ["link set lo up"])

    def _router_lines(self) -> list[str]:
        lines = ["link set lo up", f"link add {rules.INTERNET_DEVICE} address {BRIDGE_MAC} type bridge forward_delay 0"]
        for device, space in (("to-inet", self.internet_netns), ("to-oper", self.operator_netns)):
            lines += [
                f"link add {device} type veth peer name eth0 netns {space}",
                f"link set {device} master {rules.INTERNET_DEVICE} up",
            ]
        return [
            *lines,
            # A /32: a prefix would put a route to the internet into the table that all share.
            f"address add {GATEWAY_ADDRESS}/32 dev {rules.INTERNET_DEVICE}",
            f"link set {rules.INTERNET_DEVICE} up",
            # A device without a carrier, as no kernel can be relied on to have dummies.
            f"link add {rules.VOID_DEVICE} type veth peer name {rules.VOID_DEVICE}-end",
            f"link set {rules.VOID_DEVICE} up",
            f"address add {rules.METADATA_ADDRESS}/32 dev lo",
            f"address add {rules.RESOLVER_ADDRESS}/32 dev lo",
            *rules.FIXED_RULES,
        ]

    def _forget_flows(self, interface: Interface) -> None:
        """What its security groups knew of flows goes with the attachment.

        Not if only ICMP is tracked: its answers come to new requests alone, and the kernel takes a tenth of a second to
        walk through its table. A flow that it forwarded for another interface does no harm: the rule that let it in
        lets its next packet in.
        """
        if rules.untracked_protocols(interface, self._complete()) != ["tcp", "udp"]:
            conntrack.forget(self.vpc_netns, interface.private_ips)

    def _complete(self) -> Network:
        """The applied network with endpoints and clients in it. NAT gateways have no security group: all is open."""
        network = replace(self._network, endpoints=tuple(self._endpoints))
        if not self._clients and not network.nat_gateways:
            return network
        network = replace(network, security_groups=(*network.security_groups, _OPEN_GROUP))
        gateways = {gateway.interface_id for gateway in network.nat_gateways}
        opened = [
            replace(interface, security_group_ids=(_OPEN_GROUP.id,), metadata=False)
            for interface in network.interfaces
            if interface.id in gateways
        ]
        for interface in (*opened, *self._clients.values()):
            network = network.with_interface(interface)
        return network

    def _follow_gateways(self) -> None:
        """Make the NAT gateways that are new in the applied network, and remove those that have left it."""
        wanted = {gateway.id: gateway for gateway in self._network.nat_gateways}
        for key in self._gateways - set(wanted):
            self._gateways.discard(key)
            self.remove_host(key)
        for key in set(wanted) - self._gateways:
            self._gateways.add(key)
            self._make_gateway(wanted[key])

    def _make_gateway(self, gateway: NatGateway) -> None:
        interface = self._network.interface(gateway.interface_id)
        if interface is None:
            raise FabricError(f"{gateway.id} has the interface {gateway.interface_id}, which was not applied")
        space = self._add_space(gateway.id, gateway.id)
        namespaces.sysctl(space, nat_gateway.SWITCHES)
        namespaces.nft(space, nat_gateway.ruleset(interface.private_ips[0]))
        namespaces.sysctl(space, nat_gateway.TRACKING_SWITCHES)
        self.plug(interface, gateway.id, "ens5", configure=True)

    def _live(self) -> frozenset[str]:
        up = {plug.interface.id for plug in self._plugs.values() if plug.host not in self._off}
        return frozenset(up - self.carrierless)

    def _realise(self) -> None:
        """Bring rules and routes to what network, plugs and power say."""
        complete = self._complete()
        network = complete.only(4)
        ruleset, addresses = rules.vpc_ruleset(network), rules.public_addresses(network, self._live())
        if (ruleset, addresses) != (self._ruleset, self._addresses):
            new_rules = "" if ruleset == self._ruleset else rules.emptying(self._ruleset) + ruleset
            namespaces.nft(self.vpc_netns, new_rules + addresses)
            self._ruleset, self._addresses = ruleset, addresses
        routing = rules.routing(network, self._live())
        namespaces.ip(self.vpc_netns, rules.routing_batch(self._routing, routing))
        self._routing = routing
        if self._ipv6 is not None:
            self._ipv6.apply(complete, self._live())

    def _connect(self, plugs: Iterable[Plug]) -> None:
        """Make the links of plugs, with their routes, and configure the primary ones inside the host."""
        lines: list[str] = []
        for plug in plugs:
            lines += self._link_lines(plug)
        namespaces.ip(self.vpc_netns, lines)
        self._realise()
        for plug in plugs:
            if plug.configure:
                namespaces.ip(self._spaces[plug.host], self._dhcp_lines(plug))
        self._latency.follow(self._zones())
        self._load_faults_if_any()

    def _link_lines(self, plug: Plug) -> list[str]:
        device, interface, space = _device(plug), plug.interface, self._spaces[plug.host]
        peer = f"name {plug.link} address {interface.mac} txqueuelen {PLAIN_QUEUE + plug.slot} netns {space}"
        return [
            f"link add {device} type veth peer {peer}",
            *(ipv6_router.device_lines(interface) if self._has_ipv6 else ()),
            f"ntable change name arp_cache dev {device} proxy_delay 0",  # a new device has 0.8 s
            f"link set {device} {'down' if interface.id in self.carrierless else 'up'}",
            # The VPC knows who has which address: it never asks, and believes no announcement.
            *(
                f"neighbour replace {primary} lladdr {interface.mac} dev {device} nud permanent"
                for primary in interface.private_ips[:1]
            ),
        ]

    def has_dns64(self, client: str) -> bool:
        """Return whether an IPv4 address is in a subnet with DNS64."""
        subnets = [each for each in self._network.subnets if each.dns64 and each.cidr]
        return any(IPv4Address(client) in IPv4Network(each.cidr) for each in subnets)

    def _lease(self, mac: str) -> dhcp.Lease | None:
        """What DHCP tells a plugged interface. Takes no lock: who holds it may wait for the server to end."""
        for interface in [plug.interface for plug in list(self._plugs.values())]:
            subnet = self._network.subnet(interface.subnet_id)
            if interface.mac == mac and interface.private_ips and subnet is not None:
                router = rules.gateway_address(subnet)
                return dhcp.Lease(interface.private_ips[0], subnet.cidr, router, rules.RESOLVER_ADDRESS)
        return None

    def _dhcp_lines(self, plug: Plug) -> list[str]:
        """What DHCP leaves on the primary link."""
        subnet = self._network.subnet(plug.interface.subnet_id)
        if subnet is None:
            raise FabricError(f"{plug.interface.id} is in the subnet {plug.interface.subnet_id}, which was not applied")
        interface, link = plug.interface, plug.link
        ipv6 = ipv6_router.static_lines(interface, link) if self._has_ipv6 and interface.ipv6_addresses else []
        if not interface.private_ips:
            return ipv6
        address, gateway = interface.private_ips[0], rules.gateway_address(subnet)
        return [
            *ipv6,
            f"address add {address}/{rules.prefix_length(subnet)} dev {link}",
            f"link set {link} up",
            f"route add default via {gateway} dev {link} proto dhcp src {address} metric 100",
        ]

    def _remove_links(self, plugs: Iterable[Plug]) -> None:
        # A link that is gone already went with its host's namespace.
        present = netns.enter(self.vpc_netns, _device_names)
        namespaces.ip(self.vpc_netns, [f"link del {_device(plug)}" for plug in plugs if _device(plug) in present])


def _client_interface(name: str, subnet_id: str, address: str) -> Interface:
    parsed = ip_address(address)
    interface = Interface(f"eni-{name}", "", subnet_id, (), security_group_ids=(_OPEN_GROUP.id,), metadata=False)
    if parsed.version == 4:
        return replace(interface, mac=f"02:ff:{parsed.packed.hex(':')}", private_ips=(address,))
    subnet_and_host = parsed.packed[6:8] + parsed.packed[14:]
    return replace(interface, mac=f"02:fe:{subnet_and_host.hex(':')}", ipv6_addresses=(str(parsed),))


def _device(plug: Plug) -> str:
    return rules.device_name(plug.interface.id)


def _device_names() -> set[str]:
    """The devices of the namespace of this thread."""
    return {name for _, name in socket.if_nameindex()}


def _outside_lines(addresses: Iterable[str]) -> list[str]:
    return [
        "link set lo up",
        *(f"address add {address}/24 dev eth0" for address in addresses),
        "link set eth0 up",
        f"route add default via {GATEWAY_ADDRESS} dev eth0 src {next(iter(addresses))}",
    ]

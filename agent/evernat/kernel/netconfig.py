# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inspect, configure and tear down the link, address, routes and routing rules of the ENI that does NAT.

The resource agents call this for start, stop and monitor. `read_view()` reads the kernel state and `faults()` lists its
defects. Neither needs the EC2 API, the metadata service, the disk or a child process.

udev can rename a link at any moment, for example from `eth0` to `ens6`, so a link is identified by its MAC address and
then by its index. Only routing rules need the name; code that reads or writes them verifies the name afterwards.
"""

from __future__ import annotations

import socket

from evernat.kernel import legacy_iptables, netlink, procfs, translator
from evernat.kernel.netlink import Address, Netlink, Route, Rule
from evernat.util.deadline import Deadline

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Mapping
    from typing import Any

    from evernat.kernel.netlink import Link


BLACKHOLE_METRIC = 9999  # high, so that the blackhole route applies only without the ENI's default route
INTERNET_MTU = 1500  # the MTU of an internet gateway; inside the VPC it is 9001
IPV4_SYSCTL_DIR = "/proc/sys/net/ipv4"
# A dummy address for an ENI that stays attached while its node is the standby. It preserves the link's routes, which
# the kernel would delete when the last address is removed. Without any address, the reverse path filter also drops
# the packets that arrive on the link, even in loose mode.
PLACEHOLDER_ADDRESS = "169.254.69.69"
UDEV_SECONDS = 1.0  # maximum wait for udev to rename a link; that takes a few ms, and the old name also works
RENAME_ATTEMPTS = 5  # maximum attempts to read or configure a link if udev renames it meanwhile
REQUIRED_SYSCTLS = {"forwarding": 1, "rp_filter": 2, "send_redirects": 0}  # the required per-link sysctl values
# Sources and destinations for route lookups; no packet is sent. A user's rule for some networks must not count as a
# fault, so one lookup that leads to the ENI suffices.
SAMPLE_PACKETS = (("198.18.0.1", "11.0.0.1"), ("22.0.0.1", "214.0.0.1"))
STRICT_RP_FILTER = "1"  # strict rp_filter drops packets that arrive on a different link than the return route uses


class LinkConfig:
    """The network configuration of the floating ENI, whose link exists only while the ENI is attached.

    mac, ip: the ENI's MAC address and private IP. They are None if a stop action received invalid parameters.
    gateway: the subnet's router, by default its first address.
    table, priority: the ENI's routing table and the priority of its routing rules.
    nat_ip: the source address of client packets after SNAT.
    mark: the firewall mark that identifies client packets, if one is used.
    """

    mark: int | None = None

    def __init__(
        self,
        mac: str | None,
        ip: str | None,
        subnet: tuple[str, int] | None,
        gateway: str | None,
        table: int,
        priority: int,
    ) -> None:
        self.mac = mac
        self.ip = self.nat_ip = ip
        self.subnet = subnet or ("0.0.0.0", 32)
        self.gateway = gateway or first_address(self.subnet)
        self.table = table
        self.priority = priority
        self.source = ip  # the routes' preferred source; the kernel deletes them with this address

    def clients_rule(self, link: str) -> Rule:
        """Return the routing rule that sends client packets to the ENI's table."""
        return Rule(self.table, self.priority, link=link)

    def is_stopped(self, view: View) -> bool:
        """Return True if the link is absent, or is down and lacks the address.

        The second state occurs after a stop while the ENI is still attached, and before a start configures the link.
        """
        return view.link is None or (not view.link.up and not view.has_address(self.ip))

    def is_up(self, kernel: Netlink) -> bool:
        """Return True if the link is up or the address is assigned, so a stop has not finished."""
        link = find_link(self.mac, kernel.links())
        return (link is not None and link.up) or any(address.ip == self.ip for address in kernel.addresses())

    def adopt(self, kernel: Netlink, link: Link) -> None:
        """Prepare the link before the address is added. The floating ENI needs nothing."""

    def withdraw(self, kernel: Netlink) -> bool:
        """Set the link down to stop incoming traffic, then remove the addresses. Return True if anything changed."""
        changed = False
        link = find_link(self.mac, kernel.links()) if self.mac else None
        if link is not None and link.up:
            _unless_gone(kernel.set_link, link.index, up=False)
            changed = True
        for address in kernel.addresses():
            if address.ip == self.ip or (link is not None and address.index == link.index):
                _unless_gone(kernel.delete_address, address)
                changed = True
        return changed


class PermanentLinkConfig(LinkConfig):
    """The configuration of a node's own ENI (Elastic IP failover), where only the address and client rule come and go.

    The link's group is set to the mark of one active service, so that nftables skips the route lookup for its packets.
    """

    def __init__(self, *link: Any, mark: int | None, nat_ip: str) -> None:
        super().__init__(*link)
        self.mark, self.nat_ip, self.source = mark, nat_ip, None

    def clients_rule(self, link: str) -> Rule:
        return Rule(self.table, self.priority, mark=self.mark)

    def is_stopped(self, view: View) -> bool:
        return not view.has_address(self.ip)

    def is_up(self, kernel: Netlink) -> bool:
        return any(address.ip == self.ip for address in kernel.addresses())

    def adopt(self, kernel: Netlink, link: Link) -> None:
        kernel.add_address(Address(link.index, PLACEHOLDER_ADDRESS, 32))
        if link.group == 0 and self.mark is not None:
            kernel.set_group(link.index, self.mark)

    def withdraw(self, kernel: Netlink) -> bool:
        """Remove the rule, so that client packets go to the peer, then the address. Return True if it was assigned."""
        link = find_link(self.mac, kernel.links())
        if link is not None and link.group == self.mark:
            kernel.set_group(link.index, 0)
        if self.mark is not None:
            kernel.delete_rule(Rule(self.table, netlink.ANY_PRIORITY, mark=self.mark))  # see _ensure_rules
        found = [address for address in kernel.addresses() if address.ip == self.ip]
        for address in found:
            _unless_gone(kernel.delete_address, address)
        translator.follow()
        return bool(found)


class View:
    """A snapshot of the kernel state for one link. If the link is absent, the other fields are empty.

    misrouted: what the kernel does with a marked client packet, unless it forwards it through this link.
    """

    def __init__(
        self,
        link: Link | None,
        addresses: list[Address],
        routes: list[Route],
        rules: list[Rule],
        sysctls: Mapping[str, str],
        snat: bool,
        misrouted: str = "",
    ) -> None:
        self.link = link
        self.addresses = addresses
        self.routes = routes
        self.rules = rules
        self.sysctls = sysctls
        self.snat = snat
        self.misrouted = misrouted

    def has_address(self, ip: str | None) -> bool:
        return any(address.ip == ip for address in self.addresses)


class HostError(Exception):
    """A kernel request failed or timed out, so the node's network state is unknown or incorrect."""


def first_address(subnet: tuple[str, int]) -> str:
    """Return a VPC subnet's router, which is the network address plus one."""
    return socket.inet_ntoa((int.from_bytes(socket.inet_aton(subnet[0]), "big") + 1).to_bytes(4, "big"))


def find_link(mac: str | None, links: list[Link]) -> Link | None:
    """Return the link with this MAC address. The lowest index wins, because stacked links may share the address."""
    return min((link for link in links if link.mac == mac), key=lambda link: link.index, default=None)


def read_view(config: LinkConfig) -> View:
    """Read the kernel state that `faults` evaluates. Raises HostError."""
    try:
        with Netlink() as kernel:
            link = find_link(config.mac, kernel.links())
            for _unused in range(RENAME_ATTEMPTS):
                if link is None:
                    return View(None, [], [], [], {}, False)
                addresses = [address for address in kernel.addresses() if address.index == link.index]
                routes = kernel.routes(config.table)
                rules = kernel.rules()
                before, link = link, find_link(config.mac, kernel.links())
                if _is_same(before, link):
                    break
            misrouted = "" if config.mark is None else _misrouted(kernel, before, config.mark)
        return View(before, addresses, routes, rules, _sysctls(before), _has_snat(config), misrouted)
    except OSError as error:
        raise HostError(f"the kernel's state could not be read: {error}") from error


def _misrouted(kernel: Netlink, link: Link, mark: int) -> str:
    for source, destination in SAMPLE_PACKETS:
        index = kernel.forwards_to(link.index, source, destination, mark)
        if index == link.index:
            return ""
    return next((f"routed to {each.name}" for each in kernel.links() if each.index == index), "dropped")


def tracked_address(mark: int | None) -> str | None:
    """Return the Elastic IP under which the loaded rules track the connections with this mark, or None if unknown.

    It differs from the resource's public_ip while the egress IP is being changed. NAT works regardless, because
    packets leave with the private address.
    """
    try:
        return None if mark is None else netlink.snat_address("evernat", f"translate_{mark}")
    except OSError:
        return None


def _has_snat(config: LinkConfig) -> bool:
    ip = str(config.nat_ip)
    return netlink.has_snat_to(ip) or tracked_address(config.mark) is not None or legacy_iptables.has_snat_to(ip)


def is_stopped(view: View, config: LinkConfig) -> bool:
    """Return True only if the view proves that the resource is stopped."""
    return config.is_stopped(view)


def faults(view: View, config: LinkConfig) -> list[str]:
    """Return the reasons why the attached ENI cannot forward traffic, or an empty list if it can."""
    link = view.link
    if link is None:
        return [f"no link has the MAC {config.mac}"]
    found = []
    if not link.up:
        found.append(f"link {link.name} is down")
    elif not link.carrier:
        found.append(f"link {link.name} has no carrier")
    if not view.has_address(config.ip):
        found.append(f"address {config.ip} is not on {link.name}")
    if not any(_is_our_default(route, link, config) for route in view.routes):
        found.append(f"table {config.table} has no default route via {config.gateway} on {link.name}")
    for rule in _rules(config, link.name):
        if not any(_same_rule(rule, present) for present in view.rules):
            found.append(f"routing rule {_selector(rule)} lookup {rule.table} is missing")
    found += _forwarding_faults(view, link.name, config)
    if view.misrouted and not found:  # most of the other faults also affect the lookup
        found.append(
            f"client packets (fwmark {config.mark:#x}) are {view.misrouted} instead of leaving through {link.name}:"
            f" another routing rule or route overrides the default route of table {config.table}"
        )
    return found


def _forwarding_faults(view: View, link: str, config: LinkConfig) -> list[str]:
    switches = ("ip_forward", f"conf/{link}/forwarding")
    found = [f"net.ipv4.{name} is 0" for name in switches if view.sysctls.get(name) == "0"]
    if max(view.sysctls.get(f"conf/{name}/rp_filter", "0") for name in ("all", link)) == STRICT_RP_FILTER:
        found.append(f"rp_filter is strict on {link}")
    if not view.snat:
        found.append(f"no SNAT rule to {config.nat_ip}")
    return found


def _selector(rule: Rule) -> str:
    if rule.mark is not None:
        return f"fwmark {rule.mark:#x}"
    return f"iif {rule.link}" if rule.link else f"from {rule.source}"


def has_carrier(view: View) -> bool:
    """Return False if the link is up but has no carrier, which this node cannot repair."""
    return view.link is None or not view.link.up or view.link.carrier


def warnings(view: View, config: LinkConfig) -> list[str]:
    """Return problems that do not affect forwarding yet but make a later fault more likely."""
    if any(route.kind == netlink.RTN_BLACKHOLE and route.prefix == 0 for route in view.routes):
        return []
    return [f"table {config.table} has no blackhole default: packets could leave without NAT during a failover"]


def missing_for_start(config: LinkConfig) -> list[str]:
    """Return the missing prerequisites of a start, which the role `router` sets up. Raises HostError."""
    try:
        snat = _has_snat(config)
        forward = procfs.read(f"{IPV4_SYSCTL_DIR}/ip_forward")
    except OSError as error:
        raise HostError(f"the kernel's state could not be read: {error}") from error
    found = ["net.ipv4.ip_forward is 0"] if forward == "0" else []
    return found if snat else [*found, f"no SNAT rule to {config.nat_ip}"]


def prepare(config: LinkConfig) -> None:
    """Add a blackhole route before the link appears, so that no packet leaves the primary link without NAT."""
    try:
        with Netlink() as kernel:
            kernel.replace_route(Route(config.table, "0.0.0.0", 0, netlink.RTN_BLACKHOLE, metric=BLACKHOLE_METRIC))
            _ensure_rules(kernel, config, _rules(config, None))
    except OSError as error:
        raise HostError(f"table {config.table} could not be prepared: {error}") from error


def configure(config: LinkConfig) -> None:
    """Configure the link and bring it up, repeating if it is renamed meanwhile. Idempotent. Raises HostError."""
    try:
        with Netlink() as kernel:
            links = kernel.links()
            for _unused in range(RENAME_ATTEMPTS):
                link = find_link(config.mac, links)
                if link is None:
                    raise HostError(f"the link with the MAC {config.mac} has gone")
                _configure(kernel, config, link, links)
                _drop_rules_without_link(kernel, config, links)
                links = kernel.links()
                if _is_same(link, find_link(config.mac, links)):
                    translator.follow()
                    return
    except OSError as error:
        raise HostError(f"the link with the MAC {config.mac} could not be configured: {error}") from error
    raise HostError(f"the link with the MAC {config.mac} was renamed {RENAME_ATTEMPTS} times while it was configured")


def _configure(kernel: Netlink, config: LinkConfig, link: Link, links: list[Link]) -> None:
    """Add the rules while the link is still down, then bring it up, then add its routes."""
    mtu = _mtu_of_vpc(kernel, links, config.mac)
    if link.mtu < mtu:
        kernel.set_mtu(link.index, mtu)
    _ensure_rules(kernel, config, _rules(config, link.name))
    if any(link.switches.get(name) != value for name, value in REQUIRED_SYSCTLS.items()):
        kernel.set_sysctls(link.index, REQUIRED_SYSCTLS)
    config.adopt(kernel, link)
    kernel.add_address(Address(link.index, str(config.ip), 32))
    kernel.set_link(link.index, up=True)
    _add_routes(kernel, config, link)


def _add_routes(kernel: Netlink, config: LinkConfig, link: Link) -> None:
    network, prefix = config.subnet
    kernel.replace_route(Route(config.table, network, prefix, index=link.index, source=config.source))
    internet = Route(
        config.table, "0.0.0.0", 0, index=link.index, gateway=config.gateway, source=config.source, mtu=INTERNET_MTU
    )
    kernel.replace_route(internet)


def is_unprepared_standby(mac: str, ip: str) -> bool:
    """Return whether a permanently attached ENI lacks the placeholder or the routes that a stop leaves behind.

    `ip` is a NAT address, whose routing rule names the ENI's table. A link with any other address is the resource
    agent's concern, and one that was taken down after its configuration stays down. Raises OSError.
    """
    with Netlink() as kernel:
        link = find_link(mac, kernel.links())
        if link is None:
            return False
        addresses = [each.ip for each in kernel.addresses() if each.index == link.index]
        if not addresses:
            return True
        if addresses != [PLACEHOLDER_ADDRESS] or not link.up:
            return False
        tables = [rule.table for rule in kernel.rules() if rule.plain and rule.source == ip]
        routes = (route for table in tables for route in kernel.routes(table))
        return not any(route.prefix == 0 and route.index == link.index for route in routes)


def add_standby_routes(config: LinkConfig) -> None:
    """Add the routes of a permanently attached ENI whose link is up. Raises OSError.

    Without a route back from the NAT address, the reverse path filter counts the peer's probes as martians.
    """
    with Netlink() as kernel:
        link = find_link(config.mac, kernel.links())
        if link is not None:
            _add_routes(kernel, config, link)


def open_standby_link(mac: str) -> None:
    """Configure a permanently attached ENI that has no address, whether its link is down or another tool brought it up.

    Client packets that are routed to the standby then reach the tunnel to the active node. Raises OSError.
    """
    with Netlink() as kernel:
        links = kernel.links()
        link = find_link(mac, links)
        if link is not None and all(each.index != link.index for each in kernel.addresses()):
            from evernat.kernel import udev

            udev.wait_until_named(link, Deadline(UDEV_SECONDS))
            kernel.set_mtu(link.index, max(link.mtu, _mtu_of_vpc(kernel, links, mac)))
            kernel.set_sysctls(link.index, REQUIRED_SYSCTLS)
            kernel.add_address(Address(link.index, PLACEHOLDER_ADDRESS, 32))
            kernel.set_link(link.index, up=True)
            translator.follow()


def tear_down(config: LinkConfig) -> bool:
    """Remove the service's address from any link. Return True if there was anything to undo. Raises HostError.

    The blackhole route and the floating ENI's rules stay, so that client packets cannot leave through another link.
    """
    try:
        with Netlink() as kernel:
            return config.withdraw(kernel)
    except OSError as error:
        raise HostError(f"the link with the MAC {config.mac} could not be taken down: {error}") from error


def wait_for_link(mac: str, deadline: Deadline) -> Link | None:
    """Return the link with this MAC once it exists and udev has named it, or None on timeout. Raises HostError."""
    link = _wait_until(mac, True, deadline)
    if link is None:
        return None
    from evernat.kernel import udev

    udev.wait_until_named(link, deadline.part(UDEV_SECONDS))
    return _wait_until(mac, True, deadline)


def wait_until_gone(mac: str | None, deadline: Deadline) -> bool:
    """Wait until no link has this MAC address. Return False on timeout. Raises HostError."""
    return _wait_until(mac, False, deadline) is None


def _wait_until(mac: str | None, is_there: bool, deadline: Deadline) -> Link | None:
    """Wait until the link's presence matches `is_there` or the deadline passes. Return the link, or None if absent."""
    try:
        with Netlink(groups=netlink.RTMGRP_LINK) as events, Netlink() as kernel:
            while True:
                link = find_link(mac, kernel.links())
                if (link is not None) == is_there or deadline.left() <= 0:
                    return link
                events.wait_for_event(min(0.25, deadline.left()))
    except OSError as error:
        raise HostError(f"the kernel's links could not be read: {error}") from error


class PrimaryLink:
    """The primary link and address, through which this node reaches its subnet without the NAT ENI."""

    def __init__(self, link: str, ip: str) -> None:
        self.link = link
        self.ip = ip


def primary(
    links: list[Link], addresses: list[Address], routes: list[Route], eni_mac: str | None
) -> PrimaryLink | None:
    """Return the link of the main table's best default route, excluding the NAT ENI, or None if there is none."""
    names = {link.index: link.name for link in links if link.mac != eni_mac}
    defaults = [route for route in routes if route.prefix == 0 and route.index in names]
    for route in sorted(defaults, key=lambda route: route.metric):
        ip = route.source or next((address.ip for address in addresses if address.index == route.index), None)
        if ip is not None and route.index is not None:
            return PrimaryLink(names[route.index], ip)
    return None


def read_primary(eni_mac: str | None) -> PrimaryLink | None:
    """Read the primary link and its address from the kernel. Raises OSError."""
    with Netlink() as kernel:
        return primary(kernel.links(), kernel.addresses(), kernel.routes(netlink.MAIN_TABLE), eni_mac)


def _mtu_of_vpc(kernel: Netlink, links: list[Link], eni_mac: str | None) -> int:
    """Return the VPC's MTU. DHCP sets it on the primary link, but not on the NAT ENI's link."""
    found = primary(links, kernel.addresses(), kernel.routes(netlink.MAIN_TABLE), eni_mac)
    return next((link.mtu for link in links if found and link.name == found.link), INTERNET_MTU)


def _rules(config: LinkConfig, link: str | None) -> list[Rule]:
    """Return the routing rules: by source address for local replies, and by link or mark for forwarded packets."""
    rules = [Rule(config.table, config.priority, source=config.ip)]
    if link is None:
        return rules
    return [*rules, config.clients_rule(link)]


def _ensure_rules(kernel: Netlink, config: LinkConfig, rules: list[Rule]) -> None:
    """Add the missing rules. A rule for a mark must precede the one that sends the same mark into the tunnel.

    The configured priorities ensure that, except while a deployment has changed only one of the two.
    """
    present = kernel.rules()
    for rule in rules:
        same_mark = [each for each in present if rule.mark is not None and each.plain and each.mark == rule.mark]
        tunnel = next((each for each in same_mark if each.table != rule.table and each.priority > 0), None)
        effective = present[: present.index(tunnel)] if tunnel else present
        if not any(_same_rule(rule, other) for other in effective):
            if tunnel:
                rule.priority = min(rule.priority, tunnel.priority - 1)
            kernel.add_rule(rule)


def _drop_rules_without_link(kernel: Netlink, config: LinkConfig, links: list[Link]) -> None:
    """Delete the ENI's rules for link names that no longer exist, left by a rename or an earlier attachment."""
    names = {link.name for link in links}
    for rule in kernel.rules():
        is_ours = rule.plain and (rule.table, rule.priority, rule.source) == (config.table, config.priority, None)
        if is_ours and rule.link is not None and rule.link not in names:
            kernel.delete_rule(rule)


def _same_rule(rule: Rule, other: Rule) -> bool:
    known = (other.table, other.source, other.link, other.mark)
    return other.plain and (rule.table, rule.source, rule.link, rule.mark) == known


def _is_our_default(route: Route, link: Link, config: LinkConfig) -> bool:
    here = route.index == link.index and route.gateway == config.gateway
    return route.prefix == 0 and route.kind == netlink.RTN_UNICAST and here


def _unless_gone(change: Callable[..., None], *arguments: object, **options: object) -> None:
    """Apply a change, ignoring a vanished link or address: the peer may be detaching the ENI at this moment."""
    try:
        change(*arguments, **options)
    except OSError as error:
        if error.errno not in (netlink.errno.EADDRNOTAVAIL, netlink.errno.ENODEV):
            raise


def _is_same(link: Link, other: Link | None) -> bool:
    """Return True if two readings of a link have the same index and name."""
    return other is not None and (link.index, link.name) == (other.index, other.name)


def _sysctls(link: Link) -> dict[str, str]:
    """Return the global and per-link sysctl values, keyed by their path below net.ipv4."""
    own = {name: procfs.read(f"{IPV4_SYSCTL_DIR}/{name}") for name in ("ip_forward", "conf/all/rp_filter")}
    return {**own, **{f"conf/{link.name}/{name}": str(value) for name, value in link.switches.items()}}

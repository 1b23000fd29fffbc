# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The truth on this host: is the interface here, and does it forward? And what start and stop change on the host.

`read_view()` reads the kernel, `faults()` judges what it read without I/O. No API, no metadata service, no disk, no
child.

A link may be renamed at any moment: it comes as `eth0`, and udev makes that `ens6`. So it is known by its MAC, then by
its index. Only a routing rule has to name it: whoever reads or writes one sees to it that the name still holds.
"""

from __future__ import annotations

import socket

from evernat.kernel import netlink, procfs
from evernat.kernel.netlink import Address, Netlink, Route, Rule

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Mapping
    from typing import Any

    from evernat.kernel.netlink import Link
    from evernat.util.deadline import Deadline


BLACKHOLE_METRIC = 9999
INTERNET_MTU = 1500  # of an internet gateway; inside of the VPC it is 9001
SYSCTL = "/proc/sys/net/ipv4"
OWN_ADDRESS = "169.254.69.69"  # of a link that stays: without any address the kernel would forget the link's routes
UDEV_SECONDS = 1.0  # it takes some ms; a link without its final name can serve as well
ATTEMPTS = 5  # a link that is renamed while it is read or configured is taken in hand again
FORWARDING = {"forwarding": 1, "rp_filter": 2, "send_redirects": 0}  # the link's own switches
STRICT = "1"  # rp_filter: the strict check drops what comes in by another link than the way back


class LinkConfig:
    """What the interface needs on its host. Its link comes and goes with it.

    mac, ip: None where a stop was given bad parameters. gateway: the subnet's router, by default its first address.
    table, priority: of the interface's own routing. nat_ip: the source that the clients' packets get. mark: of these
    packets, where that tells them.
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
        self.source = ip  # of its routes, which go with the address that they name

    def clients_rule(self, link: str) -> Rule:
        """By which the clients' packets are led to the interface's table."""
        return Rule(self.table, self.priority, link=link)

    def is_stopped(self, view: View) -> bool:
        """The MAC is on no link here, or on one that is down and has lost the address.

        The second is what a stop leaves while EC2 still shows the attachment, and a start before it configures.
        """
        return view.link is None or (not view.link.up and not view.has_address(self.ip))

    def is_up(self, kernel: Netlink) -> bool:
        """Whether a stop has left anything."""
        link = find_link(self.mac, kernel.links())
        return (link is not None and link.up) or any(address.ip == self.ip for address in kernel.addresses())

    def adopt(self, kernel: Netlink, link: Link) -> None:
        """What the link needs ahead of the address."""

    def withdraw(self, kernel: Netlink) -> bool:
        """The link first, so that nothing comes in."""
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


class OwnLink(LinkConfig):
    """The same where the link is this host's own, and stays: the address comes and goes, and the clients' rule.

    The link's group is the mark of one service here: for its packets nftables looks up no route.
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
        kernel.add_address(Address(link.index, OWN_ADDRESS, 32))
        if link.group == 0 and self.mark is not None:
            kernel.set_group(link.index, self.mark)

    def withdraw(self, kernel: Netlink) -> bool:
        """The rule first, so that the clients' packets go to the other host."""
        link = find_link(self.mac, kernel.links())
        if link is not None and link.group == self.mark:
            kernel.set_group(link.index, 0)
        if self.mark is not None:
            kernel.delete_rule(self.clients_rule(""))
        found = [address for address in kernel.addresses() if address.ip == self.ip]
        for address in found:
            _unless_gone(kernel.delete_address, address)
        return bool(found)


class View:
    """One reading of the kernel. Without a link, nothing beyond forwarding and NAT was read."""

    def __init__(
        self,
        link: Link | None,
        addresses: list[Address],
        routes: list[Route],
        rules: list[Rule],
        sysctls: Mapping[str, str],
        snat: bool,
    ) -> None:
        self.link = link
        self.addresses = addresses
        self.routes = routes
        self.rules = rules
        self.sysctls = sysctls
        self.snat = snat

    def has_address(self, ip: str | None) -> bool:
        return any(address.ip == ip for address in self.addresses)


class HostError(Exception):
    """The kernel refused or did not answer: the state of this host is not known, or not as wanted."""


def first_address(subnet: tuple[str, int]) -> str:
    """A VPC subnet's router: the address after the network's own."""
    return socket.inet_ntoa((int.from_bytes(socket.inet_aton(subnet[0]), "big") + 1).to_bytes(4, "big"))


def find_link(mac: str | None, links: list[Link]) -> Link | None:
    """The link with this MAC (the lowest index: what is stacked on a link may share its MAC)."""
    return min((link for link in links if link.mac == mac), key=lambda link: link.index, default=None)


def read_view(config: LinkConfig) -> View:
    """Read all that `faults` judges. Raises HostError."""
    try:
        with Netlink() as kernel:
            link = find_link(config.mac, kernel.links())
            for _unused in range(ATTEMPTS):
                if link is None:
                    return View(None, [], [], [], {}, False)
                addresses = [address for address in kernel.addresses() if address.index == link.index]
                routes = kernel.routes(config.table)
                rules = kernel.rules()
                before, link = link, find_link(config.mac, kernel.links())
                if _is_same(before, link):
                    break
        return View(before, addresses, routes, rules, _sysctls(before), netlink.has_snat_to(str(config.nat_ip)))
    except OSError as error:
        raise HostError(f"the kernel's state could not be read: {error}") from error


def is_stopped(view: View, config: LinkConfig) -> bool:
    """True on positive evidence."""
    return config.is_stopped(view)


def faults(view: View, config: LinkConfig) -> list[str]:
    """Why the ENI, whose link is here, does not forward; empty if it does."""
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
        found.append(f"table {config.table} has no default route by {config.gateway} on {link.name}")
    for rule in _rules(config, link.name):
        if not any(_same_rule(rule, present) for present in view.rules):
            found.append(f"routing rule {_selector(rule)} lookup {rule.table} is missing")
    return found + _forwarding_faults(view, link.name, config)


def _forwarding_faults(view: View, link: str, config: LinkConfig) -> list[str]:
    switches = ("ip_forward", f"conf/{link}/forwarding")
    found = [f"net.ipv4.{name} is 0" for name in switches if view.sysctls.get(name) == "0"]
    if max(view.sysctls.get(f"conf/{name}/rp_filter", "0") for name in ("all", link)) == STRICT:
        found.append(f"rp_filter is strict on {link}")
    if not view.snat:
        found.append(f"no SNAT rule to {config.nat_ip}")
    return found


def _selector(rule: Rule) -> str:
    if rule.mark is not None:
        return f"fwmark {rule.mark:#x}"
    return f"iif {rule.link}" if rule.link else f"from {rule.source}"


def has_carrier(view: View) -> bool:
    """False where the link is up and its other end is not there: nothing that this host could mend."""
    return view.link is None or not view.link.up or view.link.carrier


def warnings(view: View, config: LinkConfig) -> list[str]:
    """What makes a later fault likelier while the ENI forwards now."""
    if any(route.kind == netlink.RTN_BLACKHOLE and route.prefix == 0 for route in view.routes):
        return []
    return [f"table {config.table} has no blackhole default: packets could leave without NAT during a move"]


def missing_for_start(config: LinkConfig) -> list[str]:
    """What another must have set up before the ENI is any use here (the role `router` does). Raises HostError."""
    try:
        snat = netlink.has_snat_to(str(config.nat_ip))
        forward = procfs.read(f"{SYSCTL}/ip_forward")
    except OSError as error:
        raise HostError(f"the kernel's state could not be read: {error}") from error
    found = ["net.ipv4.ip_forward is 0"] if forward == "0" else []
    return found if snat else [*found, f"no SNAT rule to {config.nat_ip}"]


def prepare(config: LinkConfig) -> None:
    """Before the link is here: what would leave by the ENI goes nowhere, rather than by the primary link, un-NATed."""
    try:
        with Netlink() as kernel:
            kernel.replace_route(Route(config.table, "0.0.0.0", 0, netlink.RTN_BLACKHOLE, metric=BLACKHOLE_METRIC))
            _ensure_rules(kernel, config, _rules(config, None))
    except OSError as error:
        raise HostError(f"table {config.table} could not be prepared: {error}") from error


def configure(config: LinkConfig) -> None:
    """Bring the link into service, under the name that it has in the end. Can be repeated. Raises HostError."""
    try:
        with Netlink() as kernel:
            links = kernel.links()
            for _unused in range(ATTEMPTS):
                link = find_link(config.mac, links)
                if link is None:
                    raise HostError(f"the link with the MAC {config.mac} has gone")
                _configure(kernel, config, link, links)
                _drop_rules_without_link(kernel, config, links)
                links = kernel.links()
                if _is_same(link, find_link(config.mac, links)):
                    return
    except OSError as error:
        raise HostError(f"the link with the MAC {config.mac} could not be configured: {error}") from error
    raise HostError(f"the link with the MAC {config.mac} was renamed {ATTEMPTS} times while it was configured")


def _configure(kernel: Netlink, config: LinkConfig, link: Link, links: list[Link]) -> None:
    """Rules while the link is still down, then up, then its routes."""
    mtu = _mtu_of_vpc(kernel, links, config.mac)
    if link.mtu < mtu:
        kernel.set_mtu(link.index, mtu)
    _ensure_rules(kernel, config, _rules(config, link.name))
    if any(link.switches.get(name) != value for name, value in FORWARDING.items()):
        kernel.set_switches(link.index, FORWARDING)
    config.adopt(kernel, link)
    kernel.add_address(Address(link.index, str(config.ip), 32))
    kernel.set_link(link.index, up=True)
    network, prefix = config.subnet
    kernel.replace_route(Route(config.table, network, prefix, index=link.index, source=config.source))
    internet = Route(
        config.table, "0.0.0.0", 0, index=link.index, gateway=config.gateway, source=config.source, mtu=INTERNET_MTU
    )
    kernel.replace_route(internet)


def tear_down(config: LinkConfig) -> bool:
    """Take the service's address off, wherever it is. True if there was anything. Raises HostError.

    Rules and blackhole stay: nothing of the clients may leave by another way.
    """
    try:
        with Netlink() as kernel:
            return config.withdraw(kernel)
    except OSError as error:
        raise HostError(f"the link with the MAC {config.mac} could not be taken down: {error}") from error


def wait_for_link(mac: str, deadline: Deadline) -> Link | None:
    """The link with this MAC, once it is here and udev has named it; None at the deadline. Raises HostError."""
    link = _wait_until(mac, True, deadline)
    if link is None:
        return None
    from evernat.kernel import udev

    udev.wait_until_named(link, deadline.part(UDEV_SECONDS))
    return _wait_until(mac, True, deadline)


def wait_until_gone(mac: str | None, deadline: Deadline) -> bool:
    """Whether no link has this MAC any more, at the deadline at the latest. Raises HostError."""
    return _wait_until(mac, False, deadline) is None


def _wait_until(mac: str | None, is_there: bool, deadline: Deadline) -> Link | None:
    """The link with this MAC, or None, once that is as wanted or the time is up."""
    try:
        with Netlink(groups=netlink.RTMGRP_LINK) as events, Netlink() as kernel:
            while True:
                link = find_link(mac, kernel.links())
                if (link is not None) == is_there or deadline.left() <= 0:
                    return link
                events.wait_for_event(min(0.25, deadline.left()))
    except OSError as error:
        raise HostError(f"the kernel's links could not be read: {error}") from error


class Primary:
    """The link and the address by which this host reaches its subnet without the ENI."""

    def __init__(self, link: str, ip: str) -> None:
        self.link = link
        self.ip = ip


def primary(links: list[Link], addresses: list[Address], routes: list[Route], eni_mac: str | None) -> Primary | None:
    """The link of the main table's best default route, the ENI's own left out. None without one."""
    names = {link.index: link.name for link in links if link.mac != eni_mac}
    defaults = [route for route in routes if route.prefix == 0 and route.index in names]
    for route in sorted(defaults, key=lambda route: route.metric):
        ip = route.source or next((address.ip for address in addresses if address.index == route.index), None)
        if ip is not None and route.index is not None:
            return Primary(names[route.index], ip)
    return None


def read_primary(eni_mac: str | None) -> Primary | None:
    """Raises OSError."""
    with Netlink() as kernel:
        return primary(kernel.links(), kernel.addresses(), kernel.routes(netlink.MAIN_TABLE), eni_mac)


def _mtu_of_vpc(kernel: Netlink, links: list[Link], eni_mac: str | None) -> int:
    """What the VPC's machines may send: DHCP has set it on the primary link, and nobody does on the ENI's."""
    found = primary(links, kernel.addresses(), kernel.routes(netlink.MAIN_TABLE), eni_mac)
    return next((link.mtu for link in links if found and link.name == found.link), INTERNET_MTU)


def _rules(config: LinkConfig, link: str | None) -> list[Rule]:
    """From the ENI's address, for what this host itself answers; and by link or mark, for what is forwarded."""
    rules = [Rule(config.table, config.priority, source=config.ip)]
    if link is None:
        return rules
    return [*rules, config.clients_rule(link)]


def _ensure_rules(kernel: Netlink, config: LinkConfig, rules: list[Rule]) -> None:
    present = kernel.rules()
    for rule in rules:
        if not any(_same_rule(rule, other) for other in present):
            kernel.add_rule(rule)


def _drop_rules_without_link(kernel: Netlink, config: LinkConfig, links: list[Link]) -> None:
    """Rules of the ENI's by a name that no link has: it had that name before, here or in another slot."""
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
    """Make a change; no error if its object has gone: another host may detach the ENI, and its link, at this moment."""
    try:
        change(*arguments, **options)
    except OSError as error:
        if error.errno not in (netlink.errno.EADDRNOTAVAIL, netlink.errno.ENODEV):
            raise


def _is_same(link: Link, other: Link | None) -> bool:
    """Whether a link that was read twice is still that link, by the same name."""
    return other is not None and (link.index, link.name) == (other.index, other.name)


def _sysctls(link: Link) -> dict[str, str]:
    """Below net.ipv4: the host's own, and the link's."""
    own = {name: procfs.read(f"{SYSCTL}/{name}") for name in ("ip_forward", "conf/all/rp_filter")}
    return {**own, **{f"conf/{link.name}/{name}": str(value) for name, value in link.switches.items()}}

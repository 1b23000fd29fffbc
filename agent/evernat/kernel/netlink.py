# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A minimal netlink client: read and change links, addresses, routes and rules, and read the nftables ruleset.

It exists for speed: reading the whole network configuration takes about 1 ms, while each call of `ip` or `iptables`
starts a process and takes several milliseconds. The protocol constants come from the Linux headers.
"""

from __future__ import annotations

import contextlib
import errno
import os
import socket
import struct
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Mapping
    from typing import TypeVar

    Parsed = TypeVar("Parsed")


NETLINK_ROUTE = 0
NETLINK_NETFILTER = 12
SOL_NETLINK = 270
NETLINK_GET_STRICT_CHK = 12

NLM_F_REQUEST = 0x1
NLM_F_ACK = 0x4
NLM_F_DUMP = 0x300
NLM_F_REPLACE = 0x100
NLM_F_EXCL = 0x200
NLM_F_CREATE = 0x400
NLM_F_DUMP_INTR = 0x10
NLMSG_ERROR = 2
NLMSG_DONE = 3

RTM_NEWLINK, RTM_GETLINK = 16, 18
RTM_NEWADDR, RTM_DELADDR, RTM_GETADDR = 20, 21, 22
RTM_NEWROUTE, RTM_GETROUTE = 24, 26
RTM_NEWRULE, RTM_DELRULE, RTM_GETRULE = 32, 33, 34
RTM_GETTFILTER = 46
RTMGRP_LINK = 1

IFF_UP = 0x1
IFF_LOWER_UP = 0x10000
IFLA_ADDRESS, IFLA_IFNAME, IFLA_MTU, IFLA_AF_SPEC, IFLA_GROUP = 1, 3, 4, 26, 27
IFLA_INET_CONF = 1
# Settings in /proc/sys/net/ipv4/conf/LINK/, each with its IPV4_DEVCONF index.
LINK_SYSCTLS = {"forwarding": 1, "send_redirects": 6, "rp_filter": 8}
IFA_LOCAL = 2
RTA_DST, RTA_OIF, RTA_GATEWAY, RTA_PRIORITY, RTA_PREFSRC, RTA_METRICS, RTA_TABLE = 1, 4, 5, 6, 7, 8, 15
RTA_SRC, RTA_IIF, RTA_MARK = 2, 3, 16
RTAX_MTU = 2
FRA_SRC, FRA_IIFNAME, FRA_PRIORITY, FRA_FWMARK, FRA_TABLE, FRA_FWMASK, FRA_PROTOCOL = 2, 3, 6, 10, 15, 16, 21
MARK_MASK = 0xFF  # the bits of the packet mark that evernat uses
# tunnel id, suppressors, outgoing link, user, protocol, ports
FRA_OTHER_SELECTORS = frozenset({12, 13, 14, 17, 20, 22, 23, 24})
RTN_UNICAST, RTN_BLACKHOLE = 1, 6
RT_SCOPE_UNIVERSE, RT_SCOPE_LINK = 0, 253
# The origin given to rules and routes. systemd-networkd deletes those of other origins when it configures any link.
RTPROT_KERNEL = 2
RTNH_F_ONLINK = 4
FR_ACT_TO_TBL = 1
FIB_RULE_INVERT = 2
MAIN_TABLE = 254
ANY_PRIORITY = -1  # for deleting rules
INGRESS, EGRESS = 0xFFFFFFF2, 0xFFFFFFF3  # the tc parent handles of a link's filters
TCA_OPTIONS, TCA_U32_PCNT = 2, 9

NFT_RULES = 10 << 8  # subsystem nftables
NFT_MSG_GETRULE = NFT_RULES | 7
NFT_MSG_GETGEN = NFT_RULES | 16
NFT_MSG_GETOBJ = NFT_RULES | 19
NFT_MSG_GETCHAIN, NFTA_CHAIN_TABLE, NFTA_CHAIN_NAME = NFT_RULES | 4, 1, 3
NFTA_OBJ_TABLE, NFTA_OBJ_NAME, NFTA_OBJ_DATA = 1, 2, 4
NFTA_COUNTER_PACKETS = 2
NFTA_RULE_TABLE, NFTA_RULE_CHAIN, NFTA_RULE_EXPRESSIONS = 1, 2, 4
NFTA_IMMEDIATE_DATA, NFTA_DATA_VALUE = 2, 1
NFTA_GEN_ID = 1
NFTA_EXPR_NAME, NFTA_EXPR_DATA = 1, 2
NFTA_NAT_TYPE = 1
NFT_NAT_SNAT = 0

# The results of a lookup that ends without a route, or at one of the type unreachable, prohibit or blackhole.
NO_ROUTE_ERRORS = (errno.ENETUNREACH, errno.EHOSTUNREACH, errno.EACCES, errno.EINVAL)
MAX_ERRNO = 4095  # the kernel's own limit
REPLY_TIMEOUT_SECONDS = 2.0
DUMP_ATTEMPTS = 5  # how often to request a dump that the kernel marks as interrupted by a change


class Link:
    """A network link. Its index is stable, but udev renames a hot-plugged link a few ms after it appears.

    carrier: the lower layer is up.
    mtu: in bytes.
    switches: the values of the sysctl settings in LINK_SYSCTLS.
    group: the device group, which nftables rules can match; 0 by default.
    """

    def __init__(
        self,
        index: int,
        name: str,
        mac: str,
        up: bool,
        carrier: bool,
        mtu: int = 1500,
        switches: Mapping[str, int] | None = None,
        group: int = 0,
    ) -> None:
        self.index = index
        self.name = name
        self.mac = mac
        self.up = up
        self.carrier = carrier
        self.mtu = mtu
        self.switches = switches or {}
        self.group = group


class Address:
    """An IPv4 address and its prefix length, on the link with this index."""

    def __init__(self, index: int, ip: str, prefix: int) -> None:
        self.index = index
        self.ip = ip
        self.prefix = prefix


class Route:
    """An IPv4 route. `kind` is an RTN_ constant. The default route has `destination` "0.0.0.0" and `prefix` 0.

    mtu: the route's MTU in bytes, if lower than the link's. It is written to the kernel but never read back.
    """

    def __init__(
        self,
        table: int,
        destination: str,
        prefix: int,
        kind: int = RTN_UNICAST,
        index: int | None = None,
        gateway: str | None = None,
        source: str | None = None,
        metric: int = 0,
        mtu: int | None = None,
    ) -> None:
        self.table = table
        self.destination = destination
        self.prefix = prefix
        self.kind = kind
        self.index = index
        self.gateway = gateway
        self.source = source
        self.metric = metric
        self.mtu = mtu


class Rule:
    """A routing rule that selects a table. `plain` is False if it has selectors that this class does not model."""

    def __init__(
        self,
        table: int,
        priority: int = 0,
        source: str | None = None,
        link: str | None = None,
        plain: bool = True,
        mark: int | None = None,
    ) -> None:
        self.table = table
        self.priority = priority
        self.source = source
        self.link = link
        self.plain = plain
        self.mark = mark


class Netlink:
    """A netlink socket. All calls raise OSError with the kernel's errno, or TimeoutError if there is no reply."""

    def __init__(self, protocol: int = NETLINK_ROUTE, groups: int = 0) -> None:
        self._socket = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_CLOEXEC, protocol)
        self._socket.settimeout(REPLY_TIMEOUT_SECONDS)
        if protocol == NETLINK_ROUTE:
            self._socket.setsockopt(SOL_NETLINK, NETLINK_GET_STRICT_CHK, 1)  # the kernel filters a dump by table
        self._socket.bind((0, groups))
        self._sequence = 0

    def __enter__(self) -> Netlink:
        return self

    def __exit__(self, *exc: object) -> None:
        self._socket.close()

    # reading

    def links(self) -> list[Link]:
        return _each(_link, self._dump(RTM_GETLINK, struct.pack("=BxHiII", 0, 0, 0, 0, 0)))

    def addresses(self) -> list[Address]:
        """Return all IPv4 addresses."""
        return _each(_address, self._dump(RTM_GETADDR, struct.pack("=BBBBI", socket.AF_INET, 0, 0, 0, 0)))

    def routes(self, table: int) -> list[Route]:
        """Return the IPv4 routes of a table, or an empty list if the table does not exist."""
        head = struct.pack("=BBBBBBBBI", socket.AF_INET, 0, 0, 0, 0, 0, 0, 0, 0)
        try:
            bodies = self._dump(RTM_GETROUTE, head + attribute(RTA_TABLE, struct.pack("=I", table)))
        except OSError as error:
            if error.errno == errno.ENOENT:
                return []
            raise
        return [route for route in _each(_route, bodies) if route.table == table]

    def rules(self) -> list[Rule]:
        """Return the IPv4 routing rules that select a table."""
        return _each(_rule, self._dump(RTM_GETRULE, struct.pack("=BBBBBBBBI", socket.AF_INET, 0, 0, 0, 0, 0, 0, 0, 0)))

    def forwards_to(self, index: int, source: str, destination: str, mark: int) -> int | None:
        """Return the outgoing link's index for a marked packet that arrives on link `index`; None if it is dropped."""
        body = struct.pack("=BBBBBBBBI", socket.AF_INET, 32, 32, 0, 0, 0, 0, 0, 0)
        body += attribute(RTA_SRC, socket.inet_aton(source)) + attribute(RTA_DST, socket.inet_aton(destination))
        body += attribute(RTA_IIF, struct.pack("=i", index)) + attribute(RTA_MARK, struct.pack("=I", mark))
        kind, _unused, answer = next(self._answers(self._send(RTM_GETROUTE, body, NLM_F_REQUEST)))
        if kind != NLMSG_ERROR:
            return _each(_route, [answer])[0].index
        try:
            raise_if_error(answer)
        except OSError as error:
            if error.errno not in (*NO_ROUTE_ERRORS, errno.EXDEV, errno.ENODEV):  # or rp_filter, or a vanished link
                raise
        return None

    def wait_for_event(self, seconds: float) -> None:
        """Wait at most `seconds` for a message from the subscribed multicast groups."""
        self._socket.settimeout(max(seconds, 0.001))
        try:
            self._socket.recv(65536)
        except TimeoutError:
            pass
        except OSError as error:
            if error.errno != errno.ENOBUFS:  # messages were lost, so something happened
                raise

    # writing

    def set_link(self, index: int, up: bool) -> None:
        self._request(RTM_NEWLINK, struct.pack("=BxHiII", 0, 0, index, IFF_UP if up else 0, IFF_UP))

    def set_mtu(self, index: int, mtu: int) -> None:
        self._change_link(index, attribute(IFLA_MTU, struct.pack("=I", mtu)))

    def set_group(self, index: int, group: int) -> None:
        self._change_link(index, attribute(IFLA_GROUP, struct.pack("=I", group)))

    def set_sysctls(self, index: int, values: Mapping[str, int]) -> None:
        """Set some of a link's LINK_SYSCTLS. This avoids /proc/sys, whose paths change when the link is renamed."""
        conf = b"".join(attribute(LINK_SYSCTLS[name], struct.pack("=I", value)) for name, value in values.items())
        inet = attribute(socket.AF_INET, attribute(IFLA_INET_CONF, conf))
        self._change_link(index, attribute(IFLA_AF_SPEC, inet))

    def add_address(self, address: Address) -> None:
        self._request(RTM_NEWADDR, _address_body(address), NLM_F_CREATE | NLM_F_REPLACE)

    def delete_address(self, address: Address) -> None:
        self._request(RTM_DELADDR, _address_body(address))

    def replace_route(self, route: Route) -> None:
        scope = RT_SCOPE_LINK if route.gateway is None and route.kind == RTN_UNICAST else RT_SCOPE_UNIVERSE
        flags = RTNH_F_ONLINK if route.gateway else 0
        body = struct.pack("=BBBBBBBBI", socket.AF_INET, route.prefix, 0, 0, 0, RTPROT_KERNEL, scope, route.kind, flags)
        body += attribute(RTA_TABLE, struct.pack("=I", route.table))
        body += attribute(RTA_PRIORITY, struct.pack("=I", route.metric))
        if route.prefix:
            body += attribute(RTA_DST, socket.inet_aton(route.destination))
        if route.index is not None:
            body += attribute(RTA_OIF, struct.pack("=i", route.index))
        if route.gateway:
            body += attribute(RTA_GATEWAY, socket.inet_aton(route.gateway))
        if route.source:
            body += attribute(RTA_PREFSRC, socket.inet_aton(route.source))
        if route.mtu:
            body += attribute(RTA_METRICS, attribute(RTAX_MTU, struct.pack("=I", route.mtu)))
        self._request(RTM_NEWROUTE, body, NLM_F_CREATE | NLM_F_REPLACE)

    def add_rule(self, rule: Rule) -> None:
        """Add a rule unless an identical one exists."""
        with contextlib.suppress(FileExistsError):
            maker = attribute(FRA_PROTOCOL, struct.pack("=B", RTPROT_KERNEL))
            self._request(RTM_NEWRULE, _rule_body(rule) + maker, NLM_F_CREATE | NLM_F_EXCL)

    def delete_rule(self, rule: Rule) -> None:
        """Delete a rule if it exists. With ANY_PRIORITY, delete each copy of it."""
        with contextlib.suppress(FileNotFoundError):
            self._request(RTM_DELRULE, _rule_body(rule))
            while rule.priority == ANY_PRIORITY:  # until the kernel finds none
                self._request(RTM_DELRULE, _rule_body(rule))

    def _change_link(self, index: int, change: bytes) -> None:
        self._request(RTM_NEWLINK, struct.pack("=BxHiII", 0, 0, index, 0, 0) + change)

    # the protocol

    def _request(self, kind: int, body: bytes, flags: int = 0) -> None:
        sequence = self._send(kind, body, NLM_F_REQUEST | NLM_F_ACK | flags)
        for message, _unused, answer in self._answers(sequence):
            if message == NLMSG_ERROR:
                raise_if_error(answer)
                return

    def _dump(self, kind: int, body: bytes, suffices: Callable[[bytes], bool] | None = None) -> list[bytes]:
        """Return a listing. One that a change has interrupted is read again, unless one of its items suffices."""
        for _unused in range(DUMP_ATTEMPTS):
            sequence = self._send(kind, body, NLM_F_REQUEST | NLM_F_DUMP)
            found, interrupted = [], False
            for message, flags, answer in self._answers(sequence):
                interrupted = interrupted or bool(flags & NLM_F_DUMP_INTR)
                if message == NLMSG_DONE:
                    raise_if_error(answer)
                    break
                if message == NLMSG_ERROR:
                    raise_if_error(answer)
                else:
                    found.append(answer)
            if not interrupted or (suffices and any(map(suffices, found))):
                return found
        raise OSError(errno.EINTR, f"the kernel's tables changed during each of {DUMP_ATTEMPTS} readings")

    def _send(self, kind: int, body: bytes, flags: int) -> int:
        self._sequence += 1
        self._socket.send(struct.pack("=IHHII", 16 + len(body), kind, flags, self._sequence, 0) + body)
        return self._sequence

    def _answers(self, sequence: int) -> Iterator[tuple[int, int, bytes]]:
        give_up = time.monotonic() + REPLY_TIMEOUT_SECONDS
        while time.monotonic() < give_up:
            data = self._socket.recv(1 << 17)
            offset = 0
            while offset + 16 <= len(data):
                length, kind, flags, number, _unused = struct.unpack_from("=IHHII", data, offset)
                if number == sequence:
                    yield kind, flags, data[offset + 16 : offset + length]
                offset += max(16, (length + 3) & ~3)
        raise TimeoutError(f"the kernel's netlink reply did not finish within {REPLY_TIMEOUT_SECONDS} s")


def has_snat_to(ip: str) -> bool:
    """Return True if an IPv4 rule in nftables, including one from iptables-nft, does SNAT to this address."""
    packed = socket.inet_aton(ip)

    def is_snat(body: bytes) -> bool:
        return _is_snat(attributes(body, 4).get(NFTA_RULE_EXPRESSIONS, b""), packed)

    with Netlink(NETLINK_NETFILTER) as netfilter:
        # A script that adds rules can interrupt every listing.
        return any(map(is_snat, netfilter._dump(NFT_MSG_GETRULE, struct.pack("=BBH", socket.AF_INET, 0, 0), is_snat)))


def snat_address(table: str, chain: str) -> str | None:
    """Return the address to which the last rule of an IPv4 nftables chain does SNAT, or None if it does not."""
    rules = [
        rule.get(NFTA_RULE_EXPRESSIONS, b"")
        for rule in _firewall_rules()
        if (text(rule[NFTA_RULE_TABLE]), text(rule[NFTA_RULE_CHAIN])) == (table, chain)
    ]
    for _unused, element in attribute_list(rules[-1], 0) if rules else ():
        expression = attributes(element, 0)
        if text(expression[NFTA_EXPR_NAME]) == "immediate":
            data = attributes(expression[NFTA_EXPR_DATA], 0)[NFTA_IMMEDIATE_DATA]
            value = attributes(data, 0).get(NFTA_DATA_VALUE, b"")
            if len(value) == 4 and _is_snat(rules[-1], value):
                return socket.inet_ntoa(value)
    return None


def _firewall_rules() -> Iterator[dict[int, bytes]]:
    with Netlink(NETLINK_NETFILTER) as netfilter:
        bodies = netfilter._dump(NFT_MSG_GETRULE, struct.pack("=BBH", socket.AF_INET, 0, 0))
    return (attributes(body, 4) for body in bodies)


def counters(table: str) -> dict[str, int]:
    """Return the packet count of each named counter in an nftables table; empty if the table does not exist."""
    with Netlink(NETLINK_NETFILTER) as netfilter:
        bodies = netfilter._dump(NFT_MSG_GETOBJ, struct.pack("=BBH", socket.AF_INET, 0, 0))
    found = [attributes(body, 4) for body in bodies]
    return {text(each[NFTA_OBJ_NAME]): _packets(each) for each in found if text(each[NFTA_OBJ_TABLE]) == table}


def chain_names(table: str) -> set[str]:
    """Return the chains of an IPv4 nftables table; empty if the table does not exist."""
    with Netlink(NETLINK_NETFILTER) as netfilter:
        bodies = netfilter._dump(NFT_MSG_GETCHAIN, struct.pack("=BBH", socket.AF_INET, 0, 0))
    found = [attributes(body, 4) for body in bodies]
    return {text(each[NFTA_CHAIN_NAME]) for each in found if text(each[NFTA_CHAIN_TABLE]) == table}


def _packets(counter: Mapping[int, bytes]) -> int:
    return int.from_bytes(attributes(counter[NFTA_OBJ_DATA], 0)[NFTA_COUNTER_PACKETS], "big")


def seen_by_filters(link: str, place: int) -> int | None:
    """Return the number of packets that reached a link's INGRESS or EGRESS tc filters, or None without a u32 filter."""
    head = struct.pack("=BxHiIII", 0, 0, socket.if_nametoindex(link), 0, place, 0)
    with Netlink() as kernel:
        for body in kernel._dump(RTM_GETTFILTER, head):
            counts = attributes(attributes(body, 20).get(TCA_OPTIONS, b""), 0).get(TCA_U32_PCNT)
            if counts:  # every packet reaches the first filter
                return int(struct.unpack_from("=Q", counts)[0])
    return None


def ruleset_generation() -> int:
    """Return the nftables generation of this network namespace. Every change increments it, also by iptables-nft."""
    with Netlink(NETLINK_NETFILTER) as netfilter:
        sequence = netfilter._send(NFT_MSG_GETGEN, struct.pack("=BBH", 0, 0, 0), NLM_F_REQUEST)
        for kind, _unused, answer in netfilter._answers(sequence):
            if kind == NLMSG_ERROR:
                raise_if_error(answer)
            return _each(_generation, [answer])[0]
    raise TimeoutError("the kernel did not report the nftables generation")


def _is_snat(expressions: bytes, address: bytes) -> bool:
    """Return True if a rule's expressions do SNAT to the address.

    nft loads the address as an immediate, followed by `nat`. iptables-nft uses an SNAT target that contains the range.
    """
    if address not in expressions:
        return False
    loaded = False
    for _unused, element in attribute_list(expressions, 0):
        values = attributes(element, 0)
        name, data = text(values.get(NFTA_EXPR_NAME, b"")), values.get(NFTA_EXPR_DATA, b"")
        if name == "immediate":
            loaded = loaded or address in data
        elif name == "nat" and loaded:
            return int.from_bytes(attributes(data, 0).get(NFTA_NAT_TYPE, b""), "big") == NFT_NAT_SNAT
        elif name == "target" and b"SNAT\0" in data and address in data:
            return True
    return False


def attributes(data: bytes, offset: int) -> dict[int, bytes]:
    return dict(attribute_list(data, offset))


def attribute_list(data: bytes, offset: int) -> Iterator[tuple[int, bytes]]:
    while offset + 4 <= len(data):
        length, kind = struct.unpack_from("=HH", data, offset)
        if length < 4:
            return
        yield kind & 0x3FFF, data[offset + 4 : offset + length]
        offset += (length + 3) & ~3


def _each(parse: Callable[[bytes], Parsed | None], bodies: Iterable[bytes]) -> list[Parsed]:
    """Parse the messages, skipping those for which `parse` returns None. Raises OSError for a truncated message."""
    try:
        return [found for found in map(parse, bodies) if found is not None]
    except (struct.error, KeyError) as error:
        raise OSError(errno.EBADMSG, f"a netlink message of the kernel cannot be read: {error!r}") from error


def _link(body: bytes) -> Link:
    _unused, index, flags = struct.unpack_from("=B3xiI", body)
    values = attributes(body, 16)
    mac = ":".join(f"{byte:02x}" for byte in values.get(IFLA_ADDRESS, b""))
    mtu, switches = _number(values.get(IFLA_MTU), 1500), _sysctls(values.get(IFLA_AF_SPEC, b""))
    up, carrier, group = bool(flags & IFF_UP), bool(flags & IFF_LOWER_UP), _number(values.get(IFLA_GROUP), 0)
    return Link(index, text(values[IFLA_IFNAME]), mac, up, carrier, mtu, switches, group)


def _sysctls(families: bytes) -> dict[str, int]:
    """Extract the LINK_SYSCTLS values from a link's IFLA_AF_SPEC attribute; empty if it has no IPv4 section."""
    conf = attributes(attributes(families, 0).get(socket.AF_INET, b""), 0).get(IFLA_INET_CONF)
    return (
        {}
        if conf is None
        else {name: _number(conf[4 * place - 4 : 4 * place], 0) for name, place in LINK_SYSCTLS.items()}
    )


def _address(body: bytes) -> Address | None:
    _unused, prefix, _unused, _unused, index = struct.unpack_from("=BBBBI", body)
    local = attributes(body, 8).get(IFA_LOCAL)
    return Address(index, socket.inet_ntoa(local), prefix) if local else None


def _rule(body: bytes) -> Rule | None:
    _unused, dst, src, tos, table, _unused, _unused, action, flags = struct.unpack_from("=BBBBBBBBI", body)
    values = attributes(body, 12)
    if action != FR_ACT_TO_TBL:
        return None
    mark = _number(values.get(FRA_FWMARK), 0) or None
    is_ours = mark is None or _number(values.get(FRA_FWMASK), 0) == MARK_MASK
    plain = dst == 0 and src in (0, 32) and tos == 0 and is_ours and not flags & FIB_RULE_INVERT
    return Rule(
        _number(values.get(FRA_TABLE), table),
        _number(values.get(FRA_PRIORITY), 0),
        socket.inet_ntoa(values[FRA_SRC]) if FRA_SRC in values else None,
        text(values[FRA_IIFNAME]) if FRA_IIFNAME in values else None,
        plain and not any(_selects(kind, value) for kind, value in values.items()),
        mark,
    )


def _generation(body: bytes) -> int:
    return int.from_bytes(attributes(body, 4)[NFTA_GEN_ID], "big")


def attribute(kind: int, value: bytes) -> bytes:
    return struct.pack("=HH", 4 + len(value), kind) + value + b"\0" * (-len(value) % 4)


def _address_body(address: Address) -> bytes:
    head = struct.pack("=BBBBI", socket.AF_INET, address.prefix, 0, RT_SCOPE_UNIVERSE, address.index)
    return head + attribute(IFA_LOCAL, socket.inet_aton(address.ip))


def _rule_body(rule: Rule) -> bytes:
    prefix = 32 if rule.source else 0
    body = struct.pack("=BBBBBBBBI", socket.AF_INET, 0, prefix, 0, 0, 0, 0, FR_ACT_TO_TBL, 0)
    body += attribute(FRA_TABLE, struct.pack("=I", rule.table))
    if rule.priority != ANY_PRIORITY:
        body += attribute(FRA_PRIORITY, struct.pack("=I", rule.priority))
    if rule.source:
        body += attribute(FRA_SRC, socket.inet_aton(rule.source))
    if rule.link:
        body += attribute(FRA_IIFNAME, rule.link.encode() + b"\0")
    if rule.mark is not None:
        body += attribute(FRA_FWMARK, struct.pack("=I", rule.mark))
        body += attribute(FRA_FWMASK, struct.pack("=I", MARK_MASK))
    return body


def _route(body: bytes) -> Route:
    _unused, prefix, _unused, _unused, table, _unused, _unused, kind, _unused = struct.unpack_from("=BBBBBBBBI", body)
    values = attributes(body, 12)
    return Route(
        _number(values.get(RTA_TABLE), table),
        socket.inet_ntoa(values[RTA_DST]) if RTA_DST in values else "0.0.0.0",
        prefix,
        kind,
        _number(values[RTA_OIF], 0) if RTA_OIF in values else None,
        socket.inet_ntoa(values[RTA_GATEWAY]) if RTA_GATEWAY in values else None,
        socket.inet_ntoa(values[RTA_PREFSRC]) if RTA_PREFSRC in values else None,
        _number(values.get(RTA_PRIORITY), 0),
    )


def _number(value: bytes | None, default: int) -> int:
    return default if value is None else int(struct.unpack("=I", value)[0])


def _selects(kind: int, value: bytes) -> bool:
    """Return True if an attribute narrows a rule. The kernel reports "suppress nothing" as -1 in every rule."""
    return kind in FRA_OTHER_SELECTORS and value != b"\xff" * 4


def text(value: bytes) -> str:
    return value.rstrip(b"\0").decode(errors="replace")


def raise_if_error(body: bytes) -> None:
    code = -struct.unpack_from("=i", body)[0] if len(body) >= 4 else 0
    if not 0 <= code <= MAX_ERRNO:  # strerror takes no more than a C int
        raise OSError(errno.EBADMSG, f"the kernel's netlink reply has the invalid error code {code}")
    if code:
        raise OSError(code, os.strerror(code))

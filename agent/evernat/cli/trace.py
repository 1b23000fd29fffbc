# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat trace [URL]`: test whether this node forwards client connections, and find what blocks them.

The test sends a TCP SYN from an unused client address through the NAT, and checks how far it gets. With NAT64, it
does the same from an IPv6 client address.
"""

from __future__ import annotations

import contextlib
import ipaddress
import json
import os
import sys
from concurrent.futures import ThreadPoolExecutor, wait

from _evernat_core import fix_phrases, parsers
from _evernat_core.egress import WEB_PORTS
from evernat.aws import resolver
from evernat.aws.endpoint import FALLBACK_URL, address_of, ec2_endpoint, is_vpc_address
from evernat.cli import usage
from evernat.egress import condition
from evernat.health import egress, fixes, remedies, reports, saved_config
from evernat.kernel import data_path, foreign_rules, ipv6_router, netconfig, syn_probe, translator
from evernat.kernel.syn_probe import ProbeUnavailable
from evernat.state import cutover, findings, managed

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence
    from typing import Any

    from evernat.kernel.netconfig import LinkConfig
    from evernat.resources.settings import Settings

    Server = tuple[str, str, int]  # name, address and port


PASSES, BLOCKED, UNKNOWN = 0, 2, 3  # exit codes, as in `evernat status`
NETFILTER_HOOKS = (foreign_rules.FORWARD, foreign_rules.PREROUTING, foreign_rules.POSTROUTING)
MAX_ADDRESSES = 8  # how many of the target's IP addresses to try
HEAD_START_SECONDS = 0.5  # of the first address over the others
DNS_SECONDS, OPTIONAL_DNS_SECONDS = 20.0, 1.0  # timeout of a lookup, and of one that the test can do without
EXTRA_PROBES = 7  # after one SYN has passed, this many more are sent from other source ports to detect partial loss
LOSS_THRESHOLD = 2  # the test fails if at least this many of the extra SYNs get no reply
TRANSLATOR_SECONDS = 1.0  # time for the NAT64 translator to read a packet

NAMES_UNTESTED = (
    "Only the handshake was tested. The egress filter may refuse the name: see journalctl -t evernat-egress"
)
FIX_ON_NODE = "run evernat-router apply: it also removes what other tools have added to evernat's rules"
FIX_IN_CHAIN = (
    "remove or narrow the rule or policy that drops them, on every node; "
    "it may come from firewalld, ufw, a hardened image or an agent"
)
FIX_IN_ALLOW_LIST = "if it ends an allow list, admit the test client {0} instead"
FIX_IN_AWS = "check the network ACL of this node's subnet, its route to the internet gateway and the Elastic IP"


class Blocker:
    """The reason why clients have no internet access, and its fix."""

    def __init__(self, text: str, remedy: str) -> None:
        self.text = text
        self.remedy = remedy


class NoClients(Exception):
    """The egress IP has no client networks yet, so there is nothing to trace."""


def main(arguments: Sequence[str]) -> int:
    """Trace each service that is active on this node, and print the results."""
    if usage.asks_for_help(arguments):
        return usage.main(arguments)
    as_json = "--json" in arguments
    urls = [each for each in arguments if each != "--json"]
    try:
        url = parsers.http_url(_server(" ".join(urls))) if urls else ""
    except ValueError as error:
        print(f"evernat trace: '{' '.join(urls)}' is {error}", file=sys.stderr)
        return UNKNOWN
    if os.geteuid() != 0:
        print("Only root may simulate client packets. Run: sudo evernat trace", file=sys.stderr)
        return UNKNOWN
    results, reasons, unused = [], [], []
    with ThreadPoolExecutor() as pool:
        # JSON output covers only the probe: its consumers get the other findings from `status`.
        traces = [
            (each, pool.submit(_trace, settings, url, as_json)) for each, settings in saved_config.settings_here()
        ]
    for service, traced in traces:
        try:
            results.append({"service": service.name or None, **traced.result()})
        except NoClients:
            unused.append(f"The egress IP of {service.name} has no clients yet.")
        except (ProbeUnavailable, OSError, ValueError) as error:
            reasons.append(f"could not test whether this node forwards client connections: {error}")
    if as_json:
        print(json.dumps(results))
    elif not (results or reasons or unused):
        print("This node is not active.")
    else:
        for line in (*_format(results), *unused, *_untested(results)):
            print(line)
    for reason in reasons:
        print(reason, file=sys.stderr)
    if not all(each["passes"] and each.get("nat64", each)["passes"] for each in results):
        return BLOCKED
    return UNKNOWN if reasons else PASSES


def _trace(settings: Settings, url: str, is_probe_only: bool) -> dict[str, Any]:
    """Return one service's result, with that of an IPv6 client under `nat64`. Raises the same as `find`.

    NAT64 is tested only if IPv4 works, on which it depends. Without IPv4 clients, both results are the same.
    """
    ipv6_client = _ipv6_client(settings)

    def known() -> Blocker | None:
        return None if is_probe_only else _drift_blocker(settings) or _egress_blocker()

    try:
        blocker = find(settings, url) or known()
    except NoClients:
        if not ipv6_client:
            raise
        blocker = ipv6_blocker = find(settings, url, ipv6_client) or known()
    else:
        if blocker or not ipv6_client:
            return _as_data(blocker)
        ipv6_blocker = find(settings, url, ipv6_client)
    return {**_as_data(blocker), "nat64": {"client": ipv6_client, **_as_data(ipv6_blocker)}}


def _as_data(blocker: Blocker | None) -> dict[str, Any]:
    text, remedy = (blocker.text, blocker.remedy) if blocker else ("", "")
    return {"passes": blocker is None, "text": text, "remedy": remedy}


def _format(results: Sequence[Mapping[str, Any]]) -> Iterator[str]:
    for each in results:
        whose = f"of {each['service']} " if each["service"] else ""
        yield f"A client {whose}reaches the internet." if each["passes"] else f"{each['text']}\n    {each['remedy']}"
        if each["passes"] and (nat64 := each.get("nat64")):
            blocked = f"is blocked: {nat64['text']}\n    {nat64['remedy']}"
            yield f"The IPv6 client {nat64['client']} {'reaches it through NAT64.' if nat64['passes'] else blocked}"


def _untested(results: Sequence[Mapping[str, object]]) -> list[str]:
    return [NAMES_UNTESTED] if any(each["passes"] for each in results) and condition.is_enforcing() else []


def _server(url: str) -> str:
    """Strip the path and query from a URL. HOST and HOST:PORT need no scheme."""
    is_mistyped_option = url.startswith("-")  # without a scheme, it is refused later
    if "://" not in url and not is_mistyped_option:
        url = f"https://{url}"
    return "/".join(url.split("/")[:3]).partition("?")[0]


def find(settings: Settings, url: str = "", ipv6_client: str = "") -> Blocker | None:
    """Simulate a client connection to `url` (default: the EC2 endpoint). Return what blocks it, or None.

    Raises NoClients, ProbeUnavailable, OSError, or ValueError if the server has no address.
    """
    client = ipv6_client or _client(settings)
    name, port = address_of(url or ec2_endpoint(settings.endpoint, settings.region))
    found = _resolve(name, port)
    if not url and is_vpc_address(found[0]):
        name, port = address_of(FALLBACK_URL)
        found = _resolve(name, port)
    servers = [(name, address, port) for address in found[:MAX_ADDRESSES]]
    may_fall_back = not url and name != address_of(FALLBACK_URL)[0]
    stage, (name, address, port) = _probe(settings.mac_address, client, servers, may_fall_back)
    if stage == syn_probe.REJECTED and port not in WEB_PORTS and condition.is_enforcing():
        # The refusal is intended, so the default test, which the watcher runs, must not report it as a problem.
        text = f"the egress filter refuses connections from {client} to {address}, port {port}"
        fix = f"to allow them, add '{address} tcp/{port}' to router_egress, or NAME:{port} for TLS and HTTP"
        return Blocker(text, fix) if url else find(settings, FALLBACK_URL, ipv6_client)
    if stage == syn_probe.PASSED:
        if name == address_of(FALLBACK_URL)[0]:  # API calls cache the EC2 endpoint's address
            resolver.cache_address(name, address)
        return _check_partial_loss(settings, client, (address, port), name)
    lacks_reply = stage in (syn_probe.UNANSWERED, syn_probe.REPLY_DROPPED)
    if ipv6_client and lacks_reply and ipv6_router.is_silent(settings.mac_address):
        text = f"NAT64 replies are lost: the VPC router {ipv6_router.ADDRESS} does not respond on the NAT ENI"
        return Blocker(text, "check that the ENI has an IPv6 address and your firewall allows ICMPv6, or disable NAT64")
    if stage == syn_probe.UNANSWERED:
        if cutover.awaits_address():
            return None
        return _in_aws(f"client connections leave this node, but get no replies (server: {name})")
    if stage == syn_probe.UNTRANSLATED:
        return Blocker("client packets leave this node without source NAT, so replies cannot return", FIX_ON_NODE)
    stage = syn_probe.NOT_FORWARDED if stage == syn_probe.REJECTED else stage
    return _explain_nat64(stage, client) if ipv6_client else _explain(stage, settings.link_config(), client, address)


def _probe(mac: str, client: str, servers: Sequence[Server], may_fall_back: bool) -> tuple[str, Server]:
    """Return the result of a server that responds, or else of the first.

    may_fall_back: also try FALLBACK_URL, so that an outage of the EC2 endpoint is not blamed on this node.
    """
    with ThreadPoolExecutor(2 * MAX_ADDRESSES) as pool:
        first = pool.submit(syn_probe.connect, mac, client, servers[0][1:])
        if wait([first], HEAD_START_SECONDS).done and first.result() != syn_probe.UNANSWERED:
            return first.result(), servers[0]
        others = list(servers[1:])
        if may_fall_back:
            name, port = address_of(FALLBACK_URL)
            with contextlib.suppress(OSError):
                others += [(name, each, port) for each in _resolve(name, port, OPTIONAL_DNS_SECONDS)[:2]]
        stages = pool.map(lambda server: syn_probe.connect(mac, client, server[1:]), others)
        results = [(first.result(), servers[0]), *zip(stages, others)]
    return next((each for each in results if each[0] == syn_probe.PASSED), results[0])


def _check_partial_loss(settings: Settings, client: str, server: tuple[str, int], name: str) -> Blocker | None:
    """Probe from several more source ports, because a network ACL may allow only part of the port range."""
    with ThreadPoolExecutor(EXTRA_PROBES) as pool:
        stages = list(
            pool.map(lambda _unused: syn_probe.connect(settings.mac_address, client, server), range(EXTRA_PROBES))
        )
    lost = sum(stage != syn_probe.PASSED for stage in stages)
    if lost < LOSS_THRESHOLD:
        return None
    return _in_aws(f"{lost} of {EXTRA_PROBES + 1} simulated client connections got no reply ({name})")


def _in_aws(text: str) -> Blocker:
    return Blocker(text, f"{FIX_IN_AWS}; {fixes.CHECK_AWS[managed.read_tool()]}")


def _drift_blocker(settings: Settings) -> Blocker | None:
    """Return a blocker that the watcher's drift check found in AWS. A probe may have passed by chance."""
    found = [stored for stored in findings.read(settings.service_id) if reports.cuts_off(stored)]
    text = "; ".join(map(reports.message, found))
    return Blocker(text, remedies.remedy_in_aws(found, managed.read_tool())) if found else None


def _egress_blocker() -> Blocker | None:
    """Return a blocker if the egress filter's daemon is down. Handshakes pass even then."""
    return (
        Blocker(egress.stalled("", is_active=True).text, fix_phrases.RESTART_EGRESS) if condition.is_stalled() else None
    )


def _explain(stage: str, config: LinkConfig, client: str, server: str) -> Blocker:
    """Find the setting, routing rule or firewall chain on this node that drops the packets."""
    what = "client connections do not leave this node" if stage == syn_probe.NOT_FORWARDED else "clients get no replies"
    view = netconfig.read_view(config)
    link = view.link.name if view.link else ""
    faults = netconfig.faults(view, config)
    if faults:
        return Blocker(f"{what}: {'; '.join(faults)}", FIX_ON_NODE)
    if stage == syn_probe.NOT_FORWARDED and foreign_rules.outgoing_link(server, client, link, config.mark) != link:
        rules = foreign_rules.rules_before(config.priority)
        if not rules:
            return Blocker(f"{what}: this node has no route for them", FIX_ON_NODE)
        named = " or ".join(f"'{rule}'" for rule in rules)
        return Blocker(f"{what}: the routing rule {named} diverts them", "find the tool that adds this rule")
    chains = foreign_rules.blocking_chains(NETFILTER_HOOKS)
    if not chains:
        return Blocker(f"{what}: this node drops them", FIX_ON_NODE)
    return _in_chains(what, chains, client)


def _in_chains(what: str, chains: Sequence[str], client: str) -> Blocker:
    named = " or ".join(f"'{chain}'" for chain in chains)
    return Blocker(f"{what}: the chain {named} drops them", f"{FIX_IN_CHAIN}; {FIX_IN_ALLOW_LIST.format(client)}")


def _explain_nat64(stage: str, client: str) -> Blocker:
    what = "NAT64 connections do not leave this node" if stage == syn_probe.NOT_FORWARDED else "NAT64 replies are lost"
    if problem := translator.probe(TRANSLATOR_SECONDS):
        return Blocker(f"{what}: {problem}", fix_phrases.RESTORE_NAT64)
    if chains := foreign_rules.blocking_chains(NETFILTER_HOOKS, foreign_rules.IPV4_AND_IPV6):
        return _in_chains(what, chains, client)
    remedy = f"run evernat-router apply, and let your own firewall forward IPv6 and IPv4 through {translator.DEVICE}"
    return Blocker(f"{what}: a route or a firewall rule on this node drops them", remedy)


def _ipv6_client(settings: Settings) -> str:
    """Return an address that AWS reserves in the service's IPv6 client networks, or "" if it has none."""
    if translator.is_enabled():
        for line in data_path.DataPath(settings.data_path, settings.service_id).query("ipv6-clients"):
            network, _space, served_by = line.partition(" ")
            if served_by == settings.private_ip:
                cidr = ipaddress.IPv6Network("2001:db8::/32" if network == "::/0" else network)  # ::1 is loopback
                return str(cidr[1 if cidr.num_addresses > 1 else 0])
    return ""


def _client(settings: Settings) -> str:
    """Return an address in the service's client networks that no client uses: AWS reserves the first for its router.

    Raises NoClients, or ProbeUnavailable if the data path command does not list the networks, as in earlier releases.
    """
    results = data_path.DataPath(settings.data_path, settings.service_id).answer("clients")
    if results is None:
        raise ProbeUnavailable(f"{settings.data_path} does not list the client networks")
    if client := syn_probe.client_address(results, settings.private_ip):
        return client
    # The router lists the networks of all services. Only a service of the eip agent can have none.
    if settings.ip_elsewhere != settings.private_ip:
        raise NoClients
    raise ProbeUnavailable(f"{settings.data_path} does not list the client networks")


def _resolve(name: str, port: int, timeout: float = DNS_SECONDS) -> list[str]:
    """Resolve a server name. Fall back to the cached addresses, because the name servers may depend on this NAT."""
    return resolver.resolve_ipv4(name, port, OPTIONAL_DNS_SECONDS if resolver.cached_addresses(name) else timeout)

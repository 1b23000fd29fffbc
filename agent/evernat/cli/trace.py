# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat trace`: does this host forward its clients' connections, and if not, who keeps it from that?"""

from __future__ import annotations

import json
import os
import socket
import sys

from _evernat_core.drift import CUT_OFF, cuts_off
from evernat.aws import resolver
from evernat.aws.endpoint import address_of, ec2_endpoint, is_vpc_address
from evernat.health import fixes, snapshot, troubles
from evernat.kernel import data_path, foreign_rules, netconfig, syn_probe
from evernat.kernel.syn_probe import ProbeUnavailable
from evernat.state import findings, managed
from evernat.util import parsers

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence

    from evernat.kernel.netconfig import LinkConfig
    from evernat.resources.settings import Settings


PASSES, BLOCKED, UNKNOWN = 0, 2, 3  # exit codes, as those of `evernat status`
ON_THE_INTERNET = "https://checkip.amazonaws.com"  # for who has an endpoint of EC2 in the VPC
HOOKS = (foreign_rules.FORWARD, foreign_rules.PREROUTING, foreign_rules.POSTROUTING)
ADDRESSES = 2  # of a server, of which one must answer
MORE, LOSSES = 7, 2  # connections after one that passed, each from a port of its own; so many lost ones are no accident

APPLY = "run evernat-router apply: it also removes what others have added to the pair's own rules"
IN_AWS = "check the network ACL of this host's subnet, its route to the internet gateway and the Elastic IP"


class Blocker:
    """Why the clients have no internet, and what to do about it."""

    def __init__(self, text: str, remedy: str) -> None:
        self.text = text
        self.remedy = remedy


class NoClients(Exception):
    """The egress IP has no client networks yet, so there is nothing to trace."""


def main(arguments: Sequence[str]) -> int:
    """Try it for each service of this host, and print what keeps its clients' connections back."""
    as_json, urls = "--json" in arguments, [each for each in arguments if each != "--json"]
    try:
        url = parsers.http_url(_server(" ".join(urls))) if urls else ""
    except ValueError as error:
        print(f"evernat trace: '{' '.join(urls)}' is {error}", file=sys.stderr)
        return UNKNOWN
    if os.geteuid() != 0:
        print("Only root may send packets as a client does. Run: sudo evernat trace", file=sys.stderr)
        return UNKNOWN
    told, reasons, unused = [], [], []
    for service, settings in snapshot.settings_here():
        try:
            # Programs ask for connections alone: `status` tells them the rest.
            obstacle = find(settings, url) or (None if as_json else _known(settings))
        except NoClients:
            unused.append(f"The egress IP of {service.name} has no clients yet.")
            continue
        except (ProbeUnavailable, OSError, ValueError) as error:
            reasons.append(f"it could not be tried whether clients' connections pass this host: {error}")
            continue
        text, remedy = (obstacle.text, obstacle.remedy) if obstacle else ("", "")
        told.append({"service": service.name or None, "passes": obstacle is None, "text": text, "remedy": remedy})
    if as_json:
        print(json.dumps(told))
    elif not (told or reasons or unused):
        print("This host serves no clients.")
    else:
        for each in told:
            whose = f"of {each['service']} " if each["service"] else ""
            print(
                f"A client {whose}reaches the internet." if each["passes"] else f"{each['text']}\n    {each['remedy']}"
            )
        for line in unused:
            print(line)
    for reason in reasons:
        print(reason, file=sys.stderr)
    if not all(each["passes"] for each in told):
        return BLOCKED
    return UNKNOWN if reasons else PASSES


def _server(url: str) -> str:
    """A URL without what follows the server's name."""
    return "/".join(url.split("/")[:3]).partition("?")[0]


def find(settings: Settings, url: str = "") -> Blocker | None:
    """What keeps back a connection that is begun as by a client. url: a server that answers, by default EC2's.

    Raises NoClients, CannotTry, OSError, and ValueError for a server that has no address.
    """
    client = _client(settings)
    name, port = address_of(url or ec2_endpoint(settings.endpoint, settings.region))
    found = _resolve(name, port)
    if not url and is_vpc_address(found[0]):
        name, port = address_of(ON_THE_INTERNET)
        found = _resolve(name, port)
    stage = address = ""
    for address in found[:ADDRESSES]:
        stage = syn_probe.connect(settings.mac_address, client, (address, port))
        if stage != syn_probe.UNANSWERED:
            break
    if stage == syn_probe.PASSED:
        return _share(settings, client, (address, port), name)
    if stage == syn_probe.UNANSWERED:
        return _in_aws(f"clients' connections leave this host, and no answer comes back (asked: {name})")
    if stage == syn_probe.UNTRANSLATED:
        return Blocker("clients' packets leave this host with their own addresses, which nobody can answer", APPLY)
    return _explain(stage, settings.link_config(), client, address)


def _share(settings: Settings, client: str, server: tuple[str, int], name: str) -> Blocker | None:
    """One connection may pass where others do not: a network ACL may let in a part of the ports."""
    from concurrent.futures import ThreadPoolExecutor

    with ThreadPoolExecutor(MORE) as pool:
        stages = list(pool.map(lambda _unused: syn_probe.connect(settings.mac_address, client, server), range(MORE)))
    lost = sum(stage != syn_probe.PASSED for stage in stages)
    if lost < LOSSES:
        return None
    return _in_aws(f"{lost} of {MORE + 1} connections that were begun as by a client got no answer ({name})")


def _in_aws(text: str) -> Blocker:
    return Blocker(text, f"{IN_AWS}; {fixes.CHECK_AWS[managed.read_tool()]}")


def _known(settings: Settings) -> Blocker | None:
    """What the watcher has seen in AWS: a connection that passed may only have been lucky."""
    found = [troubles.strip_kind(CUT_OFF, text) for text in findings.read(settings.service_id) if cuts_off(text)]
    return Blocker("; ".join(found), troubles.remedy_in_aws(found, managed.read_tool())) if found else None


def _explain(stage: str, config: LinkConfig, client: str, server: str) -> Blocker:
    """Who on this host drops the packets."""
    what = "clients' connections do not leave this host" if stage == syn_probe.STAYED else "clients get no answers"
    view = netconfig.read_view(config)
    link = view.link.name if view.link else ""
    faults = netconfig.faults(view, config)
    if faults:
        return Blocker(f"{what}: {'; '.join(faults)}", APPLY)
    if stage == syn_probe.STAYED and foreign_rules.outgoing_link(server, client, link, config.mark) != link:
        rules = foreign_rules.rules_before(config.priority)
        if not rules:
            return Blocker(f"{what}: this host has no route for them", APPLY)
        named = " or ".join(f"'{rule}'" for rule in rules)
        return Blocker(f"{what}: the routing rule {named} leads them elsewhere", "find the tool that adds this rule")
    chains = foreign_rules.blocking_chains(HOOKS)
    if not chains:
        return Blocker(f"{what}: this host drops them", APPLY)
    named = " or ".join(f"'{chain}'" for chain in chains)
    remedy = "let it accept what this host forwards, or remove it: firewalld, ufw, a hardened image or an agent made it"
    return Blocker(f"{what}: the chain {named} drops them", remedy)


def _client(settings: Settings) -> str:
    """An address of the service's clients that none of them has: of a subnet, AWS keeps the first one for its router.

    Raises NoClients, or CannotTry where the data path's command does not tell the networks, as an earlier release's.
    """
    told = data_path.DataPath(settings.data_path, settings.service_id).answer("clients")
    if told is None:
        raise ProbeUnavailable(f"{settings.data_path} does not tell the clients' networks")
    for network, served_by in (line.split() for line in told if len(line.split()) == 2):
        if served_by == settings.private_ip:
            address, _unused, prefix = network.partition("/")
            return address if prefix in ("", "31", "32") else netconfig.first_address((address, int(prefix)))
    # The router lists the networks of all services. Only the agent eip has a service that may lack them.
    if settings.ip_elsewhere != settings.private_ip:
        raise NoClients
    raise ProbeUnavailable(f"{settings.data_path} does not tell the clients' networks")


def _resolve(name: str, port: int) -> list[str]:
    """The server's addresses; the last good one while nobody can tell them, as name servers may be behind the pair."""
    try:
        return [str(answer[4][0]) for answer in socket.getaddrinfo(name, port, socket.AF_INET, socket.SOCK_STREAM)]
    except OSError:
        known = resolver.cached_address(name)
        if not known:
            raise
        return [known]

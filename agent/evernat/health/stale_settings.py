# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report settings that have fallen behind: a node's behind its peer's, or the client list behind the VPC. No I/O."""

from __future__ import annotations

from evernat.health import fixes
from evernat.health.catalog import INFO, Trouble
from evernat.state.findings import NO_NAT, OUTDATED
from evernat.state.managed import CONFIGURE, SITE, TERRAFORM
from evernat.state.subnets import ACCEPTED_FILE, NOT_APPLIED, NOT_LISTED, UNKNOWN_TABLE

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

    from evernat.health.snapshot import Snapshot

MAX_NAMED_SUBNETS = 5
# What to change before the tool runs again, by cause and tool.
EDITS = {
    NOT_LISTED: {
        SITE: "add the CIDR to provision_client_cidrs or the instance's client_cidrs",
        CONFIGURE: "add the CIDR to router_client_cidrs or the node's client_cidrs",
        TERRAFORM: "wait two minutes for the instances to add it; if client_cidrs restricts them, add the CIDR there",
    },
    UNKNOWN_TABLE: {
        SITE: "make sure that pair.yml lists the route table, and that any client list has the CIDR",
        CONFIGURE: "make sure that the inventory lists the route table and the CIDR",
        TERRAFORM: "make sure that route_tables has the table, and that any client_cidrs have the CIDR",
    },
}
# For an IPv6 subnet that is NOT_LISTED. Only `configure` has lists of IPv6 clients; the other tools derive them.
IPV6_EDITS = {
    SITE: "make sure that any client list has the subnet's IPv4 CIDR",
    CONFIGURE: "add the CIDR to router_client_ipv6_cidrs or the node's client_ipv6_cidrs",
    TERRAFORM: "wait two minutes for the instances to add it; any client_cidrs must have the subnet's IPv4 CIDR",
}


def find(snapshot: Snapshot) -> Iterator[Trouble]:
    yield from _outdated_nodes(snapshot)
    if snapshot.here and snapshot.unserved_subnets:
        yield _no_nat(snapshot)


def _outdated_nodes(snapshot: Snapshot) -> Iterator[Trouble]:
    for host in snapshot.cluster.hosts.values() if snapshot.cluster else ():
        if host.online and host.name in snapshot.outdated_nodes:
            message = f"{host.name} has outdated NAT settings, from an old image or an incomplete playbook run"
            harm = "some clients may have no NAT while it is active"
            yield Trouble(OUTDATED, host.name, message, fixes.RECONFIGURE[snapshot.tool], harm)


def _no_nat(snapshot: Snapshot) -> Trouble:
    """Describe the subnets that warrant an alert or, if there are none, those that may be excluded on purpose."""
    alerting = [each for each in snapshot.unserved_subnets if each.alerts]
    subnets = alerting or snapshot.unserved_subnets
    names = ", ".join(f"{each.subnet_id} ({each.cidr}, {each.table_id})" for each in subnets[:MAX_NAMED_SUBNETS])
    more = f" and {len(subnets) - MAX_NAMED_SUBNETS} more" if len(subnets) > MAX_NAMED_SUBNETS else ""
    causes = {each.cause for each in subnets}
    ipv6 = [each for each in subnets if each.cause == NOT_LISTED and ":" in each.cidr]
    other_causes = {each.cause for each in subnets if each not in ipv6}
    steps = [edit[snapshot.tool] for cause, edit in EDITS.items() if cause in other_causes]
    steps += [IPV6_EDITS[snapshot.tool]] if ipv6 else []
    remedy = ", then ".join([*steps, fixes.RECONFIGURE[snapshot.tool]])
    if NOT_APPLIED not in causes:
        accept = f"; if it is, run touch {ACCEPTED_FILE} on each node" if alerting else ""
        remedy = f"unless that is intended, {remedy}{accept}"
    message = f"no NAT for {names}{more}: routed to the cluster, but not in its client list"
    trouble = Trouble(NO_NAT, snapshot.name, message, remedy)
    if not alerting:
        trouble.level, trouble.passes = INFO, False
    return trouble

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate what an operator's Pacemaker bans mean for a rollout. No I/O.

A rollout keeps a ban (roles/cluster/templates/bans.xpath.j2). The banned instance cannot take over, so no change can be
proven on it. Changes therefore wait until the ban is cleared, and a waiting `terraform apply` fails.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import NamedTuple
from xml.etree import ElementTree

from evernat.pacemaker.cluster import BAN_ID_PREFIX, is_own_constraint
from evernat.pacemaker.names import FLOATING_ENI, Service
from rollout.decisions import ClusterView, Decision, Step
from rollout.model import APPLIED, TERMINATING, Layout

MINUS_INFINITY = "-1000000"
# The steps that begin a change. Joining, and following a change in the VPC, need no operator and are never held.
HELD_STEPS = (Step.APPLY_IN_TURN, Step.FAIL_BACK, Step.CHECK)


class Ban(NamedTuple):
    """A constraint that excludes a node from a resource."""

    id: str
    resource: str
    host: str

    def explain(self) -> str:
        fact = f"{self.host} is banned from the Pacemaker resource {self.resource}, so it could not take over"
        if self.id.startswith(BAN_ID_PREFIX):
            command = f"crm_resource --resource {self.resource} --clear --node {self.host}"
        else:  # Pacemaker may report the ID of the constraint's rule
            command = f"cibadmin --delete --xpath \"//rsc_location[@id='{self.id}' or rule/@id='{self.id}']\""
        return f"{fact}. Run `sudo {command}` on an instance, and apply again."


def parse(monitor: str) -> list[Ban]:
    """Return the operator's bans in the XML of `crm_mon`, which omits expired ones. A stopped Pacemaker has none."""
    try:
        elements = ElementTree.fromstring(monitor).iterfind(f"./bans/ban[@weight='{MINUS_INFINITY}']")
    except ElementTree.ParseError:
        return []
    found = [Ban(each.attrib["id"], each.attrib["resource"], each.attrib["node"]) for each in elements]
    return [ban for ban in found if not is_own_constraint(ban.id, ban.resource.removesuffix("-clone"))]


def blocking(bans: Iterable[Ban], view: ClusterView) -> list[Ban]:
    """Return the bans that keep the cluster from reaching its target. A cluster that hands over needs no failover."""
    if view.target.config.hand_over:
        return []
    return [
        ban
        for ban in bans
        if ban.resource in _needed_resources(view.target.layout, ban.host) and not _is_being_replaced(view, ban.host)
    ]


def hold(decision: Decision, bans: list[Ban]) -> Decision:
    """Return the decision, or a wait if it begins a change that one of these bans blocks."""
    if bans and decision.step in HELD_STEPS:
        return Decision(Step.WAIT, f"waiting, because {bans[0].explain().removesuffix('.')}")
    return decision


def _needed_resources(nodes: Layout, host: str) -> set[str]:
    """Return the resources that a node must be able to run. It takes its own egress IP back before that is removed."""
    node = next((each for each in nodes if each["name"] == host), None)
    if node is None:
        return set()
    services = [Service(home) for home in {host, *node["addresses"]}] if node["addresses"] else [FLOATING_ENI]
    return {name for service in services for name in (service.resource, f"{service.watcher}-clone")}


def _is_being_replaced(view: ClusterView, host: str) -> bool:
    """Return whether a new instance is about to take the node's place, which ends its bans."""
    report = view.reports.get(host)
    if report is None or report.lifecycle == TERMINATING or not report.layout:
        return True
    needs_change = report.progress(view.target) < APPLIED and report.digest != view.target.digest
    return not needs_change and view.next_to_replace() == host

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry out a switchover of `evernat move`.

The request is the node attribute `wanted` on the target node. A Pacemaker rule then lets that node take over from the
active node (the "holder").
"""

from __future__ import annotations

import subprocess
import time
from typing import TYPE_CHECKING

from _evernat_core.parsers import number
from evernat.cli.move_downtime import DowntimeMeter
from evernat.cli.move_plan import Move
from evernat.pacemaker import cluster, commands
from evernat.pacemaker.names import BARRED, OUTAGE, REFUSAL, REMARK, WANTED
from evernat.replication import conntrackd
from evernat.resources.eip import cleanup
from evernat.state import moves
from evernat.util.deadline import Deadline
from evernat.util.log import one_line

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from evernat.pacemaker.cluster import Cluster
    from evernat.pacemaker.names import Service

IDLE_TIMEOUT = 30  # seconds for Pacemaker to finish pending actions
ROLLBACK_TIMEOUT = 10  # seconds for Pacemaker to undo a failed switchover
POLL_INTERVAL = 0.3  # seconds between queries to Pacemaker
EMPTY_CIB_XML = "<cib/>"  # placeholder: only crm_mon is polled during a switchover
# Withdraws the request however this process ends: the shell runs its arguments once its standard input closes.
RUN_ON_EXIT = 'cat >/dev/null; for try in 1 2 3 4 5; do "$0" "$@" && exit; sleep 1; done; exit 1'


def wait_until_idle() -> bool:
    """Wait for Pacemaker to become idle, and return whether it did.

    Check first, because `crm_resource --wait` takes at least two seconds.
    """
    return commands.is_idle() or _wait_for_pacemaker()


def _wait_for_pacemaker() -> bool:
    child = commands.begin(["crm_resource", "--wait", "--timeout", f"{IDLE_TIMEOUT}s"])
    return commands.end(child, Deadline(IDLE_TIMEOUT + 5.0))[0] in (0, commands.NOT_RUN)


def send_connections(planned: Sequence[Move]) -> None:
    """Resynchronize conntrack entries to the new node, in case a replication message was lost."""
    for move in planned:
        if move.seen.settings and move.seen.settings.replication:
            request = "-B" if move.old == move.seen.name else "-n"
            conntrackd.run_in_background([request], move.seen.settings.link)


class Request:
    """A switchover request: the attribute `wanted` on the new node. `end()` or a reboot removes it."""

    def __init__(self, service: Service, name: str) -> None:
        request = ["attrd_updater", "--name", f"{WANTED}{service.suffix}", "--node", name]
        self._child = subprocess.Popen(
            ["sh", "-c", RUN_ON_EXIT, *request, "--delete"],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
        code, output = commands.end(commands.begin([*request, "--update", "1"]), Deadline(commands.ATTRD_SECONDS))
        self.problem = f"Pacemaker did not accept the request: {one_line(output)}" if code else ""

    def end(self) -> None:
        self._child.communicate()


def switch_over(move: Move, deadline: Deadline) -> None:
    """Request a switchover and wait until the new node is active or, if it fails or is lost, until any node is."""
    service, new, began = move.seen.service, move.new, time.time()
    assert move.seen.cluster
    known = set(move.seen.cluster.hosts[new].failed_starts)

    def is_over(pair: Cluster) -> bool:
        there = pair.hosts[new]
        move.is_lost = not (there.online or there.joins)
        lost = f"{new} was lost" if move.is_lost else ""
        move.failed = next(
            (why for which, why in there.failed_starts.items() if which not in known), request.problem or lost
        )
        # While the watcher still bars the new node, only the request keeps the service there.
        is_there = pair.holder == new and not pair.is_shared and there.attributes.get(BARRED) != "1"
        return bool(move.failed) or is_there

    if service.overlaps:
        _forget_last_switchover(move, deadline)
    clients = DowntimeMeter(move.seen.settings) if move.seen.settings else None
    if clients:
        clients.start()
    try:
        request = Request(service, new)
        try:
            pair = _wait(service, is_over, deadline)
        finally:
            request.end()
        if move.failed and service.overlaps:
            move.failed = _attribute(move, REFUSAL) or move.failed
            # Clear the failure once Pacemaker has stopped the new node.
            _wait(service, lambda seen: not seen.is_shared, Deadline(ROLLBACK_TIMEOUT))
            commands.end(commands.begin(["crm_resource", "--refresh", "--resource", service.resource]), Deadline(30.0))
            pair, deadline = None, Deadline(max(deadline.left(), ROLLBACK_TIMEOUT))
        if pair is None or pair.holder != new:
            pair = _wait(service, lambda seen: bool(seen.holder) and not seen.is_shared, deadline)
        move.holder = pair.holder if pair else ""
        if pair is not None and pair.is_shared:  # Pacemaker lists the new node before the Elastic IP has moved
            move.holder = move.old
            move.failed = move.failed or "the switchover was still in progress at the timeout, and may yet succeed"
    finally:
        if clients:
            clients.is_over = True
            clients.join()
        move.without_nat = clients.without_nat if clients else None
    if service.overlaps:
        _read_report(move)
    last = [each for each in moves.read() if each.get("at", 0) >= began]
    move.phases = last[-1].get("phases", {}) if last else {}


def _forget_last_switchover(move: Move, deadline: Deadline) -> None:
    for name in (REFUSAL, REMARK, OUTAGE):
        _attribute(move, name, "--delete")
    if cleanup.forget_source(move.seen.service.resource, move.new, deadline) == 0:
        _wait_for_pacemaker()  # it may not have begun its probe yet


def _read_report(move: Move) -> None:
    """Add what the new node has found out about the traffic and the routes."""
    if move.holder != move.new:
        if outage := number(_attribute(move, OUTAGE)):
            move.without_nat = (move.without_nat or 0.0) + outage
    elif not move.failed:
        move.failed, move.remark = _attribute(move, REFUSAL), _attribute(move, REMARK)
        move.is_incomplete = bool(move.failed)


def _attribute(move: Move, name: str, option: str = "--query") -> str:
    """Query or delete an attribute in which the new node reports on the switchover. Return its value, or ""."""
    command = ["attrd_updater", "--name", f"{name}{move.seen.service.suffix}", "--node", move.new, "--private", option]
    output = commands.end(commands.begin(command), Deadline(commands.ATTRD_SECONDS))[1]
    return commands.attribute_values(output).get(move.new, "")


def _wait(service: Service, is_over: Callable[[Cluster], bool], deadline: Deadline) -> Cluster | None:
    """Poll crm_mon, at least once, until `is_over` or the deadline. Return the last state that was read.

    Pacemaker may not respond for a while, for example during an election.
    """
    pair = None
    while True:
        code, monitor = commands.end(commands.begin(commands.CRM_MON_COMMAND), Deadline(commands.ATTRD_SECONDS))
        if code == 0:
            pair = cluster.parse(monitor, EMPTY_CIB_XML, service)
            if is_over(pair):
                return pair
        if deadline.left() <= 0:
            return pair
        time.sleep(POLL_INTERVAL)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat move`: switch client traffic over to another node. The command can be run on any node.

It moves the floating ENI that the nodes share or, with Elastic IP failover, one or more "services". A service is an
Elastic IP for egress, with the routes of its clients.

The command sets the node attribute `wanted` on the target node. A Pacemaker rule then lets that node take over from the
active node (the "holder").
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import threading
import time
from typing import TYPE_CHECKING

from _evernat_core import problems
from _evernat_core.parsers import number
from evernat.cli import option_parser, status, usage
from evernat.health import fixes, snapshot, troubles
from evernat.kernel import netconfig
from evernat.pacemaker import cluster, commands
from evernat.pacemaker.names import BARRED, OUTAGE, REFUSAL, REMARK, WANTED
from evernat.replication import conntrackd
from evernat.resources.eip import cleanup
from evernat.state import moves
from evernat.util.deadline import Deadline
from evernat.util.log import one_line
from evernat.watcher.probes import Probes, pause

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence
    from typing import Any

    from evernat.health.snapshot import Snapshot
    from evernat.pacemaker.cluster import Cluster
    from evernat.pacemaker.names import Service
    from evernat.resources.settings import Settings


USAGE = """usage: evernat move [HOST | --from HOST] [--service NAME] [--check] [--json] [--timeout SECONDS]
  evernat move                 fail back to the preferred nodes; with a floating ENI, switch over to the standby
  evernat move nat-b           switch everything over to nat-b
  evernat move --from nat-a    drain nat-a
  --service NAME               move only the egress IP whose preferred node is NAME
  --check                      dry run: show what would move
Exit code: 0 done or nothing to do, 1 refused or failed, 2 failed and no NAT, 3 wrong arguments. Requires root.
"""
DONE, NOT_MOVED, NO_ACTIVE_NODE, USAGE_ERROR = 0, 1, 2, 3  # exit codes
DEFAULT_TIMEOUT = 240  # seconds: the resource's start action may take 180, and the preceding stop 60
IDLE_TIMEOUT = 30  # seconds for Pacemaker to finish pending actions
ROLLBACK_TIMEOUT = 10  # seconds for Pacemaker to undo a failed switchover
POLL_INTERVAL = 0.3  # seconds between queries to Pacemaker
PROBE_SECONDS = 0.1  # between the pings that measure downtime
SILENT_PROBES = 3  # consecutive lost probes that count as downtime rather than packet loss
EMPTY_CIB_XML = "<cib/>"  # placeholder: only crm_mon is polled during a switchover
# Withdraws the request however this process ends: the shell runs its arguments once its standard input closes.
RUN_ON_EXIT = 'cat >/dev/null; for try in 1 2 3 4 5; do "$0" "$@" && exit; sleep 1; done; exit 1'


class Refused(Exception):
    """The switchover was refused before anything changed."""


class Options:
    """The parsed command-line options."""

    def __init__(self) -> None:
        self.to = self.old = self.service = ""
        self.checks = self.as_json = False
        self.seconds = DEFAULT_TIMEOUT


class Move:
    """One service's switchover from node `old` to node `new`, and its result.

    holder: the currently active node.
    failed: why the switchover failed.
    is_incomplete: the new node is active although the traffic or a route did not arrive, because the rollback failed.
    remark: what the switchover left unchanged or could not verify.
    is_lost: the new node has left the cluster.
    without_nat: downtime in seconds; None if this node is neither of the two and cannot measure it.
    """

    def __init__(self, seen: Snapshot, old: str, new: str) -> None:
        self.seen = seen
        self.old = self.holder = old
        self.new = new
        self.failed = self.remark = ""
        self.is_lost = self.is_incomplete = False
        self.without_nat: float | None = 0.0
        self.phases: dict[str, float] = {}

    def as_data(self) -> dict[str, Any]:
        return {
            "service": self.seen.service.name or None,
            "from": self.old,
            "to": self.new,
            "holder": self.holder,
            "failed": self.failed,
            "remark": self.remark,
            "without_nat": self.without_nat and round(self.without_nat, 1),
            "phases": self.phases,
        }


def main(arguments: Sequence[str]) -> int:
    options = _options(arguments)
    if options is None:
        return usage.help_or_problem(arguments, USAGE)
    if os.geteuid() != 0:
        sys.stderr.write("Only root may start a switchover. Run: sudo evernat move\n")
        return USAGE_ERROR
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    planned: list[Move] = []
    refused = suggested = ""
    try:
        snapshots = _read_when_idle()
        planned = _choose(snapshots, options)
        suggested = "" if planned else suggest_drain(snapshots, options)
        if not options.checks:
            _send_connections(planned)
            for move in planned:
                _switch_over(move, Deadline(options.seconds))
    except Refused as error:
        refused = f"Nothing was changed: {error}"
    except KeyboardInterrupt:
        refused = "Interrupted: the switchover request was withdrawn. evernat status shows the active node."
    text = [refused] if refused else report_lines(planned, options, suggested)
    code = NOT_MOVED if refused else exit_code(planned, options.checks)
    if options.as_json:
        report = {"moves": [move.as_data() for move in planned], "refused": refused, "text": as_paragraph(text)}
        print(json.dumps({**report, "suggested_from": suggested}))
    else:
        print("\n".join(text), file=sys.stderr if code else sys.stdout)
    return code


def exit_code(planned: Sequence[Move], checks: bool) -> int:
    if not all(move.holder for move in planned):
        return NO_ACTIVE_NODE
    return DONE if checks or all(move.holder == move.new and not move.is_incomplete for move in planned) else NOT_MOVED


def _options(arguments: Sequence[str]) -> Options | None:
    """Parse the arguments. Return None if they are invalid."""
    options = Options()
    names = {"--check": "checks", "--json": "as_json", "--from": "old", "--service": "service", "--timeout": "seconds"}
    if not option_parser.parse_into(options, arguments, names, positional="to"):
        return None
    return options if options.seconds > 0 and not (options.to and options.old) else None


def _read_when_idle() -> Sequence[Snapshot]:
    """Return the state of each service once Pacemaker is idle. Raises Refused."""
    if not _wait_until_idle():
        raise Refused(f"Pacemaker was still busy after {IDLE_TIMEOUT} s: crm_mon -1rf shows its pending actions.")
    return snapshot.take(is_root=True)


def _choose(snapshots: Sequence[Snapshot], options: Options) -> list[Move]:
    """Plan the switchovers and check their preconditions. Raises Refused."""
    planned = plan(snapshots, options)
    found = dict.fromkeys(text for move in planned for text in find_blockers(move, is_drain=bool(options.old)))
    if found:
        raise Refused(" ".join(f"{text}." for text in found))
    return planned


def plan(snapshots: Sequence[Snapshot], options: Options) -> list[Move]:
    """Return the switchovers that the options ask for, without I/O. Raises Refused if they cannot be planned."""
    first = snapshots[0].cluster
    if first is None:
        raise Refused(f"Pacemaker does not respond on this node: {snapshots[0].no_cluster}. Try another node.")
    hosts = list(snapshot.hosts_of(snapshots))
    for name in filter(None, (options.to, options.old)):
        if name not in hosts:
            raise Refused(f"{name} is not one of the nodes {' and '.join(hosts)}.")
    if options.service not in ("", *(seen.service.name for seen in snapshots)):
        served = " and ".join(seen.service.whom for seen in snapshots)
        raise Refused(f"there is no service {options.service}: this cluster handles {served}.")
    planned = []
    for seen in snapshots:
        holder, home = (seen.cluster.holder, seen.cluster.home) if seen.cluster else ("", "")
        name = seen.service.name
        own = list(seen.cluster.hosts) if seen.cluster else []  # two per service, even in larger clusters
        if not holder:
            worst = next((f"{each.text}. Fix: {each.remedy}" for each in troubles.find(seen)), "")
            raise Refused(f"{worst or f'no node is active for {seen.service.whom}'}.")
        other = next((name for name in own if name != holder), "")
        goes_home = home in own and not (options.old or options.service)
        to = options.to or (home if goes_home else other)
        if options.service and options.service == name and to not in own:
            raise Refused(
                f"{to} is not the standby for {name}: only {' and '.join(own)} can be active for {seen.service.whom}."
            )
        if to in own and to != holder and options.old in ("", holder) and options.service in ("", name):
            planned.append(Move(seen, holder, to))
    return planned


def find_blockers(move: Move, is_drain: bool = False) -> list[str]:
    """Return the problems that would block or revert a switchover, each with its fix. No I/O."""
    seen, new = move.seen, move.new
    takes_over = troubles.would_take_over(seen, new)
    operations = [problems.DRAIN if is_drain else problems.MOVE]
    if not seen.service.overlaps:
        operations.append(problems.ENI_MOVE)
    if not takes_over:  # any problem of an unhealthy node may be the reason
        operations += problems.NEED_HEALTH
    found = []
    for trouble in troubles.find(seen):
        would_revert = trouble.kind == "by-hand" and trouble.host == move.old  # a constraint that prefers that node
        if (trouble.concerns(new) or would_revert) and any(map(trouble.blocks, operations)):
            found.append(f"{trouble.text}. Fix: {trouble.remedy}")
    if seen.cluster and not seen.cluster.accepts_move_requests:
        found.append(f"Pacemaker's rules are from an earlier release. Fix: {fixes.RECONFIGURE[seen.tool]}")
    if found or takes_over:
        return found
    return [f"{new} could not take over {seen.service.whom}: see evernat status there"]


def suggest_drain(snapshots: Sequence[Snapshot], options: Options) -> str:
    """Return an active node to name in --from, preferably this one, or "" if the user has named a node. No I/O."""
    if options.to or options.old or options.service:
        return ""
    active = [seen.cluster.holder for seen in snapshots if seen.cluster]
    return snapshots[0].name if snapshots[0].name in active else active[0]


def report_lines(planned: Sequence[Move], options: Options, suggested: str = "") -> list[str]:
    """Return the output lines: the results, or the plan for --check. No I/O."""
    if suggested:
        return [
            "Nothing was moved: each egress IP is on its preferred node.",
            f"To move the traffic off {suggested}, run: sudo evernat move --from {suggested}",
        ]
    if not planned:
        return ["There is nothing to move."]
    lines = [_describe_plan(move) if options.checks else _describe_result(move) for move in planned]
    return [*lines, *_describe_failback(planned, options.checks)]


def as_paragraph(lines: Sequence[str]) -> str:
    """Join output lines. A period separates a command that ends a line from the next sentence."""
    sentences = [line if line.endswith(".") else f"{line}." for line in lines[:-1]]
    return " ".join([*sentences, *lines[-1:]])


def _describe_failback(planned: Sequence[Move], is_dry_run: bool) -> Iterator[str]:
    """Say when the traffic returns to the preferred nodes that it has left, and how to prevent that."""
    for move in planned:
        state = move.seen.cluster
        has_moved = is_dry_run or move.holder == move.new
        if not has_moved or not state or state.home != move.old:
            continue
        if not state.home_after:
            yield f"Automatic failback is off. To return the traffic to {move.old}, run: sudo evernat move"
            continue
        minutes, seconds = divmod(state.home_after, 60)
        delay = f"{minutes} minutes" if minutes > 1 and not seconds else f"{state.home_after} s"
        standby = f"sudo crm_standby --node {move.old}"
        yield f"The traffic fails back once {move.old} has been ready for {delay}."
        yield f"To prevent that, run: {standby} --update on"
        yield f"In standby mode, {move.old} takes no traffic, even in a failure, until you run: {standby} --delete"


def _describe_plan(move: Move) -> str:
    return f"T{move.seen.service.what[1:]} would move from {move.old} to {move.new}."


def _describe_result(move: Move) -> str:
    service, steps = move.seen.service, status.phases(move.phases)
    gap = f"Downtime was {move.without_nat or 0:.1f} s{f' ({steps})' if steps else ''}."
    if not move.without_nat:
        # AWS may drop packets while an Elastic IP moves, which the nodes cannot measure.
        no_gap = "A node was active throughout." if service.overlaps else "There was no downtime."
        gap = "" if move.without_nat is None else no_gap
    if move.holder == move.new:
        moved = f"T{service.what[1:]} moved from {move.old} to {move.new}"
        if move.is_incomplete:
            return f"{moved}, but {move.failed}. The rollback failed. Keep {move.old} running, and run evernat status."
        return f"{moved}{f', but {move.remark}' if move.remark else ''}. {gap}".rstrip()
    whom = service.whom
    now = f"{move.holder or 'No node'} is now active for {whom}. {gap}"
    if move.is_lost:
        return f"{move.new} was lost, and did not take over {whom}. {now} Run evernat status for the fix."
    return (
        f"{move.new} did not take over {whom}: {move.failed or 'it did not become active in time'}. {now}"
        f" journalctl -t '{service.agent}({service.resource})' on {move.new} and crm_mon -1rf show details."
    )


def _wait_until_idle() -> bool:
    """Wait for Pacemaker to become idle, and return whether it did.

    Check first, because `crm_resource --wait` takes at least two seconds.
    """
    return commands.is_idle() or _wait_for_pacemaker()


def _wait_for_pacemaker() -> bool:
    child = commands.begin(["crm_resource", "--wait", "--timeout", f"{IDLE_TIMEOUT}s"])
    return commands.end(child, Deadline(IDLE_TIMEOUT + 5.0))[0] in (0, commands.NOT_RUN)


def _send_connections(planned: Sequence[Move]) -> None:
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


class DowntimeMeter(threading.Thread):
    """A thread that checks every 100 ms whether either node is active. `without_nat` is the downtime in seconds."""

    def __init__(self, settings: Settings) -> None:
        super().__init__(daemon=True)
        self._config = settings.link_config()
        self._probes = Probes(settings)
        self.without_nat = 0.0
        self.is_over = False

    def run(self) -> None:
        served_at, lost = time.monotonic(), 0
        while not self.is_over:
            until = time.monotonic() + PROBE_SECONDS
            if self._is_here() or self._probes.ask(until)[0]:
                now = time.monotonic()
                self.without_nat += now - served_at if lost >= SILENT_PROBES else 0.0
                served_at, lost = now, 0
            else:
                lost += 1
            pause(until)
        self.without_nat += time.monotonic() - served_at if lost >= SILENT_PROBES else 0.0

    def _is_here(self) -> bool:
        try:
            return not netconfig.is_stopped(netconfig.read_view(self._config), self._config)
        except netconfig.HostError:
            return False


def _switch_over(move: Move, deadline: Deadline) -> None:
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

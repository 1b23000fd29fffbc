# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat move`: a planned move of the interface, or of services. It works on either host.

The new host gets the node attribute `wanted`, by which a rule of the cluster lets it take over from a host that serves.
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

from evernat.cli import status, usage
from evernat.health import catalog, fixes, snapshot, troubles
from evernat.kernel import netconfig
from evernat.pacemaker import cluster, commands
from evernat.pacemaker.names import BARRED, WANTED
from evernat.replication import conntrackd
from evernat.state import moves
from evernat.util.deadline import Deadline
from evernat.util.log import one_line
from evernat.util.parsers import number, words
from evernat.watcher.probes import Probes, pause

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from typing import Any

    from evernat.health.snapshot import Snapshot
    from evernat.pacemaker.cluster import Cluster
    from evernat.pacemaker.names import Service
    from evernat.resources.settings import Settings


USAGE = """usage: evernat move [HOST | --from HOST] [--service NAME] [--check] [--json] [--timeout SECONDS]
  evernat move                 the interface to the other host; with a host per zone, each service to its home
  evernat move nat-b           all to nat-b
  evernat move --from nat-a    all that nat-a serves to the other host
  --service NAME               one service alone, by the name of its home
  --check                      say what would move, and move nothing
Exit code: 0 done or nothing to do, 1 not moved, 2 not moved and not served, 3 wrong arguments. It needs root.
"""
DONE, NOT_MOVED, NOT_SERVED, WRONG = 0, 1, 2, 3
SECONDS = 240  # a start may take 180, and the stop before it 60
REST_SECONDS = 30  # for what Pacemaker is at
POLL_INTERVAL = 0.3
PROBE_SECONDS = 0.1
SILENT_PROBES = 3  # in a row that are an outage, and no lost packets
NO_CIB = "<cib/>"  # only crm_mon is asked while something moves
# Whatever ends this program ends its request: the shell reads until then.
UNTIL_THE_END = 'cat >/dev/null; for try in 1 2 3 4 5; do "$0" "$@" && exit; sleep 1; done; exit 1'


class Refused(Exception):
    """Nothing was changed."""


class Options:
    def __init__(self) -> None:
        self.to = self.old = self.service = ""
        self.checks = self.as_json = False
        self.seconds = SECONDS


class Move:
    """What is to move, from a host to another one, and what came of it.

    holder: who serves now. failed: why a start on the new host failed. is_lost: the new host has left the cluster.
    without_nat: seconds for which nobody served; None if this host can't tell, because it is neither of the two.
    """

    def __init__(self, seen: Snapshot, old: str, new: str) -> None:
        self.seen = seen
        self.old = self.holder = old
        self.new = new
        self.failed = ""
        self.is_lost = False
        self.without_nat: float | None = 0.0
        self.phases: dict[str, float] = {}

    def as_data(self) -> dict[str, Any]:
        return {
            "service": self.seen.service.name or None,
            "from": self.old,
            "to": self.new,
            "holder": self.holder,
            "failed": self.failed,
            "without_nat": self.without_nat and round(self.without_nat, 1),
            "phases": self.phases,
        }


def main(arguments: Sequence[str]) -> int:
    options = _options(arguments)
    if options is None:
        return usage.help_or_problem(arguments, USAGE)
    if os.geteuid() != 0:
        sys.stderr.write("Only root may move what the hosts serve. Run: sudo evernat move\n")
        return WRONG
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    planned: list[Move] = []
    refused = ""
    try:
        planned = _choose(options)
        if not options.checks:
            _send_connections(planned)
            for move in planned:
                _carry_out(move, Deadline(options.seconds))
    except Refused as error:
        refused = f"Nothing was changed: {error}"
    except KeyboardInterrupt:
        refused = "Interrupted: nobody wants the move any more. evernat status shows who serves."
    text = [refused] if refused else report_lines(planned, options)
    code = NOT_MOVED if refused else exit_code(planned, options.checks)
    if options.as_json:
        print(json.dumps({"moves": [move.as_data() for move in planned], "refused": refused, "text": " ".join(text)}))
    else:
        print("\n".join(text), file=sys.stderr if code else sys.stdout)
    return code


def exit_code(planned: Sequence[Move], checks: bool) -> int:
    if not all(move.holder for move in planned):
        return NOT_SERVED
    return DONE if checks or all(move.holder == move.new for move in planned) else NOT_MOVED


def _options(arguments: Sequence[str]) -> Options | None:
    """None for wrong ones."""
    options = Options()
    left = words(arguments)
    while left:
        name = left.pop(0)
        if name == "--check":
            options.checks = True
        elif name == "--json":
            options.as_json = True
        elif name == "--from" and left:
            options.old = left.pop(0)
        elif name == "--service" and left:
            options.service = left.pop(0)
        elif name == "--timeout" and left:
            options.seconds = number(left.pop(0)) or 0
        elif not name.startswith("-") and not options.to:
            options.to = name
        else:
            return None
    return options if options.seconds > 0 and not (options.to and options.old) else None


def _choose(options: Options) -> list[Move]:
    """What is to move, and could. Raises Refused."""
    if not _rests():
        raise Refused(f"Pacemaker was still busy after {REST_SECONDS} s: crm_mon -1rf shows what it does.")
    planned = plan(snapshot.take(is_root=True), options)
    found = dict.fromkeys(text for move in planned for text in against(move))
    if found:
        raise Refused(" ".join(f"{text}." for text in found))
    return planned


def plan(surveys: Sequence[Snapshot], options: Options) -> list[Move]:
    """Pure: what is to move. Raises Refused where that cannot be told."""
    first = surveys[0].cluster
    if first is None:
        raise Refused(f"Pacemaker does not answer on this host: {surveys[0].no_cluster}. Try it on the other one.")
    hosts = list(snapshot.hosts_of(surveys))
    for name in filter(None, (options.to, options.old)):
        if name not in hosts:
            raise Refused(f"{name} is none of the hosts {' and '.join(hosts)}.")
    if options.service not in ("", *(seen.service.name for seen in surveys)):
        served = " and ".join(seen.service.whom for seen in surveys)
        raise Refused(f"there is no service {options.service}: the hosts serve {served}.")
    planned = []
    for seen in surveys:
        holder, home = (seen.cluster.holder, seen.cluster.home) if seen.cluster else ("", "")
        name = seen.service.name
        own = list(seen.cluster.hosts) if seen.cluster else []  # of three hosts or more, each service has two
        if not holder:
            worst = next((f"{each.text}. To end that: {each.remedy}" for each in troubles.find(seen)), "")
            raise Refused(f"{worst or f'no host serves {seen.service.whom}'}.")
        other = next((name for name in own if name != holder), "")
        goes_home = home in own and not (options.old or options.service)
        to = options.to or (home if goes_home else other)
        if options.service and options.service == name and to not in own:
            raise Refused(f"{to} does not stand in for {name}: only {' and '.join(own)} may serve {seen.service.whom}.")
        if to in own and to != holder and options.old in ("", holder) and options.service in ("", name):
            planned.append(Move(seen, holder, to))
    return planned


def against(move: Move) -> list[str]:
    """Pure: what keeps the new host from taking over, or would bring it back. Each with its remedy."""
    seen, new = move.seen, move.new
    is_ready = troubles.is_ready(seen, new)
    # Services are served while the new host tries. A start of the interface that fails costs the clients its time.
    grave = ("by-hand",) if seen.service.overlaps else ("by-hand", "failed")
    found = [
        f"{trouble.text}. To end that: {trouble.remedy}"
        for trouble in troubles.find(seen)
        if trouble.kind not in catalog.ROLLOUT_KINDS
        if ((trouble.host or new) == new and (not is_ready or trouble.kind in grave))
        or (trouble.host == move.old and trouble.kind == "by-hand")
    ]
    if seen.cluster and not seen.cluster.accepts_move_requests:
        found.append(f"Pacemaker's rules are of an earlier release. To end that: {fixes.RECONFIGURE[seen.tool]}")
    return found if found or is_ready else [f"{new} could not take over {seen.service.whom}: see evernat status there"]


def report_lines(planned: Sequence[Move], options: Options) -> list[str]:
    """Pure: what is said in the end, or of what would move."""
    if not planned:
        is_named = options.to or options.old or options.service
        return ["There is nothing to move." if is_named else "Each service is at home. To free a host, name it."]
    return [_would(move) if options.checks else _did(move) for move in planned]


def _would(move: Move) -> str:
    return f"T{move.seen.service.what[1:]} would go from {move.old} to {move.new}."


def _did(move: Move) -> str:
    service, steps = move.seen.service, status.phases(move.phases)
    gap = f"The clients were without NAT for {move.without_nat or 0:.1f} s{f' ({steps})' if steps else ''}."
    if not move.without_nat:
        gap = "" if move.without_nat is None else "The clients had NAT all the time."
    if move.holder == move.new:
        return f"T{service.what[1:]} went from {move.old} to {move.new}. {gap}".rstrip()
    whom = service.whom
    now = f"{move.holder or 'No host'} serves {whom} now. {gap}"
    if move.is_lost:
        return f"{move.new} was lost, and did not take over {whom}. {now} evernat status says what to do."
    return (
        f"{move.new} did not take over {whom}: {move.failed or 'it did not serve in time'}. {now}"
        f" journalctl -t '{service.agent}({service.resource})' on {move.new} and crm_mon -1rf tell more."
    )


def _rests() -> bool:
    """Whether Pacemaker has nothing left to do, or soon has not. The command that waits takes two seconds at least."""
    if commands.is_idle():
        return True
    child = commands.begin(["crm_resource", "--wait", "--timeout", f"{REST_SECONDS}s"])
    return commands.end(child, Deadline(REST_SECONDS + 5.0))[0] in (0, commands.NOT_RUN)


def _send_connections(planned: Sequence[Move]) -> None:
    """The new host has them already. What a lost message left out comes with these."""
    for move in planned:
        if move.seen.settings and move.seen.settings.replication:
            request = "-B" if move.old == move.seen.name else "-n"
            conntrackd.run_in_background([request], move.seen.settings.link)


class Request:
    """The new host is wanted. A boot forgets it, too."""

    def __init__(self, service: Service, name: str) -> None:
        request = ["attrd_updater", "--name", f"{WANTED}{service.suffix}", "--node", name]
        self._child = subprocess.Popen(
            ["sh", "-c", UNTIL_THE_END, *request, "--delete"],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
        code, output = commands.end(commands.begin([*request, "--update", "1"]), Deadline(commands.ATTRD_SECONDS))
        self.problem = f"Pacemaker did not take the request: {one_line(output)}" if code else ""

    def end(self) -> None:
        self._child.communicate()


class Clients(threading.Thread):
    """Looks ten times a second whether a host serves, this one or the other. `without_nat`: seconds without one."""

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


def _carry_out(move: Move, deadline: Deadline) -> None:
    """Returns once the new host serves, or, if it has failed to or was lost, once any does."""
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
        # While its watcher still bars it, only the request keeps the service there.
        is_there = pair.holder == new and not pair.is_shared and there.attributes.get(BARRED) != "1"
        return bool(move.failed) or is_there

    clients = Clients(move.seen.settings) if move.seen.settings else None
    if clients:
        clients.start()
    try:
        request = Request(service, new)
        try:
            pair = _wait(service, is_over, deadline)
        finally:
            request.end()
        if move.failed and service.overlaps:
            # Pacemaker takes it for failed on the old host as well, and would soon restart it there.
            commands.end(commands.begin(["crm_resource", "--refresh", "--resource", service.resource]), Deadline(30.0))
        if pair is None or pair.holder != new:
            pair = _wait(service, lambda seen: bool(seen.holder), deadline)
        move.holder = pair.holder if pair else ""
    finally:
        if clients:
            clients.is_over = True
            clients.join()
        move.without_nat = clients.without_nat if clients else None
    last = [each for each in moves.read() if each.get("at", 0) >= began]
    move.phases = last[-1].get("phases", {}) if last else {}


def _wait(service: Service, is_over: Callable[[Cluster], bool], deadline: Deadline) -> Cluster | None:
    """What Pacemaker told last: it may be silent for a while, as in an election. At least one look."""
    pair = None
    while True:
        code, monitor = commands.end(commands.begin(commands.MONITOR), Deadline(commands.ATTRD_SECONDS))
        if code == 0:
            pair = cluster.parse(monitor, NO_CIB, service)
            if is_over(pair):
                return pair
        if deadline.left() <= 0:
            return pair
        time.sleep(POLL_INTERVAL)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Capture the output of the `evernat` command for recorded cluster states, and the metadata of the OCF agents."""

from __future__ import annotations

import contextlib
import io
import time
from collections.abc import Iterator
from unittest import mock

from _evernat_core.problems import KINDS
from evernat import __version__
from evernat.cli import move, status
from evernat.health import collector
from evernat.health.snapshot import Snapshot
from evernat.pacemaker import fence_agent
from evernat.pacemaker.cluster import Step
from evernat.replication.conntrackd import Statistics
from evernat.resources.eip.agent import AGENT as EIP
from evernat.resources.eni.agent import AGENT as ENI
from evernat.watcher.agent import AGENT as WATCH
from evernat.watcher.decision import REASONS, RELEASED
from tests.support.node.recorded import seen, seen_in_zones

NOW = 1797730000.0
PHASES = {"describe": 0.1, "detach": 2.5, "attach": 2.0, "link": 0.5, "configure": 0.04}
MOVES = [
    {"number": number, "at": NOW - ago, "seconds": 5.14, "why": why, "phases": PHASES}
    for number, ago, why in ((1, 90000, "the peer was lost"), (2, 3600, "a switchover"))
]


def printed() -> str:
    """All of them, each below what asks for it."""
    with mock.patch.object(time, "localtime", time.gmtime), mock.patch.object(time, "time", return_value=NOW):
        return "\n".join(f"== {name}\n{text.rstrip()}\n" for name, text in _all()).replace(__version__, "VERSION")


def _all() -> Iterator[tuple[str, str]]:
    for name, surveys in {
        "the active host": [_busy(seen("nat-a"))],
        "the standby": [_busy(seen("nat-b"))],
        "one of two zones": [_busy(each) for each in seen_in_zones("nat-a")],
        "a host with every trouble of its own": [_in_trouble(seen("nat-a"))],
        "a host that takes one service over": _taking_over(seen_in_zones("nat-a")),
        "a host whose Pacemaker is silent": [_silent(seen("nat-b"))],
    }.items():
        for command in ("status", "status --json", *(["metrics"] if "active" in name or "zones" in name else [])):
            with mock.patch.object(collector, "take", return_value=surveys):
                code, text = _typed(command)
            yield f"evernat {command}, on {name}: exit code {code}", text
    yield "evernat help", _typed("help")[1]
    yield "evernat move --help", move.USAGE
    yield "all troubles", "\n".join(f"{kind}: {row}" for kind, row in KINDS.items())
    for agent in (ENI, EIP, WATCH):
        yield f"ocf:evernat:{agent.name} meta-data", agent.meta_data()
    yield f"{fence_agent.NAME} metadata", fence_agent.METADATA


def _typed(command: str) -> tuple[int, str]:
    with contextlib.redirect_stdout(io.StringIO()) as out:
        code = status.main(command.split())
    return code, out.getvalue()


def _busy(found: Snapshot) -> Snapshot:
    """Return a snapshot with a distinct value for each counter."""
    found.at, found.moves = NOW, MOVES if found.here else []
    found.replication, found.backlog = Statistics(replicated=31, received=32, errors=33), 34
    found.overruns = 35
    found.errors, found.dropped, found.throttled_packets = {"RequestLimitExceeded": 41}, {"drop": 42}, {"bw_in": 43}
    found.machines = {
        name: {"address": f"10.0.1.{at}", "instance_id": f"i-{at}"} for at, name in enumerate(("nat-a", "nat-b"), 10)
    }
    if found.here and not found.service.name:
        found.elastic_ip, found.fast_path_yields_to = "198.51.100.7", ["ip filter FORWARD"]
    return found


def _in_trouble(found: Snapshot) -> Snapshot:
    found.at = NOW
    found.faults = ["rp_filter is strict on ens6"]
    found.repeated = ["net.ipv4.ip_forward"]
    found.cut_from = ["nat-b"]
    found.watcher = "the watcher has died"
    found.drift = ["cut-off: the source/dest check is on", "the security groups are sg-1, and should be sg-2"]
    found.not_forwarding = ["a chain drops them: remove it"]
    found.ec2, found.clock, found.rights = ["no answer"], ["the clock is 400 s late"], ["ec2:DescribeSubnets"]
    found.fast_path, found.crowding = "packets did not leave", ["the conntrack table is full"]
    found.limits, found.instance_type = ["bw_in"], "t3.small"
    found.no_replication, found.blocked_by = "conntrackd does not answer", ["ip filter INPUT"]
    found.outdated, found.restarts, found.updates = ["its kernel is old"], ["corosync.service"], ["pacemaker"]
    return found


def _taking_over(surveys: list[Snapshot]) -> list[Snapshot]:
    for each in surveys:
        each.at = NOW
    other = surveys[1]
    other.cluster.holder, other.cluster.step = "", Step("start", "nat-a", NOW - 2)
    other.barred_code, other.barred_why = RELEASED, REASONS[RELEASED]
    other.cluster.takers = {"nat-a": True}
    return surveys


def _silent(found: Snapshot) -> Snapshot:
    found.at, found.cluster, found.no_cluster = NOW, None, "connection refused"
    found.missing_daemons = ["pacemaker-based"]
    return found

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Demo: install the collection, deploy a cluster, power off the active node and report the impact on the client.

The cluster is single-AZ, with Elastic IP failover unless you select the floating ENI.

Writes lab/out/demo.json and lab/out/demo.svg. Exits with 0 only if traffic resumed through the other node with the same
egress IP, after exactly one failover, and every established connection survived.
"""

from __future__ import annotations

import argparse
import contextlib
import itertools
import json
import signal
import sys
import time
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from lab.cluster import wait_for
from lab.demo_clusters import TOPOLOGIES, Cluster, ElasticIp, FloatingEni
from lab.hosts.errors import HostError
from lab.lab import OUT, Delays, Lab, LabError, LabSettings
from lab.operator import PlaybookFailed, PlaybookRun
from lab.pair import Pair
from lab.report import table
from lab.vpc.traffic import Traffic, TrafficError
from plugins.module_utils._traffic.protocol import recovery_timeout
from plugins.module_utils._traffic.record import Flow, Record
from plugins.module_utils._traffic.timeline import Lane, Phase, Timeline, timeline_svg

TAKEOVER_LIMIT = 120.0  # seconds until the demo gives up
LOG_LIMIT = 30.0  # seconds for the start action to log its result
EFFECT_SECONDS = 2.0  # until packets follow a changed association or route
DELAYS = {
    "api": "each EC2 call",
    "association": "for elastic_ip: until packets follow the Elastic IP",
    "route": "for elastic_ip: until packets follow a route",
    "detach": "for eni: a detach",
    "attach": "for eni: an attach",
    "link": "for eni: until the link appears",
}
BEAT = 0.1  # seconds between two dots of the download in the picture


class Progress:
    """What is being done now, with the time since the start."""

    def __init__(self) -> None:
        self._start = time.monotonic()

    def say(self, words: str) -> None:
        print(f"[{time.monotonic() - self._start:5.0f} s] {words}", flush=True)

    def task(self, line: str) -> None:
        """A line of ansible-playbook: only what it is doing."""
        if line.startswith(("TASK [", "PLAY [")) and "] " in line:
            self.say(f"    {line[6 : line.rindex('] ')]}")


@dataclass(frozen=True)
class Takeover:
    """What happened from the power cut on. Moments are on the machine's monotonic clock."""

    fault: float
    holder_before: str
    holder_after: str
    moves: int
    record: Record
    phases: Sequence[Phase] = ()
    forced: bool = False

    @property
    def outage(self) -> tuple[float, float]:
        """The first lost probe and the first answer after it, in seconds after the fault."""
        (outage, *_rest) = self.record.since(self.fault)
        if outage.end is None:
            raise LabError("traffic did not come back")
        return outage.start - self.fault, outage.end - self.fault

    @property
    def outage_ms(self) -> int:
        start, end = self.outage
        return round((end - start) * 1000)

    @property
    def recovered(self) -> float:
        """When the last of the connections that live went on, in seconds after the fault: TCP waits before it tries."""
        ends = [end - self.fault for flow in self.record.flows if flow.alive for _, end in flow.gaps]
        return max(ends, default=self.outage[1])


def egress_at(record: Record, moment: float) -> str:
    """The address that the servers saw at a moment."""
    return [address for first_seen, address in record.egress if first_seen <= moment][-1]


def cut_power(cluster: Cluster, record: Path, progress: Progress) -> Takeover:
    """Start the client's traffic, cut the active host's power, wait until traffic flows again."""
    with Traffic(cluster.lab.fabric, record) as traffic:
        traffic.start(time.monotonic() + 20)
        traffic.wait_until_established(time.monotonic() + 20)
        progress.say("the client's traffic flows")
        return _cut_power(cluster, traffic, progress)


def _cut_power(cluster: Cluster, traffic: Traffic, progress: Progress) -> Takeover:
    before = cluster.active()
    calls = cluster.lab.aws.calls.mark()
    traffic.mark("power cut")
    progress.say(f"cutting the power of the active host {before}")
    fault = cluster.lab.power_cut(before)
    flowing = traffic.wait_until_flowing(time.monotonic() + TAKEOVER_LIMIT, since=fault)
    progress.say(f"traffic flows again {flowing - fault:.1f} s after the power cut")
    with contextlib.suppress(TrafficError):  # a flow that never comes back is told as dead by the record
        traffic.wait_for_flows(time.monotonic() + recovery_timeout(flowing - fault), since=flowing)
    takeover = Takeover(fault, before, cluster.active(), cluster.moves_since(calls), traffic.stop())

    def read_start() -> tuple[list[Phase], bool]:
        journal = cluster.pair.journal(takeover.holder_after, fault)
        return cluster.start_in(journal, fault, fault + takeover.outage[1])

    wait_for("the failover is logged", lambda: bool(read_start()[0]), LOG_LIMIT, lambda: "no successful start")
    phases, forced = read_start()
    return replace(takeover, phases=phases, forced=forced)


def rows(takeover: Takeover, cluster: Cluster, elastic_ip: str) -> list[tuple[str, str]]:
    record = takeover.record
    return [
        ("topology", cluster.title),
        ("outage", f"{takeover.outage_ms} ms ({record.lost} of {record.sent} UDP probes lost, 10 ms apart)"),
        *((f"  {phase.name}", f"{phase.milliseconds} ms") for phase in takeover.phases),
        ("injected delays", f"{cluster.injected_ms} ms ({format_delays(cluster.delays)})"),
        ("moves", str(takeover.moves)),
        ("holder", f"{takeover.holder_before} -> {takeover.holder_after}"),
        ("Elastic IP", elastic_ip),
        ("address seen before", egress_at(record, takeover.fault)),
        ("address seen after", record.egress[-1][1]),
        ("connections", connections(record)),
        *((f"  {flow.name}", f"died ({flow.error or 'no data'})") for flow in record.flows if not flow.alive),
    ]


def format_delays(delays: dict[str, float]) -> str:
    return ", ".join(f"{name.replace('api', 'API')} {seconds:g} s" for name, seconds in delays.items())


def connections(record: Record) -> str:
    survived, total = record.survived()
    return f"{survived} of {total} survived, longest pause {record.longest_pause:.1f} s"


def figures(takeover: Takeover, cluster: Cluster, elastic_ip: str, second: PlaybookRun) -> dict[str, Any]:
    return {
        "topology": cluster.topology,
        "outage_ms": takeover.outage_ms,
        "injected_ms": cluster.injected_ms,
        "detection_ms": takeover.phases[0].milliseconds,
        "phases_ms": {phase.name: phase.milliseconds for phase in takeover.phases},
        "moves": takeover.moves,
        "forced": takeover.forced,
        "egress_ip_before": egress_at(takeover.record, takeover.fault),
        "egress_ip_after": takeover.record.egress[-1][1],
        "elastic_ip": elastic_ip,
        "second_run_changed": second.changed,
        "holder_before": takeover.holder_before,
        "holder_after": takeover.holder_after,
        "delays_s": cluster.delays,
        "probes_sent": takeover.record.sent,
        "probes_lost": takeover.record.lost,
        "connections": takeover.record.survived()[1],
        "connections_survived": takeover.record.survived()[0],
        "longest_pause_ms": round(takeover.record.longest_pause * 1000),
    }


def picture(takeover: Takeover, cluster: Cluster) -> str:
    record, fault = takeover.record, takeover.fault
    lanes = [
        Lane("UDP, every 10 ms", [(probe.sent - fault, probe.answered is not None) for probe in record.probes]),
        Lane("new TCP, 10/s", [(connect.start - fault, connect.ok) for connect in record.connects]),
        *(Lane("one TCP download", download_dots(flow, fault)) for flow in record.flows if flow.arrivals),
    ]
    return timeline_svg(
        Timeline(
            title=f"Power cut of the active host: traffic is back after {takeover.outage_ms / 1000:.1f} s",
            subtitle=f"injected delays of AWS: {format_delays(cluster.delays)}; {takeover.moves} move, same Elastic IP;"
            f" connections: {connections(record)}",
            window=(-1.0, max(takeover.outage[1], takeover.recovered) + 1.0),
            outage=takeover.outage,
            lanes=lanes,
            phases=takeover.phases,
            marks=[(0.0, "power cut")],
        )
    )


def download_dots(flow: Flow, fault: float) -> list[tuple[float, bool]]:
    """Ten a second: when bytes of the download came, and in a pause that none came."""
    came = [moment for moment, _ in flow.arrivals]
    dots = [(moment - fault, True) for moment in came]
    for before, after in itertools.pairwise(came):
        dots += [(before - fault + BEAT * step, False) for step in range(1, int((after - before - BEAT) / BEAT))]
    return dots


def faults_of(takeovers: list[Takeover], elastic_ip: str, second: PlaybookRun) -> list[str]:
    """Why the run was no success; empty if it was."""
    found = []
    if second.changed:
        found.append(f"the second run of site changed {second.changed} things instead of none")
    for each in takeovers:
        if each.moves != 1:
            found.append(f"the egress IP moved {each.moves} times instead of once")
        if each.holder_after == each.holder_before:
            found.append("the egress IP did not move to the other node")
        if not egress_at(each.record, each.fault) == each.record.egress[-1][1] == elastic_ip:
            found.append("the internet did not see the Elastic IP before and after")
        survived, total = each.record.survived()
        if survived != total:
            found.append(f"{total - survived} of {total} connections died")
    return found


def run(kind: type[Cluster], settings: LabSettings, out: Path, runs: int) -> int:
    progress = Progress()
    out.mkdir(parents=True, exist_ok=True)
    progress.say(f"starting the lab: an emulated AWS, a VPC and a client ({kind.title})")
    with Lab(settings) as lab:
        progress.say("building the collection and installing its tarball")
        pair = Pair(lab)
        pair.install()
        pair.set_variables({"provision_failover": kind.failover})
        cluster = kind(pair)
        progress.say("ansible-playbook evernat.aws.site")
        pair.playbook("site", on_line=progress.task)
        progress.say("ansible-playbook evernat.aws.site, again")
        second = pair.playbook("site")
        progress.say(f"second run: changed={second.changed} {', '.join(second.changed_tasks())}")
        elastic_ip = cluster.elastic_ip()
        takeovers = [cut_power(cluster, out / "demo-traffic.jsonl", progress)]
        for _ in range(runs - 1):
            progress.say(f"booting {takeovers[-1].holder_before} again")
            cluster.restore()
            takeovers.append(cut_power(cluster, out / "demo-traffic.jsonl", progress))
    takeover = sorted(takeovers, key=lambda each: each.outage_ms)[(runs - 1) // 2]
    result = figures(takeover, cluster, elastic_ip, second)
    result["runs"] = [
        {
            "outage_ms": each.outage_ms,
            "detection_ms": each.phases[0].milliseconds,
            "connections_survived": each.record.survived()[0],
        }
        for each in takeovers
    ]
    (out / "demo.json").write_text(json.dumps(result, indent=2) + "\n")
    (out / "demo.svg").write_text(picture(takeover, cluster))
    print("\n" + table(rows(takeover, cluster, elastic_ip)))
    if runs > 1:
        outages = sorted(each.outage_ms for each in takeovers)
        print(f"\nthe median of {runs} power cuts; outages in ms: {', '.join(map(str, outages))}")
    print(f"\nwritten: {out / 'demo.json'}, {out / 'demo.svg'}")
    failures = faults_of(takeovers, elastic_ip, second)
    for failure in failures:
        print(f"NOT AS IT SHOULD BE: {failure}", file=sys.stderr)
    return 1 if failures else 0


def main() -> None:
    parser = argparse.ArgumentParser(prog="lab/demo", description=__doc__)
    parser.add_argument(
        "--topology",
        choices=TOPOLOGIES,
        default=ElasticIp.topology,
        help="Elastic IP failover or a floating ENI; default: %(default)s",
    )
    defaults = Delays(association=EFFECT_SECONDS, route=EFFECT_SECONDS)
    for name, meaning in DELAYS.items():
        text = f"{meaning}; default: {getattr(defaults, name)}"
        parser.add_argument(f"--{name}", type=float, metavar="SECONDS", help=text)
    parser.add_argument("--release", choices=("trixie", "bookworm"), default="trixie", help="the hosts' Debian")
    parser.add_argument(
        "--dead-detach",
        choices=("completes", "stuck"),
        help="for eni: whether a normal detach from a dead instance completes (default) or has to be forced",
    )
    parser.add_argument(
        "--runs", type=int, default=1, help="power cuts in a row, of which the median is shown; default: 1"
    )
    options = parser.parse_args()
    if options.runs < 1:
        parser.error(f"--runs is {options.runs}; at least one power cut is needed")
    kind = TOPOLOGIES[options.topology]
    given = {name: getattr(options, name) for name in DELAYS if getattr(options, name) is not None}
    unused = [name for name in given if name not in kind.delay_names]
    if options.dead_detach and kind is not FloatingEni:
        unused.append("dead-detach")
    if unused:
        (other,) = set(TOPOLOGIES) - {options.topology}
        parser.error(f"--{unused[0]} has no effect on the topology {options.topology}: use --topology {other}")
    settings = LabSettings(
        name="demo",
        release=options.release,
        delays=Delays(**{name: given.get(name, getattr(defaults, name)) for name in kind.delay_names}),
        dead_detach=options.dead_detach or "completes",
    )
    signal.signal(signal.SIGTERM, lambda number, frame: sys.exit("the demo was told to stop"))  # and cleans up
    try:
        sys.exit(run(kind, settings, OUT, options.runs))
    except (LabError, HostError, PlaybookFailed, TrafficError) as error:
        sys.exit(f"the demo failed: {error}")


if __name__ == "__main__":
    main()

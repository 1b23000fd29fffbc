# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The named conditions that a case step can wait for. A timeout raises HostTimeout or TrafficError."""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass

from lab.cluster import Stays, crm_mon, parse, told_by, wait_for, wait_settled
from lab.hosts.errors import HostError, HostTimeout
from lab.pair import hosts_with
from lab.services import Services
from lab.vpc.traffic import Traffic
from tests.faults.scene import Scene

HOME_SECONDS = 8.0  # a switchover ends a few seconds after the address has moved


@dataclass(frozen=True)
class Wait:
    """The context of a wait. `since` is the fault's monotonic start time, and `seconds` is the timeout."""

    scene: Scene
    traffic: Traffic | None
    since: float
    seconds: float


def moved(wait: Wait) -> None:
    """The floating ENI or the Elastic IP has moved to the standby."""
    wait_for("the interface has moved", wait.scene.is_moved, wait.seconds, wait.scene.where)


def home(wait: Wait) -> None:
    """The original node has been active again for several seconds."""
    is_back = Stays(wait.scene.is_home, HOME_SECONDS)
    wait_for("the holder has it again", is_back, wait.seconds, wait.scene.where)


def free(wait: Wait) -> None:
    """The floating ENI is detached."""
    lab = wait.scene.lab
    wait_for(
        "the interface is free",
        lambda: lab.interface().attachment is None,
        wait.seconds,
        lambda: str(lab.interface().attachment),
    )


def flowing(wait: Wait) -> None:
    """The client's packets are answered again."""
    assert wait.traffic is not None  # the parser checks this
    wait.traffic.wait_until_flowing(time.monotonic() + wait.seconds, since=wait.since)


def alone(wait: Wait) -> None:
    """The standby's Pacemaker has lost a member, or a node has been fenced."""
    state, host = wait.scene.pair.state, wait.scene.lab.hosts[wait.scene.standby]

    def is_fenced() -> bool:
        return any(wait.scene.lab.instance_state(instance) != "running" for instance in wait.scene.both)

    wait_for(
        "the standby has lost a host",
        lambda: is_fenced() or 0 < len(state(wait.scene.standby).online) < len(wait.scene.everyone),
        wait.seconds,
        lambda: told_by(host),
    )


def failed(wait: Wait) -> None:
    """Pacemaker reports a failed action."""
    state, host = wait.scene.pair.state, wait.scene.lab.hosts[wait.scene.standby]
    wait_for(
        "an action has failed",
        lambda: bool(state(wait.scene.standby).failures),
        wait.seconds,
        lambda: told_by(host),
    )


def advises_stop(wait: Wait) -> None:
    """`evernat status` on the standby names the holder's failed stop, and says to stop that instance in EC2."""
    services, name = Services(wait.scene.pair), wait.scene.pair.name(wait.scene.holder)

    def is_advised() -> bool:
        troubles = services.said(wait.scene.standby).get("troubles", [])
        return any("could not stop" in each["text"] and f"stop {name} in EC2" in each["remedy"] for each in troubles)

    wait_for("the status says to stop the instance", is_advised, wait.seconds, services.told)


def stopped(wait: Wait) -> None:
    """The resource's last operation on the holder is a finished stop, with any result."""
    host, name = wait.scene.lab.hosts[wait.scene.holder], wait.scene.pair.name(wait.scene.holder)
    history = f"./node_history/node[@name='{name}']/resource_history[@id='{wait.scene.resource}']/operation_history"

    def last() -> str | None:
        operations = crm_mon(host, "--include=operations").findall(history)
        return max(operations, key=lambda one: int(one.get("call", "0"))).get("task") if operations else None

    wait_for("the stop has ended", lambda: last() == "stop", wait.seconds, lambda: told_by(host))


def path_known(wait: Wait) -> None:
    """Both nodes' watchers report that the internet is reachable."""
    name = f"path{wait.scene.suffix}"

    def told() -> str:
        query = ("attrd_updater", "--name", name, "--query", "--all")
        return wait.scene.pair.run(wait.scene.standby, *query, check=False)

    wait_for("both hosts have found the internet", lambda: len(hosts_with(name, told())) == 2, wait.seconds, told)


def waiting(wait: Wait) -> None:
    """A node that has booted alone has no quorum and is not active."""

    def waits(instance: str) -> bool:
        try:
            report = crm_mon(wait.scene.lab.hosts[instance])
        except HostError:  # it has no power, or has not booted yet
            return False
        leader = report.find("./summary/current_dc")
        return leader is not None and leader.get("with_quorum") == "false" and not parse(report).eni_on

    wait_for("a host waits for the other one", lambda: any(map(waits, wait.scene.both)), wait.seconds, wait.scene.where)


def joined(wait: Wait) -> None:
    """The standby's Pacemaker reports both nodes as members."""
    state, host = wait.scene.pair.state, wait.scene.lab.hosts[wait.scene.standby]

    def are_members() -> bool:
        return len(state(wait.scene.standby).online) == 2

    wait_for("both hosts are members", are_members, wait.seconds, lambda: told_by(host))


def told(wait: Wait) -> None:
    """`evernat status` reports the network partition on at least one node."""
    services, kinds = Services(wait.scene.pair), list[str]()

    def is_told() -> bool:
        said = [services.said(host) for host in wait.scene.everyone]
        kinds[:] = [trouble["kind"] for answer in said for trouble in answer.get("troubles", [])]
        return "cut" in kinds

    wait_for("a host names the cut", is_told, wait.seconds, lambda: f"the troubles {kinds}")


def struck(wait: Wait) -> None:
    """An enclosing fault that waits for an EC2 call has been triggered."""
    if not wait.scene.struck.wait(wait.seconds):
        raise HostTimeout(f"no EC2 call triggered the fault within {wait.seconds:g} s")


def idle(wait: Wait) -> None:
    """Pacemaker has no pending action."""
    try:
        wait_settled(wait.scene.lab.hosts[wait.scene.holder], wait.seconds)
    except HostError as error:
        raise HostTimeout(str(error)) from error


def unready(wait: Wait) -> None:
    """`evernat status` on the holder reports that the standby cannot take over."""
    services, name = Services(wait.scene.pair), wait.scene.pair.name(wait.scene.standby)

    def is_unready() -> bool:
        hosts = services.said(wait.scene.holder).get("hosts", [])
        return any(host["name"] == name and not host["ready"] for host in hosts)

    wait_for("the standby is reported as not ready", is_unready, wait.seconds, services.told)


def holder_warns(wait: Wait) -> None:
    """`evernat status` on the holder warns of the missing peer, instead of expecting AWS to replace it."""
    _wait_for_warning(wait, [wait.scene.holder])


def both_warn(wait: Wait) -> None:
    """`evernat status` on each node warns of the missing peer."""
    _wait_for_warning(wait, wait.scene.both)


def _wait_for_warning(wait: Wait, instances: list[str]) -> None:
    services = Services(wait.scene.pair)

    def warns(instance: str) -> bool:
        troubles = services.said(instance).get("troubles", [])
        levels = {trouble["level"] for trouble in troubles if trouble["kind"] in ("cut", "host-lost")}
        return bool(levels) and "info" not in levels

    wait_for("the partition is reported", lambda: all(map(warns, instances)), wait.seconds, services.told)


CONDITIONS: dict[str, Callable[[Wait], None]] = {
    condition.__name__: condition
    for condition in (
        moved, home, free, flowing, alone, failed, stopped, path_known, waiting, joined, told, struck, idle, unready,
        holder_warns, both_warn, advises_stop,
    )
}  # fmt: skip

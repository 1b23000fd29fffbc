# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `evernat status` on a real cluster prints one line per problem, and none when the cluster is healthy."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from typing import Any

import pytest

from lab.cluster import wait_for
from lab.services import RESPAWN
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.problems import on_holder, on_standby, option, target_role
from tests.support.e2e.topologies import BOTH

MONITOR_SECONDS = 5.0
PATIENCE = 30.0  # for a busy machine; what it took is compared with nothing
# Until it is gone for a second: Pacemaker starts it a hundred times.
END_OFTEN = (
    "n=0; while [ $n -lt 10 ]; do pkill -KILL --exact pacemaker-fence && n=0 || { n=$((n + 1)); sleep 0.1; }; done"
)
Plant = Callable[[PairUnderTest], AbstractContextManager[Any]]
CHECK = "/usr/local/sbin/evernat-router"


def status(pair: PairUnderTest, instance_id: str) -> dict[str, Any]:
    told: dict[str, Any] = json.loads(pair.run(instance_id, "evernat", "status", "--json", check=False))
    return told


def egress_ip(report: dict[str, Any]) -> dict[str, Any]:
    """Return the part of a status report that describes the cluster's only egress IP."""
    (found,) = report.get("services", [report])
    return found


@contextmanager
def power_cut(pair: PairUnderTest) -> Iterator[None]:
    pair.lab.power_cut(pair.standby)
    yield  # it is switched on again when the pair is given back


@contextmanager
def repaired_again_and_again(pair: PairUnderTest) -> Iterator[None]:
    """Something keeps resetting a switch that the next monitor puts right."""
    standby = pair.standby

    def repairs() -> int:
        return len(pair.run(standby, "sh", "-c", "head -qn 1 /run/evernat-e*-*.path").split())

    for _unused in range(3):
        before = repairs()
        pair.run(standby, "sysctl", "-qw", "net.ipv4.ip_forward=0")
        wait_for("it is repaired", lambda before=before: repairs() > before, PATIENCE, lambda: "not yet")
    yield


# What is planted, on which host it is asked for, and the kind that it must be.
TROUBLES: dict[str, tuple[Plant, str, str]] = {
    "the other host is off": (power_cut, "holder", "host-lost"),
    "it is in standby": (on_standby("crm_standby --update on", "crm_standby --delete"), "holder", "host-standby"),
    "the cluster is in maintenance": (
        on_holder(option("--update true"), option("--delete")), "standby", "maintenance",
    ),
    "the interface is disabled": (
        on_holder(target_role("--parameter-value Stopped --set-parameter"), target_role("--delete-parameter")),
        "standby", "unserved",
    ),
    "a host is banned": (
        on_standby(
            'crm_resource --resource $resource --ban --node "$(crm_node --name)"',
            "crm_resource --resource $resource --clear",
        ),
        "holder", "by-hand",
    ),
    "a host is banned for a while": (
        on_standby(
            'crm_resource --resource $resource --ban --node "$(crm_node --name)" --lifetime PT5M',
            "crm_resource --resource $resource --clear",
        ),
        "holder", "by-hand",
    ),
    "an operation failed": (
        on_standby('crm_resource --resource $watcher --fail --node "$(crm_node --name)"', "crm_resource $forget"),
        "holder", "failed",
    ),
    "Pacemaker is stopped": (
        on_standby("systemctl stop pacemaker", "systemctl start pacemaker"), "standby", "no-cluster",
    ),
    "Pacemaker has given up a daemon": (
        on_standby(END_OFTEN, " ".join(RESPAWN)), "standby", "no-cluster",
    ),
    "connections are not replicated": (
        on_standby("systemctl stop conntrackd", "systemctl start conntrackd"), "standby", "replication",
    ),
    "nobody can judge the data path": (
        on_standby(f"chmod 0 {CHECK} && sysctl -qw net.ipv4.ip_forward=0", f"chmod 755 {CHECK}"),
        "standby", "unprepared",
    ),
    "no watcher runs": (
        on_standby(
            'crm_resource -r $watcher-clone --ban --node "$(crm_node --name)" && crm_resource --wait --timeout 60s',
            "crm_resource --resource $watcher-clone --clear",
        ),
        "holder", "watcher",
    ),
    "the interface has lost its address": (  # in maintenance nobody puts it back, once Pacemaker has heard of it
        on_holder(
            f"{option('--update true')} && crm_resource --wait --timeout 60s"
            " && ip address delete $address/32 dev ens6",
            option("--delete"),
        ),
        "holder", "broken",
    ),
    "repairs do not last": (repaired_again_and_again, "standby", "repairs"),
}  # fmt: skip


# The two resource agents detect these with different code.
OF_THE_AGENT = {"the interface has lost its address", "repairs do not last", "nobody can judge the data path"}
# With these nobody could take over from the holder.
ALONE = {"host-lost", "host-standby", "maintenance", "by-hand", "watcher"}


@pytest.mark.parametrize(
    "name", [pytest.param(name, marks=[BOTH] if name in OF_THE_AGENT else []) for name in TROUBLES]
)
def test_a_trouble_is_named_in_one_line(pair: PairUnderTest, name: str) -> None:
    plant, where, kind = TROUBLES[name]
    host = pair.holder if where == "holder" else pair.standby
    named: list[str] = []

    def is_named() -> bool:
        named[:] = [each["text"] for each in status(pair, host)["troubles"] if each["kind"] == kind]
        return bool(named)

    with plant(pair):
        began = time.monotonic()
        wait_for(f"{kind} is named", is_named, MONITOR_SECONDS + PATIENCE, lambda: str(status(pair, host)["troubles"]))
        print(f"{name}: named after {time.monotonic() - began:.1f} s")
        if kind in ALONE:
            assert [each["name"] for each in status(pair, host)["hosts"] if each["ready"]] == [pair.name(pair.holder)]
    assert len(named) == 1, named
    assert "\n" not in named[0]


@BOTH
def test_a_healthy_cluster_reports_no_problem(pair: PairUnderTest) -> None:
    for host in (pair.holder, pair.standby):
        told = status(pair, host)
        assert told["troubles"] == []
        assert egress_ip(told)["holder"] == pair.name(pair.holder)
        assert all(each["ready"] for each in told["hosts"])
        assert egress_ip(told)["elastic_ip"] == pair.elastic_ip()
        assert "Nothing needs attention." in pair.run(host, "evernat", "status")
        unprivileged = pair.run(host, "su", "admin", "-c", "evernat status", check=False)
        assert "Run: sudo evernat status" in unprivileged


@BOTH
def test_status_during_a_failover_advises_waiting(pair: PairUnderTest) -> None:
    """Never that no host may have the interface: whoever reads that begins to attach by hand."""
    standby, told = pair.standby, list[dict[str, Any]]()
    pair.lab.power_cut(pair.holder)

    def is_taken() -> bool:
        told.append(status(pair, standby))
        return bool(egress_ip(told[-1])["holder"] == pair.name(standby))

    wait_for("it is taken over", is_taken, PATIENCE, lambda: str(told[-1]))
    texts = {each["text"] for seen in told for each in seen["troubles"] if each["kind"] == "unserved"}
    assert f"no node is active for {pair.what} yet: {pair.name(standby)} is taking over" in texts
    assert not any("no node may" in text for text in texts), texts

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test in-place repair: the next monitor restores the active node's data path without a failover."""

from __future__ import annotations

import fcntl
import os
from pathlib import Path

import pytest

from tests.support.netns.agent_world import LINK, PRIVATE_IP, World

FILTER_RULE = "FORWARD -m mark --mark 0x45 -j ACCEPT"
COMMAND = """#!/bin/sh
echo "$1" >>{calls}
case $1 in
check)
    rc=0
    {snat_check} 2>/dev/null || {{ echo "missing: SNAT"; rc=1; }}
    iptables -C {filter_rule} 2>/dev/null || {{ echo "missing: FORWARD"; rc=1; }}
    [ "$(sysctl -n net.ipv4.ip_forward)" = 1 ] || {{ echo "missing: net.ipv4.ip_forward = 1"; rc=1; }}
    [ "$(sysctl -n net.ipv4.conf.all.send_redirects)" = 0 ] || {{ echo "missing: send_redirects = 0"; rc=1; }}
    exit $rc
    ;;
apply)
    iptables -t nat -F
    {snat_add}
    iptables -F
    iptables -A {filter_rule}
    sysctl -qw net.ipv4.ip_forward=1 net.ipv4.conf.all.send_redirects=0
    ;;
esac
"""


class DataPath:
    """A command such as the role router's, which notes how it was called."""

    def __init__(self, world: World, folder: Path) -> None:
        self.path = folder / "data-path"
        self._calls = folder / "calls"
        text = COMMAND.format(
            calls=self._calls,
            filter_rule=FILTER_RULE,
            snat_check=" ".join(["iptables -t nat", *world.snat_rule("-C")]),
            snat_add=" ".join(["iptables -t nat", *world.snat_rule("-A")]),
        )
        self.path.write_text(text)
        self.path.chmod(0o755)

    def calls(self) -> list[str]:
        """Since this was asked last."""
        found = self._calls.read_text().split() if self._calls.exists() else []
        self._calls.write_text("")
        return found


@pytest.fixture
def path(world: World, tmp_path: Path) -> DataPath:
    """The interface is served by host a, and its data path is as it should be."""
    made = DataPath(world, tmp_path)
    world.in_host("a", str(made.path), "apply")
    assert world.agent("a", "start").returncode == 0
    assert world.agent("a", "monitor", data_path=str(made.path)).returncode == 0
    assert made.calls() == ["apply", "check"]
    return made


def monitor(world: World, path: DataPath, **changes: str) -> tuple[int, str]:
    done = world.agent("a", "monitor", data_path=str(path.path), **changes)
    return done.returncode, done.stderr


@pytest.mark.parametrize(
    "damage",
    [
        f"ip link set {LINK} down",
        f"ip addr flush dev {LINK}",
        "ip route flush table 100",
        "ip route del blackhole default table 100 metric 9999",
        f"ip rule del iif {LINK}",
        f"ip rule del from {PRIVATE_IP}",
        "sysctl -qw net.ipv4.ip_forward=0",
        f"sysctl -qw net.ipv4.conf.{LINK}.rp_filter=1 net.ipv4.conf.all.rp_filter=0",
        "sysctl -qw net.ipv4.conf.all.send_redirects=1",
        "iptables -t nat -F",
        "iptables -F",
    ],
)
def test_each_damage_is_repaired_by_the_next_monitor(world: World, path: DataPath, damage: str) -> None:
    world.in_host("a", *damage.split())
    mark = world.mark()
    assert monitor(world, path) == (0, "")
    assert monitor(world, path, repair="false") == (0, "")
    path.calls()
    assert monitor(world, path) == (0, "")
    assert path.calls() == []
    assert world.actions(mark) == []
    assert world.holder() == "a"
    # The interface's own address answers across the VPC again.
    world.in_host("b", "ping", "-c1", "-W2", PRIVATE_IP)


def test_a_healthy_monitor_does_not_ask_the_command(world: World, path: DataPath) -> None:
    for _ in range(3):
        assert monitor(world, path) == (0, "")
    assert path.calls() == []
    world.in_host("a", "iptables", "-A", "INPUT", "-s", "192.0.2.1", "-j", "DROP")  # somebody else's rule
    assert monitor(world, path) == (0, "")
    assert path.calls() == ["check"]
    assert monitor(world, path) == (0, "")
    assert path.calls() == []


def test_a_probe_repairs_nothing(world: World, path: DataPath) -> None:
    world.in_host("a", "iptables", "-t", "nat", "-F")
    code, reason = monitor(world, path, CRM_meta_interval="0")
    assert code == 1
    assert "no SNAT rule" in reason
    assert path.calls() == []


def test_without_repair_what_only_the_command_knows_is_a_failure(world: World, path: DataPath) -> None:
    world.in_host("a", "iptables", "-F")
    assert monitor(world, path, repair="false") == (1, "ocf-exit-reason:missing: FORWARD\n")
    assert path.calls() == ["check"]


def test_a_failed_repair_is_a_failure_with_both_reasons(world: World, path: DataPath) -> None:
    path.path.write_text(path.path.read_text().replace("apply)", "apply) echo no such luck >&2; exit 4;; never)"))
    world.in_host("a", "iptables", "-F")
    code, reason = monitor(world, path)
    assert code == 1
    assert "missing: FORWARD" in reason
    assert "apply ended with 4: no such luck" in reason


def test_a_command_that_does_not_work_moves_nothing(world: World, path: DataPath) -> None:
    path.path.write_text("#!/bin/sh\nexit 3\n")
    world.in_host("a", "iptables", "-A", "INPUT", "-s", "192.0.2.1", "-j", "DROP")
    code, reason = monitor(world, path)
    assert code == 190
    assert "check ended with 3" in reason


def test_repairs_that_do_not_last_are_reported(world: World, path: DataPath) -> None:
    codes = []
    for _ in range(3):
        world.in_host("a", "ip", "addr", "flush", "dev", LINK)
        codes.append(monitor(world, path)[0])
    assert codes == [0, 0, 190]
    code, reason = monitor(world, path)
    assert code == 190
    assert "repaired 3 times or more within 15 min" in reason
    assert monitor(world, path, CRM_meta_interval="0") == (0, "")
    assert monitor(world, path) == (0, "")


def test_a_start_or_stop_that_is_under_way_is_given_way_to(world: World, path: DataPath) -> None:
    world.in_host("a", "ip", "addr", "flush", "dev", LINK)
    lock = os.open(f"/run/evernat-eni-{world.interface_id}.lock", os.O_RDWR)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX)
        code, reason = monitor(world, path)
    finally:
        os.close(lock)
    assert code == 1
    assert "not repaired: a start, a stop or another repair is in progress" in reason
    assert PRIVATE_IP not in world.in_host("a", "ip", "addr").stdout
    assert monitor(world, path) == (0, "")


def test_an_interface_that_was_stopped_stays_down(world: World, path: DataPath) -> None:
    assert world.agent("a", "stop", endpoint="http://10.0.1.1:9").returncode == 0
    assert monitor(world, path) == (7, "")
    assert not world.is_up("a")


def test_a_host_that_lost_its_rules_puts_them_back_to_start(world: World, path: DataPath) -> None:
    world.in_host("a", "ip", "link", "set", LINK, "down")
    world.in_host("b", "iptables", "-t", "nat", "-F")
    started = world.agent("b", "start", data_path=str(path.path))
    assert (started.returncode, started.stderr) == (0, "")
    assert path.calls() == ["apply"]
    assert world.holder() == "b"

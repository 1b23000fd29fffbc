# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the drift check with real processes: the watcher queries the emulated EC2, and the eni monitor reports drift."""

from __future__ import annotations

import os
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from lab.aws.faults import Fault
from tests.support.netns.agent_world import World, wait_for
from tests.support.netns.attrd import install_attrd

INTERVAL = 2  # seconds
ON = "the source/dest check is on"


class Checked:
    """Host a holds the ENI, and its watcher looks after it."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.name = f"barred-{os.getpid()}-drift"
        install_attrd(world)

    def watch(self, action: str, **changes: str) -> subprocess.CompletedProcess[str]:
        given = {"attribute": self.name, "check_interval": str(INTERVAL), **changes}
        return self.world.agent("a", action, agent="watch", **given)

    def monitor(self, **changes: str) -> subprocess.CompletedProcess[str]:
        return self.world.agent("a", "monitor", **changes)

    def wait_for_monitor(self, code: int) -> subprocess.CompletedProcess[str]:
        wait_for(lambda: self.monitor().returncode == code, 60, f"a monitor that ends with {code}")
        return self.monitor()

    def fault(self, kind: str, **more: Any) -> int:
        return self.world.aws.faults.add(Fault(kind, host=self.world.instance_ids["a"], **more))

    def set_check(self, on: bool) -> None:
        self.world.ec2.modify_network_interface_attribute(
            NetworkInterfaceId=self.world.interface_id, SourceDestCheck={"Value": on}
        )


@pytest.fixture
def checked(world: World) -> Iterator[Checked]:
    made = Checked(world)
    assert world.agent("a", "start").returncode == 0
    yield made
    made.watch("stop")
    made.set_check(False)
    Path(f"/run/evernat-{made.name}.watch").unlink(missing_ok=True)


def wait_for_looks(world: World, number: int) -> None:
    mark = world.mark()
    wait_for(lambda: len(world.actions(mark)) >= number, 60, f"{number} calls of the check")


def test_drift_is_detected_reported_and_cleared(checked: Checked) -> None:
    assert checked.watch("start").returncode == 0
    wait_for_looks(checked.world, 1)
    assert checked.monitor().returncode == 0
    checked.set_check(True)
    shown = checked.wait_for_monitor(190)
    assert ON in shown.stderr
    assert checked.monitor(CRM_meta_interval="0").returncode == 0  # a probe asks whether it runs
    checked.set_check(False)
    checked.wait_for_monitor(0)


def test_it_puts_right_what_it_may(checked: Checked) -> None:
    checked.set_check(True)
    mark = checked.world.mark()
    assert checked.watch("start", repair_drift="source_dest_check").returncode == 0
    wait_for(
        lambda: "ModifyNetworkInterfaceAttribute" in checked.world.actions(mark), 20, "the check to be switched off"
    )
    wait_for_looks(checked.world, 2)
    assert not checked.world.interface().source_dest_check
    checked.wait_for_monitor(0)
    assert checked.world.actions(mark).count("ModifyNetworkInterfaceAttribute") == 1


def test_while_the_api_is_down_nothing_changes(checked: Checked) -> None:
    assert checked.watch("start").returncode == 0
    checked.set_check(True)
    checked.wait_for_monitor(190)
    fault = checked.fault("error", code="UnauthorizedOperation")
    checked.set_check(False)
    wait_for_looks(checked.world, 2)
    shown = checked.monitor()
    assert shown.returncode == 190
    assert ON in shown.stderr  # what was last seen holds
    checked.world.aws.faults.remove(fault)
    checked.wait_for_monitor(0)


def test_an_api_that_is_down_is_no_drift(checked: Checked) -> None:
    checked.fault("hang", seconds=60)
    assert checked.watch("start").returncode == 0
    began = time.monotonic()
    while time.monotonic() - began < 3 * INTERVAL:
        assert checked.monitor().returncode == 0
        assert checked.watch("monitor").returncode == 0  # the rounds go on
        time.sleep(0.5)


def test_the_standby_dry_runs_a_failover_and_reports_nothing(world: World, checked: Checked) -> None:
    assert checked.watch("start").returncode == 0
    checked.set_check(True)
    checked.wait_for_monitor(190)
    assert world.agent("a", "stop").returncode == 0
    file = Path(f"/run/evernat-{world.interface_id}.drift")
    wait_for(lambda: not file.exists(), 30, "the findings to be removed")
    stopped = world.mark()  # a scan that began before the stop may run until the first dry run
    wait_for(lambda: "AttachNetworkInterface" in world.actions(stopped), 30, "the first dry run")
    mark = world.mark()
    wait_for(lambda: "AttachNetworkInterface" in world.actions(mark), 30, "a rehearsal")  # as DryRun
    assert set(world.actions(mark)) == {"DescribeNetworkInterfaces", "AttachNetworkInterface"}
    assert world.holder() is None
    assert not file.exists()


def test_validate_forgets_a_finding_that_is_over(checked: Checked) -> None:
    """Who has put it right asks at once, as the playbook `site` does, and not at the daemon's next look."""
    checked.set_check(True)
    assert checked.watch("start", check_interval="300").returncode == 0
    file = Path(f"/run/evernat-{checked.world.interface_id}.drift")
    for on, left in ((True, True), (False, False)):
        checked.set_check(on)
        file.write_text(f"{ON}\n")  # what the daemon has found a minute ago
        assert checked.watch("validate-all", OCF_CHECK_LEVEL="10", check_interval="300").returncode == 0
        assert file.exists() == left


def test_validate_forgets_that_ec2_was_away(checked: Checked) -> None:
    file = Path(f"/run/evernat-{checked.world.interface_id}.ec2")
    file.write_text("this host could not take the interface: Timeout\n")
    assert checked.watch("validate-all", OCF_CHECK_LEVEL="10").returncode == 0
    assert not file.exists()


def test_validate_names_the_right_that_is_missing(checked: Checked) -> None:
    assert checked.watch("validate-all", OCF_CHECK_LEVEL="10").returncode == 0
    tables = "rtb-0123456789abcdef0"
    checked.fault("error", action="DescribeRouteTables", code="UnauthorizedOperation")
    denied = checked.watch("validate-all", OCF_CHECK_LEVEL="10", route_tables=tables)
    assert denied.returncode == 1
    assert "UnauthorizedOperation" in denied.stderr

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test what the playbook `trial` injects, reports and cleans up after its test client or its folder has failed."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from typing import Any

import pytest

from tests.support.snapshots.flows import printed_by

pytestmark = pytest.mark.slow

DEAD = "The test client has stopped recording."
CRASH = "Reset the active node"
STOP = "Stop the active instance"
REBOOT = "Reboot the active node"
HANG = "Hang the active node"
SWITCHOVER = "Run the switchover"
INTERRUPTIONS = (CRASH, STOP, REBOOT, HANG, SWITCHOVER, "Time the EC2 calls of a failover")
REMOVE = "Remove the trial's AWS resources"
SHOW = "Show the result"


@dataclass
class Trial:
    notes: list[dict[str, Any]]
    code: int

    @property
    def tasks(self) -> list[str]:
        return [note["task"] for note in self.notes]

    @property
    def interruptions(self) -> list[str]:
        return [task for task in self.tasks if task in INTERRUPTIONS]

    @property
    def record(self) -> dict[str, Any]:
        content = self.first("Save the report")["asked"][0]["copy"]["content"]
        return json.loads(content) if isinstance(content, str) else content

    def first(self, task: str) -> dict[str, Any]:
        return self.notes[self.tasks.index(task)]

    def assert_client_is_blamed(self) -> None:
        assert self.code == 2
        assert self.notes[-1]["said"].endswith(DEAD)
        assert self.tasks.count(REMOVE) == 2  # before and after


@pytest.fixture(scope="module")
def trials(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Trial]:
    played = json.loads(printed_by("failing_trials", tmp_path_factory.mktemp("trials")))
    return {name: Trial(**each) for name, each in played.items()}


@pytest.mark.parametrize("name", ["long plan, dead at first", "one dead while another starts"])
def test_no_fault_is_injected_without_all_clients(name: str, trials: dict[str, Trial]) -> None:
    trial = trials[name]
    trial.assert_client_is_blamed()
    assert trial.interruptions == []
    assert SHOW not in trial.tasks


def test_a_fault_that_was_not_measured_is_undone_and_has_no_figures(trials: dict[str, Trial]) -> None:
    trial = trials["dead during a fault"]
    trial.assert_client_is_blamed()
    assert trial.interruptions == [CRASH, STOP]
    assert "Start the instance" in trial.tasks
    assert list(trial.record["faults"]) == ["crash"]
    assert trial.record["harm"] == []
    assert trial.record["error"].endswith(DEAD)
    assert "The trial ended early" in str(trial.first(SHOW)["said"])


def test_the_measurements_of_the_other_clients_are_kept(trials: dict[str, Trial]) -> None:
    trial = trials["one dead during a fault"]
    trial.assert_client_is_blamed()
    assert trial.interruptions == [SWITCHOVER]
    assert [run["home"] for run in trial.record["runs"]] == ["nat-a", "nat-c"]


def test_earlier_results_are_printed_even_if_they_cannot_be_saved(trials: dict[str, Trial]) -> None:
    trial = trials["dead between faults"]
    assert (trial.code, trial.interruptions) == (2, [CRASH])
    assert trial.tasks.count(REMOVE) == 2
    lines = trial.first(SHOW)["said"]
    assert lines[1].split()[:4] == ["crash", "1", "2.5", "s"]
    assert "  Do ICMP errors reach the clients? Path MTU discovery needs them. yes" in lines


def test_the_results_are_reported_even_if_the_clean_up_fails(trials: dict[str, Trial]) -> None:
    trial = trials["unhealthy, clean-up fails"]
    assert trial.code == 2
    assert len(trial.record["runs"]) == 4


@pytest.mark.parametrize("name", ["unwritable", "unwritable in check mode"])
def test_an_unwritable_folder_stops_the_trial_before_any_change(name: str, trials: dict[str, Trial]) -> None:
    trial = trials[name]
    assert (trial.code, trial.tasks[-1]) == (2, "Check that the report can be saved")
    assert not {REMOVE, "Ask for confirmation", "Start the server"} & set(trial.tasks)


@pytest.mark.parametrize("task", ["Start the server", "Start a client in each of the subnets"])
def test_the_test_instances_outlast_a_long_plan(task: str, trials: dict[str, Trial]) -> None:
    trial = trials["long plan, dead at first"]
    assert "It takes about 273 minutes." in str(trial.first("Show the test plan")["said"])
    script = trial.first(task)["asked"][0]["ec2_instance"]["user_data"]
    assert re.findall(r"(?:shutdown -h \+|sleep |--seconds )(\d+)", script) == ["1092", "1092", "65520"]


def test_the_record_is_not_in_memory(trials: dict[str, Trial]) -> None:
    note = trials["long plan, dead at first"].first("Start a client in each of the subnets")
    assert "cd /var/lib/" in note["asked"][0]["ec2_instance"]["user_data"]


def test_a_fault_does_not_wait_for_the_state_of_the_cluster(trials: dict[str, Trial]) -> None:
    trial = trials["unhealthy, clean-up fails"]
    for fault in (REBOOT, CRASH, HANG, STOP):
        assert trial.tasks[trial.tasks.index(fault) - 1] == "Check that the client's traffic flows"
        assert "until" not in trial.first(fault)["how"]

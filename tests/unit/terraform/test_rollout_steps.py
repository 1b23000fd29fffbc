# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a rollout's steps do not disturb the active node: no failback during a change, and no DHCP on a new ENI."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import Mock, call

import pytest
from rollout import node as node_module
from rollout import packages, steps
from rollout.commands import CommandError
from rollout.decisions import Step
from rollout.model import Report
from rollout.node import HOTPLUG_RULES, UNMANAGED_ENI_FILES

from evernat.health import collector
from evernat.state import change_marker
from lab import ROOT
from tests.support.node.recorded import changed


@pytest.mark.parametrize("step", [Step.APPLY_IN_TURN, Step.APPLY])
def test_failback_is_suspended_until_a_failed_change_is_rolled_back(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, step: Step
) -> None:
    monkeypatch.setattr(change_marker, "MARKER_FILE", str(tmp_path / "changing"))
    monkeypatch.setattr(steps.time, "sleep", Mock())
    node = Mock(**{"status.return_value": {"hosts": [{"name": "nat-a", "ready": True}]}})
    node.configure.side_effect = [CommandError("ansible-playbook", "failed"), None]
    rollout = steps.Steps("nat-a", Report(instance_id="i-1"), node, Mock(), Mock(), Mock())
    with pytest.raises(CommandError):
        rollout.run(step, Mock())
    assert change_marker.is_set()
    rollout.run(step, Mock())
    assert not change_marker.is_set()


@pytest.mark.parametrize(
    "files", ["roles/cluster/tasks/*_change.yml", "playbooks/configure.yml", "roles/cluster/tasks/upgrade.yml"]
)
def test_the_playbooks_use_the_same_marker(files: str) -> None:
    text = "".join(file.read_text() for file in ROOT.glob(files))
    assert text.count(f" {change_marker.MARKER_FILE}\n") == 2


def test_the_role_takes_over_the_files_that_leave_the_eni_unmanaged() -> None:
    role = ROOT / "roles/router"
    code = (role / "tasks/data_path.yml").read_text() + (role / "vars/main.yml").read_text()
    assert [path for path in (*HOTPLUG_RULES, *UNMANAGED_ENI_FILES) if f" {path}\n" not in code] == []
    for text, name in zip(UNMANAGED_ENI_FILES.values(), ("05-evernat.network", "cloud.cfg"), strict=True):
        template = (role / f"templates/other_tools/{name}.j2").read_text()
        assert {*text.format(mac="{{ __router_macs | join(' ') }}").splitlines()} <= {*template.splitlines()}


def test_the_packages_are_saved_despite_one_throttled_request(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    for name, stand_in in {"_installed": set, "run": Mock(), "_copy_indexes": Path.mkdir, "_download": Mock()}.items():
        monkeypatch.setattr(packages, name, stand_in)
    monkeypatch.setattr("time.sleep", Mock())
    (tmp_path / "image.json").write_text("[]")
    bucket = Mock(**{"put.side_effect": [OSError("S3 answered 503"), None]})
    packages.Packages(bucket, tmp_path, "ami-1").save_mirror("digest")
    assert bucket.put.call_count == 2


@pytest.fixture
def instance(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Mock:
    """The standby nat-b. `take` reads the cluster's state, and `cloud` is AWS."""
    instance = Mock(**{"take.return_value": [changed("nat-b")]})
    monkeypatch.setattr(change_marker, "MARKER_FILE", str(tmp_path / "changing"))
    monkeypatch.setattr(steps.time, "sleep", instance.sleep)
    monkeypatch.setattr(collector, "take", instance.take)
    monkeypatch.setattr(node_module, "run", instance.command)
    monkeypatch.setattr(node_module, "metadata", str)
    monkeypatch.setattr(node_module, "DRAIN_TIMEOUT_SECONDS", 0, raising=False)
    node = node_module.Node("nat-b", Mock())
    instance.steps = steps.Steps("nat-b", Report(instance_id="i-1"), node, Mock(), instance.cloud, Mock())
    return instance


def test_an_outdated_instance_reads_the_cluster_immediately_before_it_terminates(instance: Mock) -> None:
    instance.steps.run(Step.REPLACE, Mock())
    assert [name for name, _arguments, _options in instance.mock_calls] == [
        "command",
        "sleep",
        "take",
        "cloud.terminate",
    ]
    assert change_marker.is_set()


@pytest.mark.parametrize(
    ("state", "reason"),
    [
        ({"pair": {"holder": "nat-b"}}, "it is active"),
        ({"pair": {"holder": ""}}, "no node is active"),
        ({"unresponsive": ["nat-a"]}, "nat-a does not respond"),
    ],
)
def test_an_outdated_instance_stays_until_its_failed_peer_is_back(instance: Mock, state: dict, reason: str) -> None:
    instance.take.return_value = [changed("nat-b", **state)]
    with pytest.raises(CommandError, match=f"was not terminated, because {reason}"):
        instance.steps.run(Step.REPLACE, Mock())
    assert (instance.cloud.terminate.called, change_marker.is_set()) == (False, False)
    instance.take.return_value = [changed("nat-b")]
    instance.steps.run(Step.REPLACE, Mock())
    assert instance.cloud.terminate.called


def test_an_instance_that_has_not_joined_is_discarded_without_a_wait(instance: Mock) -> None:
    instance.steps.run(Step.DISCARD, Mock())
    assert [name for name, _arguments, _options in instance.mock_calls] == ["cloud.terminate"]


def test_a_removed_instance_leaves_without_a_wait(
    instance: Mock, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    (tmp_path / "corosync.conf").touch()
    monkeypatch.setattr(node_module, "COROSYNC_FILE", tmp_path / "corosync.conf")
    monkeypatch.setattr(node_module, "STATE_DIR", tmp_path)
    instance.steps.run(Step.LEAVE, Mock())
    assert instance.mock_calls == [call.command("systemctl", "stop", "pacemaker.service", "corosync.service")]

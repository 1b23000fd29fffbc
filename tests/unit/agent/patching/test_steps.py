# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test what a patched node reports when it fails the test with traffic."""

import subprocess
from types import SimpleNamespace

import pytest

from evernat.health import collector, saved_config
from evernat.patching import steps
from evernat.state import path_failure
from evernat.util import process
from tests.support.virtual_time import VirtualClock


@pytest.mark.parametrize("exit_code", [0, 1])
def test_a_failed_proof_reports_whether_the_traffic_has_left(monkeypatch, exit_code):
    def run(argv, _seconds):
        code = exit_code if "--from" in argv else int("trace" in argv)
        return subprocess.CompletedProcess(argv, code, '{"text": "done"}', "")

    monkeypatch.setattr(process, "run", run)
    monkeypatch.setattr(collector, "take", lambda is_root: [])
    monkeypatch.setattr(saved_config, "settings_here", lambda: [SimpleNamespace()])
    monkeypatch.setattr(steps, "RETRY_SECONDS", 0)
    with pytest.raises(steps.StepError, match=steps.NOT_FORWARDED) as failure:
        steps.prove("nat-b", is_home=False)
    assert ("It may still be active" in str(failure.value)) == bool(exit_code)


@pytest.fixture
def node(monkeypatch):
    """A node with two egress IPs. `failing` is the `evernat` command that fails."""
    node = SimpleNamespace(failing="", records={})

    def run(argv, _seconds):
        has_failed = argv[1] == node.failing and "--from" not in argv
        if has_failed and node.failing == "move":
            node.records["eip-1"] = "no traffic has arrived"  # the agent's rollback
        return subprocess.CompletedProcess(argv, int(has_failed), '{"text": "rolled back"}', "")

    snapshots = [SimpleNamespace(settings=SimpleNamespace(service_id=each)) for each in ("eip-1", "eip-2")]
    monkeypatch.setattr(process, "run", run)
    monkeypatch.setattr(collector, "take", lambda is_root: snapshots)
    monkeypatch.setattr(saved_config, "settings_here", lambda: snapshots)
    monkeypatch.setattr(path_failure, "read", lambda service_id: node.records.get(service_id, ""))
    monkeypatch.setattr(path_failure, "record", node.records.__setitem__)
    monkeypatch.setattr(path_failure, "clear", node.records.pop)
    monkeypatch.setattr(steps, "time", VirtualClock())
    return node


@pytest.mark.parametrize("failing", ["move", "trace"])
@pytest.mark.parametrize("records", [{}, {"eip-2": "clients get no replies"}], ids=["healthy", "broken"])
def test_the_updates_are_blamed_only_if_the_node_had_no_path_failure(node, failing, records):
    node.failing = failing
    node.records.update(records)
    with pytest.raises(steps.StepError) as failure:
        steps.prove("nat-b", is_home=False)
    assert len(node.records) == 2
    for text in (str(failure.value), *node.records.values()):
        assert ("after its updates" in text, "before this run" in text) == (not records, bool(records))

    node.failing = ""
    steps.prove("nat-b", is_home=False)
    assert node.records == {}


def test_a_proof_clears_the_record_of_an_earlier_release(node):
    node.records["eip-2"] = "did not forward traffic after its updates: clients get no replies"
    steps.prove("nat-b", is_home=False)
    assert node.records == {}

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The warnings change-failed and not-syncing, from the file that the Terraform module's program writes."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from evernat.cli import move_plan, status
from evernat.health import collector, metrics, notify, troubles
from evernat.health.snapshot import Snapshot
from evernat.state import managed, terraform
from tests.support.node.fake_host import ZONES, Host
from tests.support.node.recorded import seen, seen_in_zones

FAILED = {"revision": "4f2c81d09a3e", "host": "nat-b", "reason": "router_mark: 0 is not in 1 to 255."}
NOW = 1_800_000_000.0


def with_file(content: Any, surveys: list[Snapshot] | None = None) -> list[Snapshot]:
    Path(terraform.STATUS_FILE).write_bytes(content if isinstance(content, bytes) else json.dumps(content).encode())
    surveys = surveys or [seen()]
    for each in surveys:
        each.tool, each.terraform, each.at = managed.TERRAFORM, terraform.read(), NOW
    return surveys


def test_a_failed_change_names_the_instance_the_reason_and_the_fix() -> None:
    (trouble,) = troubles.find_all(with_file({"checked": NOW, "failed": FAILED}))
    assert (trouble.kind, trouble.level) == ("change-failed", "warning")
    assert trouble.text == (
        "the last terraform apply (revision 4f2c81d09a3e) could not be applied on nat-b: router_mark: 0 is not in 1 to"
        " 255. The instances keep the last working configuration"
    )
    assert "journalctl -u evernat-apply" in trouble.remedy


@pytest.mark.parametrize("text", ["a\nCRITICAL b\r\x1b[2J\x9b\u202e\ud800\x00{host}", "x" * 100_000, 7, None, ["a"]])
def test_text_from_another_instance_becomes_one_bounded_line(text: Any) -> None:
    (trouble,) = troubles.find_all(with_file({"failed": dict.fromkeys(FAILED, text)}))
    assert trouble.text.isascii()
    assert trouble.text.isprintable()
    assert len(trouble.text) < 450


@pytest.mark.parametrize(
    ("age", "uptime", "kinds"), [(2399, 9000, []), (2401, 9000, ["not-syncing"]), (9000, 2399, []), (-60, 9000, [])]
)
def test_not_syncing_needs_40_minutes_of_both_silence_and_uptime(age: int, uptime: int, kinds: list[str]) -> None:
    surveys = with_file({"checked": NOW - age, "failed": None})
    surveys[0].uptime = uptime
    assert [each.kind for each in troubles.find_all(surveys)] == kinds


@pytest.mark.parametrize(
    "content",
    [b"", b"{", b"\xff", b"[" * 100_000, [], {"checked": "x", "groups": 1, "failed": 1}, b'{"checked": NaN}'],
    ids=range(7),
)
def test_a_malformed_file_is_no_warning(content: Any) -> None:
    assert troubles.find_all(with_file(content)) == []


@pytest.mark.parametrize("has_zones", [False, True])
def test_both_warnings_reach_json_metrics_and_events_once(has_zones: bool) -> None:
    surveys = with_file({"checked": 0, "failed": FAILED}, seen_in_zones() if has_zones else None)
    found = troubles.find_all(surveys)
    data = status.as_data(surveys, found)
    kinds = ["change-failed", "not-syncing"]
    assert [(each["kind"], each["service"]) for each in data["troubles"]] == [(kind, None) for kind in kinds]
    assert [host["ready"] for host in data["hosts"]] == [True, True]
    assert status.exit_code(surveys[0], found) == status.WARNING
    raised = [labels for labels, value in metrics._troubles(surveys) if value]
    assert raised == [{"home": "", "kind": kind, "level": "warning"} for kind in kinds]
    assert [notify._event(each, surveys[0])["kind"] for each in found if notify._is_ours(each, surveys)] == kinds


@pytest.mark.parametrize("is_ready", [True, False])
def test_neither_is_a_reason_against_a_switchover(is_ready: bool) -> None:
    (found,) = with_file({"checked": 0, "failed": FAILED}, [seen("nat-b")])
    assert found.cluster
    found.cluster.accepts_move_requests, found.cluster.takers["nat-b"] = True, is_ready
    reasons = move_plan.find_blockers(move_plan.Move(found, "nat-a", "nat-b"))
    assert [reason.partition(":")[0] for reason in reasons] == ([] if is_ready else ["nat-b could not take over"])


@pytest.mark.parametrize("tool", managed.TOOLS)
def test_the_survey_reads_the_tool_the_ports_and_the_state(tool: str, monkeypatch: pytest.MonkeyPatch) -> None:
    with_file({"failed": FAILED})
    Path(managed.MANAGED_BY_FILE).write_text(tool)
    Path(collector.SYNC_PORTS_FILE).write_text("3790-3792\n")
    monkeypatch.setattr(collector, "_ask_all", lambda deadline: {"cib": (1, "")})
    monkeypatch.setattr(collector, "_take", lambda *arguments: Snapshot())
    (found,) = collector.take(False)
    assert (found.tool, found.sync_ports, found.terraform.failed) == (tool, "3790-3792", tool == "terraform")


def test_the_state_is_not_part_of_the_image_revision(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    from ansible_collections.evernat.aws.plugins.module_utils._impl import host_revision

    monkeypatch.undo()
    for path in (terraform.STATUS_FILE, managed.MANAGED_BY_FILE):
        (tmp_path / path[1:]).parent.mkdir(parents=True)
        (tmp_path / path[1:]).touch()
    assert host_revision.files(tmp_path) == [f"{tmp_path}{managed.MANAGED_BY_FILE}"]


@pytest.mark.parametrize(
    ("members", "expected"),
    [(["nat-a", "nat-c"], ["nat-a"]), (["nat-c"], ["nat-a", "nat-b"]), (None, ["nat-a", "nat-b"])],
)
def test_the_health_checks_omit_a_zone_that_is_being_removed(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, members: Any, expected: list[str]
) -> None:
    Host(monkeypatch, tmp_path).outputs.update(ZONES)
    monkeypatch.setattr(managed, "read_tool", lambda: managed.TERRAFORM)
    Path(terraform.STATUS_FILE).write_text(json.dumps({"members": members}))
    assert [each.service.name for each in collector.take(True)] == expected

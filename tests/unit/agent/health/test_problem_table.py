# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the table of problems against the commands that read it, and the warnings about patching."""

from __future__ import annotations

import re

import pytest

from _evernat_core import problems
from _evernat_core.maintenance_window import WEEK, Window
from evernat.cli import move_plan, status
from evernat.health import alarms, catalog, fixes, troubles
from evernat.pacemaker.names import PATH_FAILED
from evernat.patching import obstacles
from evernat.state import managed, patching, support
from tests.support.node.recorded import NOW, changed

SWITCHOVER = (problems.MOVE, problems.DRAIN, problems.ENI_MOVE)
# What a fix can ask for, and the operations that this needs. `verify` in a fix is a diagnosis, and may fail.
NEEDS = {
    r"evernat\.aws\.upgrade": (problems.VERIFY, *SWITCHOVER),
    r"evernat patch --now|cluster_maintenance_window": (problems.WINDOW, *SWITCHOVER),
    r"switch over|evernat move": (problems.VERIFY, *SWITCHOVER),
    r"one instance at a time|replace the instances": (problems.DRAIN, problems.ENI_MOVE, problems.ROLLOUT),
    r"terraform apply": (problems.ROLLOUT,),
}


@pytest.mark.parametrize("tool", managed.TOOLS)
def test_no_problem_blocks_its_own_fix(tool):
    fix_of = {kind: fixes.BY_KIND[tool].get(kind, row.fix) for kind, row in problems.KINDS.items()}
    needs = [
        (kind, operation)
        for kind, fix in fix_of.items()
        for pattern, operations in NEEDS.items()
        if re.search(pattern, fix)
        for operation in operations
    ]
    assert {kind for kind, _operation in needs} >= {"fast-path", "path-failed", "patch-failed", "updates", "reboot"}
    assert [each for each in needs if problems.blocks(*each)] == []


def test_a_row_needs_every_column():
    assert problems.Kind._field_defaults == {}


def test_a_kind_of_another_release_fails_a_verification():
    assert problems.blocks("unknown", problems.VERIFY)


@pytest.mark.parametrize("kind", problems.KINDS)
def test_the_commands_on_a_node_follow_the_table(kind, monkeypatch):
    seen, row = changed("nat-b"), problems.KINDS[kind]
    monkeypatch.setattr(troubles, "find", lambda snapshot: [catalog.Trouble(kind, "nat-b", "a problem")])
    switchover = move_plan.Move(seen, "nat-a", "nat-b")
    assert troubles.is_ready(seen, "nat-b") == row.is_ready
    assert bool(obstacles.of_cluster([seen], False)) == (problems.WINDOW in row.blocks)
    assert bool(move_plan.find_blockers(switchover)) == bool({problems.MOVE, problems.ENI_MOVE} & {*row.blocks})
    assert bool(move_plan.find_blockers(switchover, True)) == bool({problems.DRAIN, problems.ENI_MOVE} & {*row.blocks})


def test_a_standby_that_has_failed_to_forward_is_not_ready_but_accepts_a_switchover():
    seen = changed("nat-b")
    seen.cluster.hosts["nat-b"].attributes[PATH_FAILED] = "1"
    found = troubles.find(seen)
    assert [*alarms.values_of(seen, found, troubles.is_ready(seen, "nat-b")).values()] == [0, 0]
    assert found[0].text.endswith("it takes over only if nat-a goes down or no client can connect")
    standby = status.hosts_as_data([seen])[1]
    assert (standby["ready"], standby["takes_over"]) == (False, True)
    assert status.role(seen, "nat-b").startswith("NOT ready")
    assert move_plan.find_blockers(move_plan.Move(seen, "nat-a", "nat-b")) == []


@pytest.mark.parametrize(
    ("progress", "window_age", "kinds"),
    [
        ({"last_run": -20, "last_result": patching.SUCCEEDED}, 30, ["unpatched"]),
        ({"last_run": -3, "last_result": patching.SUCCEEDED}, 30, []),
        ({"last_run": -1, "last_result": patching.SKIPPED, "last_success": -4}, 30, ["patch-failed", "unpatched"]),
        ({}, 4, ["unpatched"]),
        ({}, 1, []),
    ],
)
def test_weeks_without_a_successful_run_are_a_warning(progress, window_age, kinds):
    """The numbers are weeks."""
    seen = changed()
    seen.patch_settings = patching.Settings(Window(0, 7200), "needed", 600, NOW - window_age * WEEK)
    times = {name: int(NOW + each * WEEK) for name, each in progress.items() if isinstance(each, int)}
    seen.patch_progress = patching.Progress(**{**progress, **times})
    assert [(each.kind, each.level) for each in troubles.find(seen)] == [(kind, catalog.WARNING) for kind in kinds]


@pytest.mark.parametrize(
    ("codename", "today", "is_warned"),
    [
        ("bookworm", 1837000000, False),
        ("bookworm", 1839000000, True),
        ("forky", 1999000000, False),
        ("x", 1999e6, False),
    ],
)
def test_the_end_of_debians_support_is_announced(monkeypatch, tmp_path, codename, today, is_warned):
    """Debian 12's long-term support ends at about 1846000000, and the notice is 90 days."""
    (tmp_path / "os-release").write_text(f'NAME="Debian GNU/Linux"\nVERSION_CODENAME={codename}\nID=debian\n')
    (tmp_path / "debian.csv").write_text(
        "version,codename,series,created,release,eol,eol-lts,eol-elts\n"
        "12,Bookworm,bookworm,2021-08-14,2023-06-10,2026-07-11,2028-06-30,2033-06-30\n"
        "14,Forky,forky,2025-08-09\n"
    )
    monkeypatch.setattr(support, "OS_RELEASE_FILE", str(tmp_path / "os-release"))
    monkeypatch.setattr(support, "RELEASES_FILE", f"{tmp_path}/{{}}.csv")
    texts = [each.text for each in troubles.find(changed(at=today, end_of_support=support.read()))]
    assert texts == ["nat-a runs Debian 12, which gets no security updates after 2028-06-30"] * is_warned

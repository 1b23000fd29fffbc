# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""When the module nat_cluster fails, and what it calls a change."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.modules import nat_cluster
from ansible_collections.evernat.aws.tests.unit.plugins.modules.stand_in import Module

DIFFERS = {"sh -c": (1, "<diff/>", ""), "cibadmin --query": (0, '<cib dc-uuid="1">', "")}
BROKEN, PATCH = (2, "", "broken"), {"patch": "compare"}


@pytest.mark.parametrize("said", [(0, "", ""), BROKEN, (2, "broken", ""), (2, "Reloading", "broken")])
def test_the_next_run_knows_whether_corosync_has_read_its_settings(said: tuple[int, str, str], tmp_path: Path) -> None:
    result = Module({"corosync-cfgtool": said}).run(nat_cluster, reread=str(tmp_path / "read"), timeout=0)
    assert (tmp_path / "read").exists() == result.get("changed", False) == (said[0] == 0)
    assert result.get("msg", "").endswith("within 0 s: broken") == (said[0] != 0)


@pytest.mark.parametrize(
    ("given", "said", "told"),
    [
        ({"forget": ["nat-c"]}, {"crm_node": BROKEN}, "did not forget nat-c within 0 s: broken"),
        ({"forget": ["nat-c"]}, {"crm_node": (1, "", "")}, "did not forget nat-c within 0 s: nothing was said"),
        (PATCH, {"sh -c": BROKEN}, "could not be compared within 0 s: broken"),
        ({"forget": ["nat-c", "nat-d"]}, {"crm_node --force --remove nat-d": BROKEN}, "did not forget nat-d"),
        ({"status": "/evernat"}, {"/evernat": (2, '{"troubles": [{"text": "a"}, {"text": "b"}]}', "")}, "says: a; b"),
        (PATCH, {"cibadmin --query": (0, "<cib>", "")}, "did not elect one of them"),
        (PATCH, {"cibadmin --patch": BROKEN}, "broken"),
        ({"status": "/evernat"}, {"/evernat": (2, '{"troubles": [{"text": "no route"}]}', "")}, "says: no route"),
    ],
)
def test_a_step_that_is_not_done_fails_and_says_why(given: dict[str, Any], said: dict[str, Any], told: str) -> None:
    assert told in Module({**DIFFERS, **said}).run(nat_cluster, timeout=0, **given)["msg"]


@pytest.mark.parametrize("given", [{"forget": ["nat-c"]}, PATCH])
def test_check_mode_tells_of_each_change(given: dict[str, Any]) -> None:
    assert Module(DIFFERS, check_mode=True).run(nat_cluster, **given)["changed"] is True


@pytest.mark.parametrize(("code", "diff"), [(1, {"prepared": "<diff/>"}), (0, None)])
def test_the_diff_is_the_patch_if_one_is_needed(code: int, diff: Any) -> None:
    assert Module({"sh -c": (code, "<diff/>", "")}, check_mode=True).run(nat_cluster, **PATCH).get("diff") == diff


def test_members_may_be_named_in_any_order() -> None:
    module = Module({"crm_node": (0, "nat-b nat-c nat-a", "")})
    assert "failed" not in module.run(nat_cluster, members=["nat-c", "nat-a", "nat-b"], timeout=0)


def test_an_older_schema_is_only_a_warning() -> None:
    module = Module({**DIFFERS, "cibadmin --upgrade": BROKEN})
    assert module.run(nat_cluster, **PATCH)["changed"] is True
    assert module.warnings == ["Pacemaker's settings keep their older schema: broken"]

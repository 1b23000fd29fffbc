# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the failures and change reporting of the module nat_cluster."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.modules import nat_cluster

from tests.support.plugins.fake_module import Module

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
        ({"forget": ["nat-c"]}, {"crm_node": BROKEN}, "did not remove nat-c within 0 s: broken"),
        ({"forget": ["nat-c"]}, {"crm_node": (1, "", "")}, "did not remove nat-c within 0 s: no output"),
        (PATCH, {"sh -c": BROKEN}, "could not be compared within 0 s: broken"),
        ({"forget": ["nat-c", "nat-d"]}, {"crm_node --force --remove nat-d": BROKEN}, "did not remove nat-d"),
        (
            {"status": "/evernat"},
            {"/evernat": (2, '{"troubles": [{"text": "a"}, {"text": "b"}]}', "")},
            "reports: a; b",
        ),
        (PATCH, {"cibadmin --query": (0, "<cib>", "")}, "did not elect a DC"),
        (PATCH, {"cibadmin --patch": BROKEN}, "broken"),
        ({"status": "/evernat"}, {"/evernat": (2, '{"troubles": [{"text": "no route"}]}', "")}, "reports: no route"),
    ],
)
def test_an_unfinished_step_fails_and_reports_why(given: dict[str, Any], said: dict[str, Any], told: str) -> None:
    assert told in Module({**DIFFERS, **said}).run(nat_cluster, timeout=0, **given)["msg"]


@pytest.mark.parametrize("given", [{"forget": ["nat-c"]}, PATCH])
def test_check_mode_reports_each_change(given: dict[str, Any]) -> None:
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
    assert module.warnings == ["The CIB schema could not be upgraded: broken"]


class Changing(Module):
    """A node on which a command gives the next of several answers each time, and then repeats the last."""

    def __init__(self, answers: dict[str, list[tuple[int, str, str]]]) -> None:
        super().__init__({})
        self._answers = {"cibadmin --query": [DIFFERS["cibadmin --query"]], **answers}
        self.patches: list[str] = []

    def run_command(self, command: Any, check_rc: bool = False, data: str = "") -> tuple[int, str, str]:
        words = " ".join(command)
        self.commands.append(words)
        self.patches += [data] if "--patch" in command else []
        left = next((left for start, left in self._answers.items() if words.startswith(start)), [(0, "", "")])
        return left.pop(0) if len(left) > 1 else left[0]


FIRST, SECOND, NO_DIFFERENCE = (1, "<first/>", ""), (1, "<second/>", ""), (0, "", "")


@pytest.fixture(autouse=True)
def _no_pause(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(nat_cluster, "POLL_SECONDS", 0)


@pytest.mark.parametrize(
    ("comparisons", "sent"),
    [
        pytest.param([FIRST, NO_DIFFERENCE], [], id="another node patched before the second comparison"),
        pytest.param([FIRST, FIRST, NO_DIFFERENCE], ["<first/>"], id="another node applied the same patch first"),
        pytest.param([FIRST, FIRST, SECOND], ["<first/>", "<second/>"], id="another node applied another patch"),
        pytest.param([(1, "", "busy"), FIRST], ["<first/>", "<first/>"], id="a failed comparison exits with 1"),
    ],
)
def test_nodes_that_patch_at_the_same_time_all_succeed(comparisons: list[Any], sent: list[str]) -> None:
    module = Changing({"sh -c": [*comparisons], "cibadmin --patch": [BROKEN, NO_DIFFERENCE]})
    assert "failed" not in module.run(nat_cluster, timeout=5, **PATCH)
    assert module.patches == sent


def test_a_joining_node_compares_only_after_the_election() -> None:
    module = Changing({"cibadmin --query": [BROKEN, (0, "<cib>", ""), DIFFERS["cibadmin --query"]]})
    assert module.run(nat_cluster, timeout=5, **PATCH)["changed"] is False
    assert module.commands == [*["cibadmin --query"] * 3, 'sh -c eval "$(cat)"']


@pytest.mark.parametrize(("known", "fails"), [("1 nat-a member\n", False), ("1 nat-a member\n3 nat-c lost\n", True)])
def test_a_node_that_another_one_has_removed_counts_as_removed(known: str, fails: bool) -> None:
    module = Module({"crm_node --force": BROKEN, "crm_node --list": (0, known, "")})
    assert module.run(nat_cluster, forget=["nat-c"], timeout=0).get("failed", False) == fails


def test_a_reload_that_collides_with_another_one_is_retried(tmp_path: Path) -> None:
    module = Changing({"corosync-cfgtool": [BROKEN, NO_DIFFERENCE]})
    assert "failed" not in module.run(nat_cluster, reread=str(tmp_path / "read"), timeout=5)


def cib(call: int = 5, operation: str = "monitor", code: int = 0, crmd: str = "1797547335") -> tuple[int, str, str]:
    """Return a CIB with this last operation of eip-a on nat-a."""
    sets = "".join(
        f'<instance_attributes id="eip-a-{each}"><nvpair id="{each}-subnet" name="subnet"/>'
        f'<nvpair id="{each}-peer_ip" name="peer_ip"/></instance_attributes>'
        for each in ("params", "on-nat-a", "on-nat-b")
    )
    text = f"""<cib dc-uuid="1"><configuration><resources><primitive id="eip-a">{sets}</primitive></resources>
        </configuration><status><node_state uname="nat-a" crmd="{crmd}">
        <lrm_resource id="eip-a" provider="evernat" type="eip">
        <lrm_rsc_op id="eip-a_last_failure_0" operation="monitor" interval="0" call-id="5" rc-code="0"/>
        <lrm_rsc_op id="eip-a_last_0" operation="{operation}" interval="0" call-id="{call}" rc-code="{code}"
        op-force-restart="  subnet gateway  "/></lrm_resource></node_state></status></cib>"""
    return 0, text, ""


def diff(*changes: str) -> tuple[int, str, str]:
    """Return a patch. Each change has an operation, a parameter set and a parameter."""
    text = ""
    for operation, where, name in map(str.split, changes):
        path = f"/cib/configuration/resources/primitive[@id='eip-a']/instance_attributes[@id='eip-a-{where}']"
        if operation == "create":
            text += f'<change operation="create" path="{path}"><nvpair name="{name}"/></change>'
        else:
            text += f"""<change operation="{operation}" path="{path}/nvpair[@id='{where}-{name}']"/>"""
    return 1, f"<diff>{text}</diff>", ""


RELOADABLE = "modify params peer_ip"


@pytest.mark.parametrize(
    ("last", "changes", "is_protected"),
    [
        ({}, [RELOADABLE], True),
        ({"code": 190}, ["delete on-nat-a peer_ip"], True),
        ({}, ["create params route_tables", "move params subnet", "modify on-nat-b subnet"], True),
        ({}, [RELOADABLE, "modify on-nat-a subnet"], False),
        ({}, [RELOADABLE, "create params gateway"], False),
        ({}, ["modify on-nat-b peer_ip"], False),
        ({"operation": "start"}, [RELOADABLE], False),
        ({"crmd": "online"}, [RELOADABLE], True),
        ({"crmd": "0"}, [RELOADABLE], False),
        ({"code": 7}, [RELOADABLE], False),
    ],
    ids=str,
)
def test_a_probed_resource_is_unmanaged_during_a_reloadable_change(
    last: dict[str, Any], changes: list[str], is_protected: bool
) -> None:
    answers = [*[cib(**last)] * 3, cib(-1, code=193), cib(9)]
    module = Changing({"sh -c": [*[diff(*changes)] * 2, diff()], "cibadmin --query": answers})
    assert "failed" not in module.run(nat_cluster, timeout=5, **PATCH)
    steps = " ".join(command.split()[1] for command in module.commands[5:])
    protected = "--modify --patch --refresh --query --query --query -c --patch"
    assert (steps, module.warnings) == (protected if is_protected else "--patch", [])


def test_a_resource_is_managed_again_if_its_probe_does_not_finish() -> None:
    module = Changing({"sh -c": [*[diff(RELOADABLE)] * 2, diff()], "cibadmin --query": [cib()]})
    module.run(nat_cluster, timeout=0, **PATCH)
    assert (len(module.patches), len(module.warnings)) == (2, 1)


def test_nothing_is_patched_if_the_restart_cannot_be_prevented() -> None:
    module = Changing({"sh -c": [diff(RELOADABLE)], "cibadmin --query": [cib()], "cibadmin --modify": [BROKEN]})
    assert module.run(nat_cluster, timeout=0, **PATCH)["msg"].endswith("would restart eip-a: broken")
    assert module.patches == []

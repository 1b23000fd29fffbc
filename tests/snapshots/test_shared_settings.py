# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a run without all nodes may repair one, but not change what they share. The files are the roles' own."""

from __future__ import annotations

import functools
import json
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.action import nat_host_preflight
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import existing
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules.shared import VARIABLES

from tests.support.plugins.fake_host import action, said
from tests.support.plugins.role_variables import inside
from tests.support.settings.examples import EXAMPLES
from tests.support.snapshots.flows import printed_by
from tests.support.snapshots.inventories import EXISTING, FENCED, ZONES
from tests.support.snapshots.world import FACTS

ROLES = ["router", "cluster", "monitoring"]
CONF, KEY, CIB = "/etc/corosync/corosync.conf", "/etc/corosync/authkey", "/var/lib/pacemaker/cib/cib.xml"
CONNTRACKD = "/etc/conntrackd/conntrackd.conf"
INVENTORIES = {"eni": EXISTING["evernat_hosts"]["vars"], "zones": ZONES["evernat_hosts"]["vars"]}
TABLE = {"router_table": 301, "cluster_route_table": 301}
PRIORITY = {"router_rule_priority": 311, "cluster_rule_priority": 311}
REPLICATION = {"router_replication": False, "cluster_replication": False}
# For each shared variable, the variables that change it.
CHANGES = {
    **{name: each for each in (TABLE, PRIORITY, REPLICATION) for name in each},
    "router_sync_port": {"router_sync_port": 3790},
    "cluster_authkey": {"cluster_authkey": "another-" * 32},
    "cluster_token": {"cluster_token": 2000},
    "cluster_consensus": {"cluster_consensus": 0},
    "cluster_knet_ping": {"cluster_knet_ping": EXAMPLES["cluster_knet_ping"]},
    "cluster_wait_for_all": {"cluster_wait_for_all": False},
    "cluster_fencing": FENCED,
}
SHARED = [name for names in VARIABLES.values() for name in names]


@functools.cache
def all_files() -> dict[str, dict[str, str]]:
    with tempfile.TemporaryDirectory() as work:
        return json.loads(printed_by("node_files", Path(work)))


def files_of(topology: str) -> dict[str, str]:
    return all_files()[topology]


def variables_of(topology: str, given: Mapping[str, Any]) -> dict[str, Any]:
    """Return the variables that the playbook configure gives nat-a."""
    typed = {**INVENTORIES[topology], **given}
    derived = existing.variables({name.removeprefix("cluster_"): value for name, value in typed.items()}, "nat-a")
    facts = {name.removeprefix("ansible_"): value for name, value in FACTS.items()}
    variables = {**typed, **derived, "ansible_facts": facts}
    for role in ROLES:
        variables = inside(role, variables, "nat-a")
    return {**variables, **given}


def error(
    root: Path,
    given: Mapping[str, Any],
    topology: str = "eni",
    damage: Mapping[str, str | None] = {},
    skipped: Sequence[str] = (),
    **magic: Any,
) -> str:
    """Return the error of a run on nat-a alone, or "". `damage` replaces or deletes the node's files."""
    for path, content in {**files_of(topology), **damage}.items():
        if content is not None:
            (root / path[1:]).parent.mkdir(parents=True, exist_ok=True)
            (root / path[1:]).write_text(content)

    def on_node(script: str) -> dict[str, Any]:
        inside = script.replace("/etc/", f"{root}/etc/").replace("/var/", f"{root}/var/")
        return said(subprocess.run(["sh", "-c", inside], capture_output=True, text=True, check=True).stdout)

    variables = {**variables_of(topology, given), "ansible_play_hosts": ["nat-a"], **magic}
    preflight = action(nat_host_preflight.ActionModule, on_node, roles=ROLES, skipped=[*skipped])
    return preflight.run(task_vars=variables).get("msg", "")


@pytest.mark.parametrize("name", SHARED)
def test_a_shared_change_needs_all_nodes(tmp_path: Path, name: str) -> None:
    found = error(tmp_path, CHANGES[name])
    assert name in found
    assert "on nat-a, but not on nat-b." in found
    assert "another-" not in found
    both = dict.fromkeys(("nat-a", "nat-b"), CHANGES[name])
    assert error(tmp_path, CHANGES[name], ansible_play_hosts=[*both], hostvars=both) == ""


@pytest.mark.parametrize("name", SHARED)
def test_the_nodes_need_the_same_value(tmp_path: Path, name: str) -> None:
    hostvars = {"nat-a": {}, "nat-b": CHANGES[name]}
    found = error(tmp_path, {}, ansible_play_hosts=[*hostvars], hostvars=hostvars)
    assert f"{name} differs between nat-a and nat-b" in found


def test_the_same_value_may_be_written_differently(tmp_path: Path) -> None:
    hostvars = {"nat-a": {}, "nat-b": {"cluster_token": "1000", "cluster_authkey": "", "router_replication": "yes"}}
    assert error(tmp_path, {}, ansible_play_hosts=[*hostvars], hostvars=hostvars) == ""


@pytest.mark.parametrize(
    ("topology", "given", "subject"),
    [
        ("eni", {"cluster_name": "egress"}, "cluster_name from nat to egress"),
        ("eni", {"cluster_token": 1100, "cluster_consensus": 400}, "cluster_token from 1000 to 1100"),
        ("zones", {"cluster_token": 2000}, "on nat-a, but not on nat-b and nat-c."),
        ("zones", {"router_sync_port": 3790}, "router_sync_port to 3790"),
    ],
)
def test_other_shared_changes(tmp_path: Path, topology: str, given: dict[str, Any], subject: str) -> None:
    assert subject in error(tmp_path, given, topology)


def test_a_new_node_needs_all_nodes(tmp_path: Path) -> None:
    two = files_of("zones")[CONF].replace("name: nat-c", "")
    assert "the nodes from nat-a and nat-b to nat-a and nat-b and nat-c" in error(tmp_path, {}, "zones", {CONF: two})


def test_a_missing_file_hides_no_change(tmp_path: Path) -> None:
    assert "cluster_token or cluster_consensus" in error(tmp_path, {"cluster_token": 2000}, damage={CONF: None})


@pytest.mark.parametrize("topology", INVENTORIES)
@pytest.mark.parametrize(
    "given",
    [{}, {"cluster_authkey": EXAMPLES["cluster_authkey"], "router_firewall": "nftables", "cluster_stickiness": 999}],
)
def test_other_runs_may_lack_a_node(tmp_path: Path, topology: str, given: dict[str, Any]) -> None:
    assert error(tmp_path, given, topology) == ""


def test_a_replaced_peer_may_have_another_address(tmp_path: Path) -> None:
    assert error(tmp_path, {"cluster_nodes": EXAMPLES["cluster_nodes"]}) == ""


def test_fencing_may_be_turned_off(tmp_path: Path) -> None:
    fenced = files_of("eni")[CIB].replace('name="stonith-enabled" value="false"', 'name="stonith-enabled" value="true"')
    assert error(tmp_path, {}, damage={CIB: fenced}) == ""


@pytest.mark.parametrize(
    "damage",
    [
        {CONF: None, CONNTRACKD: None},
        {CONF: "totem {\n  cluster_name: debian\n}\nnodelist {\n  name: node1\n}\n", CIB: None},
        {KEY: None},
        {KEY: "truncated"},
        dict.fromkeys((CONF, KEY, CIB, CONNTRACKD)),
    ],
    ids="+".join,
)
def test_one_node_can_be_repaired(tmp_path: Path, damage: dict[str, str | None]) -> None:
    assert error(tmp_path, {"cluster_authkey": EXAMPLES["cluster_authkey"]}, damage=damage) == ""


def test_an_edited_timer_can_be_restored(tmp_path: Path) -> None:
    assert error(tmp_path, {}, damage={CONF: files_of("eni")[CONF].replace("token: 1000", "token: 3000")}) == ""


def test_a_lone_node_gets_no_random_key(tmp_path: Path) -> None:
    assert "nat-a has no Corosync key, and a new one would split it from nat-b" in error(
        tmp_path, {}, "eni", {KEY: None}
    )


@pytest.mark.parametrize("mark", [{"cluster_managed_by": "terraform"}, {"__cluster_waits": "false"}])
def test_terraforms_instances_change_one_after_the_other(tmp_path: Path, mark: dict[str, str]) -> None:
    assert error(tmp_path, {"cluster_token": 2000, **CHANGES["cluster_authkey"], **mark}) == ""


@pytest.mark.parametrize(("skipped", "is_refused"), [(["cluster"], False), (["router", "verify"], True)])
def test_a_role_that_tags_leave_out_changes_nothing(tmp_path: Path, skipped: list[str], is_refused: bool) -> None:
    assert bool(error(tmp_path, {"cluster_token": 2000}, skipped=skipped)) == is_refused

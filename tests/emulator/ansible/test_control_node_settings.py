# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the nodes' files do not depend on the control node, so that a colleague's run restarts nothing."""

from __future__ import annotations

import json
import re
import shutil
import sys
from pathlib import Path
from typing import Any

import pytest

from lab import ROOT
from lab.operator import Operator
from tests.support.snapshots.inventories import EGRESS, EXISTING, FENCED, NAT64, SETTINGS, ZONES
from tests.support.snapshots.world import FACTS

HERE = Path(__file__).parent
RECORDER = ROOT / "tests/support/emulator/recording_action.py"
WRITING_ACTIONS = ("host_state", "nat_agents", "nat_cluster")
# The facts and the state of a node that has been configured before.
NODE = {
    "ansible_connection": "local",
    "ansible_python_interpreter": sys.executable,
    "cluster_authkey": "0123456789abcdef" * 16,
    "__cluster_is_new": False,
    "ansible_facts": {"effective_user_id": 0, **{name.removeprefix("ansible_"): fact for name, fact in FACTS.items()}},
    "__router_flows": 65536,
}
CLUSTERS = {
    "floating_eni": (EXISTING, {**SETTINGS, **FENCED, "monitoring_webhook_token": "20270105"}),
    "multi_az": (ZONES, {**NAT64, "router_egress": EGRESS}),
}
# The header is Ansible's former default. Only ansible-core 2.18 has the choice of jinja2_native.
COLLEAGUES_SETTINGS = """
[defaults]
ansible_managed = Ansible managed: {file} modified on %Y-%m-%d %H:%M:%S by {uid} on {host}
jinja2_native = true
jinja2_extensions = jinja2.ext.do,jinja2.ext.i18n,jinja2.ext.loopcontrols
null_representation = NULL
hash_behaviour = merge
inject_facts_as_vars = false
private_role_vars = true
"""
COLLEAGUES_ENVIRONMENT = {"TZ": "Asia/Kathmandu", "PYTHONHASHSEED": "2", "USER": "colleague"}


def files_of_node(installed: Path, home: Path, cluster: str, settings: str, environment: dict[str, str]) -> list[Any]:
    """Install the collection in `home`, with new file dates, and return what its roles would write on nat-a."""
    shutil.copytree(installed / "collections", home / "collections", copy_function=shutil.copy, ignore=_bulk)
    for action in WRITING_ACTIONS:
        shutil.copy(RECORDER, home / f"collections/ansible_collections/evernat/aws/plugins/action/{action}.py")
    inventory, variables = CLUSTERS[cluster]
    (home / "ansible.cfg").write_text(settings)
    (home / "inventory.json").write_text(json.dumps(inventory))
    record = home / "record"
    environment = {"RECORD_FILE": str(record), **environment}
    operator = Operator([], environment, home, installed / "key", logs=home / "logs")
    arguments = ("-i", "inventory.json", "--limit", "nat-a", "--check", "-e", json.dumps({**NODE, **variables}))
    operator.playbook(str(HERE / "node_roles.yml"), *arguments, timeout=600)
    return [json.loads(line) for line in record.read_text().splitlines()]


def _bulk(folder: str, names: list[str]) -> list[str]:
    return [name for name in names if name in ("build", "docs", "tests", "changelogs")]


def add_namesakes(project: Path) -> None:
    """Give a project a task file of its own for each name that the roles use."""
    for tasks in ROOT.glob("roles/*/tasks"):
        for file in tasks.rglob("*.yml"):
            namesake = project / "tasks" / file.relative_to(tasks)
            namesake.parent.mkdir(parents=True, exist_ok=True)
            namesake.write_text("- ansible.builtin.fail: {msg: This is the colleague's file.}\n")


@pytest.mark.parametrize("cluster", ["floating_eni", pytest.param("multi_az", marks=pytest.mark.slow)])
def test_a_colleague_writes_the_same_files(installed: Path, tmp_path: Path, cluster: str) -> None:
    own = files_of_node(installed, tmp_path / "own", cluster, "", {"PYTHONHASHSEED": "1"})
    files = {file["path"]: file.get("content") for call in own for file in call.get("files", ())}
    assert "#\n# Ansible managed\n#\n" in files["/etc/corosync/corosync.conf"]
    assert [path for path, content in files.items() if not isinstance(content, str | None)] == []
    assert any("cibadmin" in call.get("patch", "") for call in own)

    add_namesakes(tmp_path / "colleague")
    colleagues = files_of_node(installed, tmp_path / "colleague", cluster, COLLEAGUES_SETTINGS, COLLEAGUES_ENVIRONMENT)
    assert colleagues == own


def test_no_template_uses_a_variable_that_describes_the_control_node() -> None:
    """`ansible_managed` can also be set in an inventory."""
    pattern = re.compile(r"\b(ansible_managed|template_(host|uid|path|fullpath|mtime|run_date))\b")
    assert [path for path in ROOT.glob("roles/**/*.j2") if pattern.search(path.read_text())] == []

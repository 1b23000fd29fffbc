# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare playbook runs, files installed on nodes and command output with the expected files in this directory.

`tests/snapshots/write` regenerates the files.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.specs import DERIVED_VARIABLES

from tests.support.snapshots.commands import printed
from tests.support.snapshots.comparison import HERE, compare, files
from tests.support.snapshots.flows import as_text, playing
from tests.support.snapshots.hosts import written
from tests.support.snapshots.inventories import ROOT
from tests.support.snapshots.modules import called
from tests.support.snapshots.scenes import SCENES, WRITTEN
from tests.support.snapshots.shell_scripts import lint, scripts_in
from tests.support.snapshots.variants import BASES

Notes = Callable[[str], list[Any]]
DERIVED = {"cluster_egress_url", "cluster_switchover_service", "cluster_replication"}  # scenes set what they come from
TRIALS = [name for name, scene in SCENES.items() if scene.playbook == "trial"]


@pytest.fixture(scope="module")
def notes(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Notes]:
    """Of the scenes whose tests were chosen, which are played in the order of these."""
    chosen = [item.callspec.params.get("playbook") for item in request.session.items if hasattr(item, "callspec")]
    if any(item.name == test_each_shell_template_is_rendered_in_some_scene.__name__ for item in request.session.items):
        chosen += SCENES
    with playing(
        tmp_path_factory.mktemp("playbooks"), [name for name in dict.fromkeys(chosen) if name in SCENES]
    ) as played:
        yield played


def test_module_behavior(tmp_path: Path) -> None:
    compare("modules", called(tmp_path))


def test_command_output() -> None:
    compare("commands", printed())


def test_dashboard_queries() -> None:
    panels = json.loads((ROOT / "roles/monitoring/files/grafana.json").read_text())["panels"]
    asked = [f"{panel['title']}: {target['expr']}\n" for panel in panels for target in panel.get("targets", ())]
    compare("dashboard", "".join(asked))


@pytest.mark.parametrize(("file", "playbook"), WRITTEN.items())
def test_files_written_on_a_node(file: str, playbook: str, notes: Notes) -> None:
    compare(f"host-{file}", written(notes(playbook)[:-1], "nat-a"))


@pytest.mark.parametrize("playbook", [name for name in SCENES if name not in TRIALS])
def test_playbook_tasks(playbook: str, notes: Notes) -> None:
    _judge(playbook, notes)


@pytest.mark.parametrize(
    ("playbook", "line"),
    [
        ("site", "==> /etc/evernat/managed_by state=absent\n"),
        ("configure-zones", "==> /etc/evernat/managed_by state=file\nconfigure\n"),
        ("configure-one-node", "==> /etc/evernat/managed_by state=file\nterraform\n"),
    ],
)
def test_a_node_stores_which_tool_built_it(playbook: str, line: str, notes: Notes) -> None:
    assert line in written(notes(playbook)[:-1], "nat-a")


@pytest.mark.parametrize("playbook", ["site"])
@pytest.mark.parametrize("number", [10, 90], ids=["Debian 12", "Debian 13"])
def test_cloud_inits_hotplug_rule_is_removed(playbook: str, number: int, notes: Notes) -> None:
    line = f"==> /etc/udev/rules.d/{number}-cloud-init-hook-hotplug.rules state=absent then=sh -c 'udevadm control"
    assert line in written(notes(playbook)[:-1], "nat-a")


@pytest.mark.parametrize("playbook", ["configure-one-node"])
def test_egress_ips_without_clients_get_empty_sets_and_no_route_tables(playbook: str, notes: Notes) -> None:
    text = written(notes(playbook)[:-1], "nat-a")
    assert "        auto-merge\n    }" in text
    assert "elements = {  }" not in text  # a syntax error for nft
    assert 'name="route_tables"' not in text


@pytest.mark.parametrize(
    ("playbook", "last_task", "code"),
    [
        ("configure-blocked", "Check the node's firewall", 2),
        ("configure-blocked-hand-over", "Suspend the maintenance window", 0),
    ],
)
def test_blocking_forward_rules_change_no_node_and_stop_no_hand_over(
    playbook: str, last_task: str, code: int, notes: Notes
) -> None:
    *played, end = notes(playbook)
    assert end.splitlines()[-1] == f"It ended with {code}."
    tasks = [note["task"] for note in played]
    assert last_task in tasks
    assert "Set up the data path" not in tasks
    assert ("Suspend the maintenance window" in tasks) == (code == 0)


@pytest.mark.parametrize("playbook", ["site-egress-unset", "configure-egress-unset"])
def test_a_forgotten_filter_stops_the_run_before_any_node_changes(playbook: str, notes: Notes) -> None:
    *played, end = notes(playbook)
    assert "router_egress is unset or empty for nat-a" in end
    assert played[-1]["task"] == "Check the node's firewall"


@pytest.mark.parametrize("playbook", ["site", "configure", "verify-existing", "switchover", "teardown"])
def test_only_a_deployment_checks_the_nodes_python(playbook: str, notes: Notes) -> None:
    assert ("python-of-node" in str(notes(playbook))) == (playbook in ("site", "configure"))


@pytest.mark.parametrize("playbook", ["switchover"])
def test_a_switchover_checks_the_images_once(playbook: str, notes: Notes) -> None:
    tasks = [note["task"] for note in notes(playbook)[:-1]]
    assert tasks.count("Verify automatic replacement") == 1
    assert tasks.count("Read the disk revision of each node") == 2  # once on each node


@pytest.mark.parametrize(("playbook", "action"), [("upgrade", "reboot 244"), ("upgrade-zones", "restart 240")])
def test_upgrade_restarts_a_node_only_through_the_command_that_checks_it(
    playbook: str, action: str, notes: Notes
) -> None:
    tasks = ("Run deferred service restarts", "Reboot the node")
    requests = [json.dumps(note["asked"]) for note in notes(playbook)[:-1] if note["task"] in tasks]
    assert len(requests) > 1
    assert [each for each in requests if f"evernat updates {action}" not in each] == []


@pytest.mark.parametrize("playbook", ["site-leaving-host-returns"])
def test_a_node_that_has_an_egress_ip_again_is_not_dropped_from_the_cluster(playbook: str, notes: Notes) -> None:
    *played, end = notes(playbook)
    assert "nat-b was not terminated, because it has an egress IP again" in end
    assert played[-1]["task"] == "Check that the instances are terminated"


@pytest.mark.parametrize("playbook", TRIALS)
def test_trial_tasks(playbook: str, notes: Notes) -> None:
    _judge(playbook, notes)


@pytest.mark.parametrize("playbook", SCENES)
def test_the_rendered_shell_scripts_pass_shellcheck(playbook: str, notes: Notes) -> None:
    findings = {f"{task}: {lint(script)}" for task, script in scripts_in(notes(playbook)[:-1]) if lint(script)}
    assert not findings, "\n".join(sorted(findings))


def test_each_shell_template_is_rendered_in_some_scene(notes: Notes) -> None:
    """A template counts as rendered if a script has its longest line without Jinja."""
    rendered = "".join({script for name in SCENES for _task, script in scripts_in(notes(name)[:-1])})
    templates = [*ROOT.glob("roles/*/templates/*.sh.j2"), ROOT / "roles/cluster/templates/policy-rc.d.j2"]
    for template in templates:
        lines = re.sub(r"(?s)\{#.*?#\}", "", template.read_text()).splitlines()
        assert max((line.strip() for line in lines if not re.search("{[{%]", line)), key=len) in rendered, template


def _judge(playbook: str, notes: Notes) -> None:
    compare(f"playbook-{playbook}", as_text(notes(playbook)))
    # Also while the files are written anew.
    *errors, end = notes(playbook)[-1].splitlines()
    code = SCENES[playbook].exit_code
    assert (end, bool(errors)) == (f"It ended with {code}.", bool(code))


def test_each_base_is_written_before_its_variants() -> None:
    order = [*(f"host-{name}" for name in WRITTEN), *(f"playbook-{name}" for name in SCENES)]
    assert [name for name, base in BASES.items() if base in BASES or order.index(base) > order.index(name)] == []


def test_no_file_is_left_of_something_that_is_no_longer_asked() -> None:
    assert files("*") - files("aws-*") - files("what-if-*") == {
        "commands",
        "dashboard",
        "modules",
        *(f"host-{pair}" for pair in WRITTEN),
        *(f"playbook-{name}" for name in SCENES),
    }


@pytest.mark.parametrize("role", ["router", "cluster", "monitoring", "trial"])
def test_each_setting_of_a_role_is_given_in_some_scene_or_case(role: str) -> None:
    """Otherwise nobody would notice if it did not reach its place."""
    cases = yaml.safe_load((HERE / "what-if-roles.yml").read_text()).values()
    given = [*(scene.variables for scene in SCENES.values()), *(case.get("with", {}) for case in cases)]
    assert specs.options(role).keys() - {name for each in given for name in each} - DERIVED_VARIABLES - DERIVED == set()

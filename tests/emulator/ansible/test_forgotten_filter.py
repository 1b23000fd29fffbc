# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that only an explicit mode ends an enforcing egress filter: with the role router on this machine, and `site`."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.plan import plan

from lab.account import make_subnet
from lab.operator import Operator, PlaybookRun
from tests.support.emulator.emulated_site import Site
from tests.support.emulator.refusals import assert_refused

ADVICE = "set router_egress: {mode: off}"
NODE = {
    "ansible_python_interpreter": sys.executable,
    "ansible_facts": {"effective_user_id": 0, "ens5": {"device": "ens5", "ipv4": {"address": "10.0.1.11"}}},
    "__router_flows": 65536,
    "__router_egress_policy": "{{ inventory_dir }}/{{ inventory_hostname }}.json",
    "__router_egress_rules": "{{ inventory_dir }}/{{ inventory_hostname }}.rules",
    "router_eni_ip": "10.0.1.100",
    "router_eni_mac": "06:00:00:00:00:01",
    "router_client_cidrs": ["10.0.2.0/24"],
    "router_replication": False,
}
UNSET = {
    "absent": {},
    "null": {"router_egress": None},
    "spaces": {"router_egress": "  "},
    "template": {"router_egress": "{{ forgotten | default('') }}"},
    "null-keys": {"router_egress": {"mode": None, "allow": None}},
    "interrupted": {},
}
# The end of a run that has passed the check. Whatever follows the check would need a real node.
PASSED = [{"ansible.builtin.debug": {"msg": "{{ inventory_hostname }} has passed"}}]


def policy(mode: str) -> str:
    return plan({"mode": mode, "allow": ["a.example"]}, [])["policy_text"]


def run_tasks(installed: Path, folder: Path, hosts: Mapping[str, Any], tasks: list[Any]) -> PlaybookRun:
    """Run tasks in check mode, for hosts whose filter's files are in `folder`."""
    (folder / "hosts.json").write_text(json.dumps({"all": {"hosts": hosts}}))
    play = {"hosts": "all", "connection": "local", "gather_facts": False, "tasks": tasks}
    (folder / "play.yml").write_text(json.dumps([play]))
    operator = Operator([], {"PATH": os.environ["PATH"]}, installed, installed / "key", logs=installed / "logs")
    arguments = ("-i", str(folder / "hosts.json"), "-e", json.dumps(NODE), "--check")
    return operator.playbook(str(folder / "play.yml"), *arguments, check=False, timeout=120)


def router(entry_point: str) -> dict[str, Any]:
    return {"ansible.builtin.import_role": {"name": "evernat.aws.router", "tasks_from": entry_point}}


def test_one_enforcing_node_stops_the_role_on_all(installed: Path, tmp_path: Path) -> None:
    (tmp_path / "nat-b.json").write_text(policy("enforce"))
    run = run_tasks(installed, tmp_path, {"nat-a": {}, "nat-b": {}}, [router("main")])
    assert "router_egress is unset or empty for nat-b, but its egress filter is in enforce mode" in run.output
    assert ADVICE in run.output
    assert "for nat-a" not in run.output
    assert run.output.rpartition("TASK [")[2].startswith("evernat.aws.router : Check the node's firewall")


def test_each_form_of_an_unset_variable_is_refused(installed: Path, tmp_path: Path) -> None:
    for name in UNSET:
        (tmp_path / f"{name}.json").write_text(policy("enforce"))
    (tmp_path / "interrupted.json").write_text(policy("monitor"))
    (tmp_path / "interrupted.rules").write_text("".join(f"#| {line}\n" for line in policy("enforce").splitlines()))
    run = run_tasks(installed, tmp_path, UNSET, [router("preflight"), router("check_forward")])
    assert [name for name in UNSET if f"router_egress is unset or empty for {name}," not in run.output] == []


def test_a_mode_and_nodes_that_do_not_enforce_pass(installed: Path, tmp_path: Path) -> None:
    enforcing = {
        "quoted": {"router_egress": {"mode": "off"}},
        "unquoted": {"router_egress": {"mode": False}},
        "to-monitor": {"router_egress": {"mode": "monitor"}},
        "terraform": {"cluster_managed_by": "terraform"},
    }
    for name in enforcing:
        (tmp_path / f"{name}.json").write_text(policy("enforce"))
    (tmp_path / "monitoring.json").write_text(policy("monitor"))
    hosts = {**enforcing, "monitoring": {}, "unfiltered": {}}
    run = run_tasks(installed, tmp_path, hosts, [router("preflight"), router("check_forward"), *PASSED])
    assert [name for name in hosts if f"{name} has passed" not in run.output] == [], run.tail()


@pytest.fixture(scope="module")
def tagged(site: Site) -> Site:
    site.provision()
    tags = [{"Key": "evernat:egress", "Value": "enforce"}]
    site.ec2.create_tags(Resources=[site.eni()["NetworkInterfaceId"]], Tags=tags)
    return site


def site_with(site: Site, folder: Path, inventory: Mapping[str, Any], *options: str, **more: Any) -> PlaybookRun:
    """Run `site` with an ssh command that always fails."""
    (folder / "hosts.json").write_text(json.dumps(inventory))
    arguments = ("-i", str(folder / "hosts.json"), "-e", "ansible_ssh_executable=/bin/false", *options)
    return site.play("evernat.aws.site", *arguments, check=False, provision_tags={"needs": "a write"}, **more)


def test_site_names_the_node_that_lacks_the_variable(tagged: Site, tmp_path: Path) -> None:
    (tmp_path / "host_vars").mkdir()
    (tmp_path / "host_vars/nat-a.yml").write_text("router_egress: {mode: enforce, allow: [a.example]}")
    mark = tagged.aws.calls.mark()
    run = site_with(tagged, tmp_path, {"evernat_hosts": {"vars": {"router_egress": "{{ forgotten | default({}) }}"}}})
    assert_refused(tagged, run, mark, "router_egress is unset or empty for nat-b, but the tag evernat:egress", ADVICE)


@pytest.mark.slow
def test_site_stops_only_the_cluster_that_has_the_tag(tagged: Site, tmp_path: Path) -> None:
    _subnet, table = make_subnet(tagged.ec2, tagged.account.vpc_id, "10.0.41.0/24", tagged.aws.settings.zone)
    tables = {"nat": tagged.account.private_route_table_id, "other": table}
    hosts = {name: {"provision_name": name, "provision_route_table_ids": [each]} for name, each in tables.items()}
    per_cluster = dict.fromkeys(
        ("provision_name", "provision_route_table_ids", "provision_eni_ip", "provision_client_cidrs")
    )
    run = site_with(tagged, tmp_path, {"evernat_pairs": {"hosts": hosts}}, "--check", **per_cluster)
    assert "router_egress is unset or empty for nat-a and nat-b" in run.output
    assert "changed: [other]" in run.output, run.tail()
    assert "fatal: [other]" not in run.output


@pytest.mark.slow
def test_the_role_provision_leaves_the_check_to_a_later_play(tagged: Site) -> None:
    assert tagged.provision("--check", check=False).rc == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    "value", ["{{ filters[cluster_name] | default({}) }}", "{{ filters[evernat_instance_id[:0] ~ 'nat'] }}"]
)
def test_site_accepts_a_template_with_the_variables_that_a_node_gets(tagged: Site, tmp_path: Path, value: str) -> None:
    variables = {"filters": {"nat": {"mode": "monitor"}}, "router_egress": value}
    run = site_with(tagged, tmp_path, {"evernat_hosts": {"vars": variables}}, "--check")
    assert "Add the instances to the inventory" in run.output, run.tail()

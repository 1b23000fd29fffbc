# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the layouts of a team's Ansible project, and --limit. No run reaches a node. The tests run in order."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest

from lab.operator import PlaybookRun
from tests.support.emulator.emulated_site import PROVISION, Site
from tests.support.emulator.refusals import assert_refused

pytestmark = pytest.mark.slow

TOPIC = "arn:aws:sns:eu-west-1:123456789012:"
FILTER = {"router_egress": {"mode": "enforce", "allow": ["example.com"]}}


def project(site: Site, folder: Path, files: Mapping[str, Any]) -> str:
    """Write these files, and an inventory of the cluster nat and a web server. Return the inventory's path."""
    shared = site.variables(provision_name=None)
    groups = {"all": {"hosts": {"web": {}}, "vars": shared}, "evernat_pairs": {"hosts": {"nat": {}}}}
    for name, content in {"inventory/hosts.yml": groups, **files}.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(content if isinstance(content, str) else json.dumps(content))
    return str(folder / "inventory/hosts.yml")


def play(site: Site, playbook: Any, *arguments: str) -> PlaybookRun:
    return site.operator.playbook(str(playbook), *arguments, check=False, timeout=900)


def policy(site: Site) -> str:
    [role] = [each["RoleName"] for each in site.iam.list_roles()["Roles"]]
    names = site.iam.list_role_policies(RoleName=role)["PolicyNames"]
    return json.dumps([site.iam.get_role_policy(RoleName=role, PolicyName=name)["PolicyDocument"] for name in names])


@pytest.mark.parametrize("playbook", ["evernat.aws.site", PROVISION], ids=["site", "role"])
def test_variables_that_the_nodes_would_not_get_are_refused(site: Site, tmp_path: Path, playbook: Any) -> None:
    given = {**FILTER, "cluster_token": 2000, "monitoring_alarm_topic_arn": f"{TOPIC}pages"}
    inventory = project(site, tmp_path, {"inventory/group_vars/evernat_pairs.yml": given})
    mark = site.aws.calls.mark()
    run = play(site, playbook, "-i", inventory, "--check")
    assert_refused(site, run, mark, *(f"{name} is set for nat, but not for its nodes" for name in given))


def test_the_same_holds_for_localhost(site: Site, tmp_path: Path) -> None:
    inventory = project(site, tmp_path, {"inventory/hosts.yml": "", "inventory/host_vars/localhost.yml": FILTER})
    mark = site.aws.calls.mark()
    run = site.provision("-i", inventory, "--check", check=False)
    assert_refused(site, run, mark, "router_egress is set for localhost, but not for its nodes")


def test_variables_beside_a_playbook_that_imports_site_are_refused(site: Site, tmp_path: Path) -> None:
    files = {"all.yml": [{"import_playbook": "evernat.aws.site"}], "group_vars/evernat_hosts.yml": FILTER}
    arguments = (tmp_path / "all.yml", "-i", project(site, tmp_path, files), "--check")
    mark = site.aws.calls.mark()
    assert_refused(
        site, play(site, *arguments), mark, f"router_egress is in the group_vars or host_vars of {tmp_path},"
    )
    (tmp_path / "group_vars").rename(tmp_path / "inventory/group_vars")
    run = play(site, *arguments)
    assert run.rc == 0, run.tail()


def in_folder(site: Site, folder: Path, *arguments: str) -> tuple[int, str]:
    """Run `ansible-playbook --check` with the project's folder as the working directory."""
    command = [str(Path(sys.executable).parent / "ansible-playbook"), *arguments, "--check"]
    done = subprocess.run(
        command, cwd=folder, env=site.operator.environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT, text=True, timeout=900, check=False,
    )  # fmt: skip
    return done.returncode, " ".join(done.stdout.split())


def test_variables_in_the_working_directory_are_refused_until_they_take_effect(site: Site, tmp_path: Path) -> None:
    address = site.ec2.allocate_address()
    given = {**FILTER, "provision_elastic_ips": [address["PublicIp"]]}
    project(
        site, tmp_path, {"pair.yml": site.variables(), "group_vars/all.yml": given, "inventory/hosts.yml": {"all": {}}}
    )
    for playbook, refused in (("site", given), ("teardown", ["provision_elastic_ips"])):
        code, output = in_folder(site, tmp_path, f"evernat.aws.{playbook}", "-e", "@pair.yml")
        assert code != 0
        assert [name for name in given if f"{name} is in the group_vars" in output] == [*refused], output
    outputs = [in_folder(site, tmp_path, "evernat.aws.site", "-e", "@pair.yml", "-e", "@group_vars/all.yml")]
    (tmp_path / "group_vars").rename(tmp_path / "inventory/group_vars")  # the layout of docs/own-playbooks.md
    outputs.append(in_folder(site, tmp_path, "evernat.aws.site", "-e", "@pair.yml", "-i", "inventory/hosts.yml"))
    site.ec2.release_address(AllocationId=address["AllocationId"])
    for code, output in outputs:
        assert (code, address["PublicIp"] in output) == (0, True), output


def test_a_teams_own_variables_stop_nothing_and_run_no_lookup(site: Site, tmp_path: Path) -> None:
    secret = f"{{{{ lookup('ansible.builtin.pipe', 'touch {tmp_path}/ran') }}}}"
    eks = {"cluster_name": "shop", "cluster_endpoint": "https://0123abcd.gr7.eu-west-1.eks.amazonaws.com"}
    pairs = {"evernat_pairs": {"hosts": {"nat": site.variables(provision_name=None)}}}
    files = {
        "all.yml": [{"import_playbook": "evernat.aws.site"}],
        "group_vars/all.yml": {"cluster_token": secret, "monitoring_interval": "30s"},
        "inventory/hosts.yml": {"prod": {"hosts": {"web": {}}, "children": pairs}},
        "inventory/group_vars/all.yml": {"egress_proxy_password": secret, "egress_mode": secret},
        "inventory/group_vars/prod.yml": {**eks, "cluster_timeout": secret},
    }
    code, output = in_folder(site, tmp_path, "all.yml", "-i", project(site, tmp_path, files))
    assert (code, (tmp_path / "ran").exists()) == (0, False), output
    assert "cluster_endpoint is set for nat, but not for its nodes, so it has no effect on the NAT" in output


def test_the_nodes_play_may_build_the_filter_from_own_variables(site: Site, tmp_path: Path) -> None:
    egress = {"router_egress": {"mode": "{{ egress_mode }}", "allow": "{{ egress_allow }}"}}
    plays = [
        {"hosts": "localhost", "gather_facts": False, "roles": ["evernat.aws.provision"]},
        {"hosts": "evernat_hosts", "gather_facts": False, "roles": ["evernat.aws.router"], "vars": egress},
    ]
    variables = site.variables(provision_put_routes=False, egress_mode="enforce", egress_allow=["api.github.com"])
    project(site, tmp_path, {"build.yml": plays, "group_vars/all.yml": variables})
    code, output = in_folder(site, tmp_path, "build.yml")
    assert code == 0, output


@pytest.mark.parametrize("mode", [(), ("--check",)])
def test_site_refuses_a_limit_without_nodes_before_any_change(site: Site, tmp_path: Path, mode: Any) -> None:
    mark = site.aws.calls.mark()
    run = play(site, "evernat.aws.site", "-i", project(site, tmp_path, {}), "--limit", "nat", *mode)
    assert_refused(site, run, mark, "--limit nat leaves out nat-a and nat-b", "--limit 'nat,nat-*'")


@pytest.mark.parametrize("limit", ["nat,nat-*", "nat*", "web"])
def test_site_accepts_a_whole_cluster_or_unrelated_hosts(site: Site, tmp_path: Path, limit: str) -> None:
    run = play(site, "evernat.aws.site", "-i", project(site, tmp_path, {}), "--limit", limit, "--check")
    assert (run.rc, bool(run.changed)) == (0, limit != "web"), run.tail()


def test_the_nodes_variables_give_their_permissions_and_alarms(site: Site, tmp_path: Path) -> None:
    """A user's playbook, with a vaulted value beside it and templates beside the inventory."""
    (tmp_path / "password").write_text("a-word")
    vault = ("--vault-password-file", str(tmp_path / "password"))
    encrypt = [str(Path(sys.executable).parent / "ansible-vault"), "encrypt_string", *vault, f"{TOPIC}events"]
    vaulted = subprocess.run(encrypt, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True).stdout
    files = {
        "own.yml": PROVISION.read_text(),
        "group_vars/evernat_nat.yml": f"monitoring_topic_arn: {vaulted}",
        "inventory/group_vars/evernat_hosts.yml": {
            "monitoring_alarm_topic_arn": "arn:aws:sns:{{ cluster_region }}:123456789012:{{ cluster_name }}",
            "cluster_session_manager": True,
        },
    }
    arguments = (tmp_path / "own.yml", "-i", project(site, tmp_path, files), *vault)
    run = play(site, *arguments)
    assert run.rc == 0, run.tail()
    for permission in (f"{TOPIC}events", "cloudwatch:PutMetricData", "ssmmessages:"):
        assert permission in policy(site)
    assert play(site, *arguments).changed == 0
    run = play(site, *arguments, "-e", "entry_point=alarms")
    assert [each.request["AlarmActions"] for each in site.aws.alarms().values()] == [[f"{TOPIC}nat"]] * 2, run.tail()


@pytest.mark.parametrize("playbook", ["verify", "switchover", "upgrade"])
def test_a_run_that_would_verify_no_node_fails(site: Site, tmp_path: Path, playbook: str) -> None:
    site.provision()
    if "Attachment" not in site.eni():
        interface, host = site.eni()["NetworkInterfaceId"], site.hosts()[0]["InstanceId"]
        site.ec2.attach_network_interface(NetworkInterfaceId=interface, InstanceId=host, DeviceIndex=1)
    mark = site.aws.calls.mark()
    run = play(site, f"evernat.aws.{playbook}", "-i", project(site, tmp_path, {}), "--limit", "nat")
    assert_refused(site, run, mark, "--limit nat leaves out nat-a and nat-b, so this run would reach no node of nat.")


@pytest.mark.parametrize("playbook", ["verify", "switchover", "upgrade", "trial"])
def test_a_limit_to_unrelated_hosts_fails_unless_the_playbook_is_imported(
    site: Site, tmp_path: Path, playbook: str
) -> None:
    web = {"hosts": "web", "gather_facts": False, "tasks": [{"ansible.builtin.debug": {"msg": "The web play ran"}}]}
    files = {"all.yml": [{"import_playbook": f"evernat.aws.{playbook}"}, web]}
    arguments = ("-i", project(site, tmp_path, files), "--limit", "web")
    alone = play(site, f"evernat.aws.{playbook}", *arguments)
    assert alone.rc != 0
    assert "--limit web selects no cluster" in alone.output
    imported = play(site, tmp_path / "all.yml", *arguments)
    assert (imported.rc, "The web play ran" in imported.output) == (0, True), imported.tail()


@pytest.mark.parametrize("playbook", ["site", "verify", "bypass", "finish_bypass", "to_nat_gateways", "teardown"])
def test_without_an_inventory_the_clusters_name_is_no_limit(site: Site, playbook: str) -> None:
    run = site.play(f"evernat.aws.{playbook}", "--limit", "nat", check=False)
    assert run.rc != 0
    assert "--limit nat selects no cluster, so nothing was checked or changed. Omit --limit" in run.output


def test_wrong_variables_and_a_limit_stop_no_emergency_command(site: Site, tmp_path: Path) -> None:
    files = {
        "inventory/group_vars/evernat_pairs.yml": {"cluster_token": 2000},
        "inventory/group_vars/all.yml": {
            "router_conntrack": {"nf_conntrack_max": 0},
            "cluster_maintenance_window": "Sunday",
            "cluster_region": "europe-west1",
        },
        "inventory/host_vars/nat.yml": {"provision_system": "ubuntu-22.04"},
        "inventory/host_vars/nat-a.yml": {"monitoring_topic_arn": "{{ undefined_topic }}"},
    }
    arguments = ("-i", project(site, tmp_path, files), "--limit", "nat")
    for playbook, more in (("bypass", "--check"), ("to_nat_gateways", "--check"), ("teardown", "-eteardown_wait=0")):
        run = play(site, f"evernat.aws.{playbook}", *arguments, more)
        assert (run.rc, bool(run.changed)) == (0, True), run.tail()
    assert site.left_of_pair() == []

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a variable in a folder that Ansible does not read for `site` takes effect or is refused."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs

from tests.support.settings.project import Project, write_variables

PAIR = {
    "provision_region": "eu-west-1",
    "provision_subnet_id": "subnet-0123456789abcdef0",
    "provision_route_table_ids": ["rtb-0123456789abcdef0"],
}
INVENTORY = {"prod": {"children": {"evernat_pairs": {"hosts": {"nat": PAIR}}}}}
FILTER = {"router_egress": {"mode": "enforce", "allow": ["example.com"]}}
LOCKED = "$ANSIBLE_VAULT;1.1;AES256\n" + "61" * 40 + "\n"
LOST = [
    ("all", FILTER),
    ("all", {"provision_elastic_ips": ["203.0.113.7"]}),
    ("all", {"monitoring_alarm_topic_arn": "arn:aws:sns:eu-west-1:123456789012:pages"}),
    ("prod", {"provision_instance_type": "c7g.large"}),
    ("evernat_pairs", {"provision_failover": "elastic_ip"}),
    ("evernat_pairs", FILTER),
    ("nat", {"provision_failover": "elastic_ip"}),
    ("evernat_hosts", {"cluster_token": 2000}),
    ("evernat_nat", FILTER),
    ("nat-b", {"router_firewall": "nftables"}),
]


def project(folder: Path, unread: dict[str, Any], files: Any = None, extra: Any = None) -> Project:
    write_variables(folder, unread)
    return Project(folder, INVENTORY, files or {}, extra)


def refused(found: Project) -> list[str]:
    problems = found.site().problems
    assert all(f"host_vars of {found.folder}, which Ansible does not read" in text for text in problems), problems
    return [text.split()[0] for text in problems]


@pytest.mark.parametrize(("place", "variables"), LOST, ids=str)
def test_a_variable_in_the_working_directory_is_refused(tmp_path: Path, place: str, variables: Any) -> None:
    assert refused(project(tmp_path, {place: variables})) == [*variables]


@pytest.mark.parametrize("playbook", ["all.yml", str(specs.ROLES_DIR.parent / "playbooks/site.yml")])
def test_it_is_refused_however_site_is_called(tmp_path: Path, playbook: str) -> None:
    found = project(tmp_path, {"all": FILTER})
    (tmp_path / "all.yml").write_text("- import_playbook: evernat.aws.site")
    found.playbook = playbook
    assert refused(found) == ["router_egress"]


def test_it_is_refused_without_an_inventory(tmp_path: Path) -> None:
    write_variables(tmp_path, {"all": FILTER, "localhost": {"provision_spot": True}})
    found = Project(tmp_path, {}, {}, {**PAIR, "provision_name": "nat"}).site("localhost")
    assert sorted(text.split()[0] for text in found.problems) == ["provision_spot", "router_egress"]


def test_the_advice_works(tmp_path: Path) -> None:
    files = {"all": {**FILTER, "provision_instance_type": "c7g.large"}}
    assert len(refused(project(tmp_path / "before", files))) == 2
    moved = project(tmp_path / "after", {}, files).site()
    assert (moved.problems, moved.settings["instance_type"]) == ([], "c7g.large")


def test_a_value_that_would_override_the_inventorys_is_refused(tmp_path: Path) -> None:
    found = project(tmp_path, {"evernat_hosts": FILTER}, {"all": {"router_egress": {"mode": "monitor"}}})
    assert refused(found) == ["router_egress"]


def test_the_users_variable_that_one_of_ours_refers_to_is_refused(tmp_path: Path) -> None:
    files = {"evernat_hosts": {"router_egress": "{{ our_filter | default({}) }}"}}
    assert refused(project(tmp_path, {"all": {"our_filter": FILTER["router_egress"], "default": 1}}, files)) == [
        "our_filter"
    ]


def test_a_folder_beside_one_of_several_inventories_is_read(tmp_path: Path) -> None:
    found = project(tmp_path, {"all": FILTER}, {"all": {"router_egress": {"mode": "monitor"}}})
    (tmp_path / "common.json").write_text(json.dumps({"web": {"hosts": {"web1": {}}}}))
    found.sources.insert(0, str(tmp_path / "common.json"))
    assert found.site().problems == []


def test_a_locked_file_hides_no_other(tmp_path: Path) -> None:
    assert refused(project(tmp_path, {"all/main": FILTER, "all/vault": LOCKED, "all/list": ["a"]})) == ["router_egress"]


@pytest.mark.parametrize(
    ("unread", "files", "extra"),
    [
        ({"all": FILTER}, {}, FILTER),  # -e @group_vars/all.yml
        ({"all": FILTER}, {"all": FILTER}, {}),
        ({"all": FILTER}, {"evernat_hosts": {"router_egress": {"mode": "monitor"}}}, {}),
        ({"all": {"provision_instance_type": "c7g.large"}}, {"nat": {"provision_instance_type": "t3.micro"}}, {}),
        ({"web": FILTER, "all": {"cluster_name": "shop", "ntp_server": "a"}}, {}, {}),
        ({"all": LOCKED}, {}, {}),
    ],
)
def test_a_folder_that_would_change_nothing_is_accepted(tmp_path: Path, unread: Any, files: Any, extra: Any) -> None:
    assert project(tmp_path, unread, files, extra).site()[1:] == ([], [])


def test_a_name_that_other_tools_use_gets_a_warning(tmp_path: Path) -> None:
    found = project(tmp_path, {"all": {"cluster_token": "SECRET", "monitoring_interval": "30s"}}).site()
    assert found.problems == []
    assert [text.split()[0] for text in found.warnings] == ["cluster_token", "monitoring_interval"]
    assert "SECRET" not in str(found.warnings)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a team's own variables stop nothing, change nothing, and run no lookup."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names import common

from tests.support.settings.project import Project

PAIR = {
    "provision_region": "eu-west-1",
    "provision_subnet_id": "subnet-0123456789abcdef0",
    "provision_route_table_ids": ["rtb-0123456789abcdef0"],
}
# The group `prod` has web servers and the cluster's host, but not the nodes.
INVENTORY = {
    "prod": {"hosts": {"web": {}}, "children": {"evernat_pairs": {"hosts": {"nat": PAIR}}}},
    "evernat_hosts": {"hosts": {"nat-a": {}, "nat-b": {}}},
}
EKS = "https://0123abcd.gr7.eu-west-1.eks.amazonaws.com"
TOKEN = "K10SECRET::server:SECRET"
OTHER_TOOLS = {
    "cluster_name": "shop {prod}",
    "cluster_region": "europe-west1",
    "cluster_endpoint": EKS,
    "cluster_nodes": ["db1", {"host": "db2"}],
    "cluster_services": ["web", "api"],
    "cluster_security_group_ids": {"api": "sg-0a"},
    "cluster_timeout": "15m",
    "cluster_token": TOKEN,
    "monitoring_interval": "30s",
}
FILTER = {"mode": "{{ egress_mode }}", "allow": "{{ egress_allow }}"}
PARTS = {"egress_mode": "enforce", "egress_allow": ["api.github.com"]}


def test_each_common_name_is_one_of_ours() -> None:
    assert {*common.RECOGNIZABLE} <= common.NAMES <= specs.options(*specs.NODE_ROLES).keys()


@pytest.mark.parametrize("group", ["prod", "all"])
@pytest.mark.parametrize("is_site", [True, False])
def test_another_tools_variables_stop_no_deployment(tmp_path: Path, group: str, is_site: bool) -> None:
    found = Project(tmp_path, INVENTORY, {group: OTHER_TOOLS}).site(is_site=is_site)
    assert found.problems == []
    assert not [text for text in found.warnings if "Move" in text or "SECRET" in text]


def test_a_fact_of_an_earlier_play_gets_a_warning(tmp_path: Path) -> None:
    found = Project(tmp_path, INVENTORY, {}).site(cluster_endpoint=EKS, cluster_name="shop")
    assert found.problems == []
    assert [text.split()[0] for text in found.warnings] == ["cluster_endpoint"]


def test_localhost_may_have_them(tmp_path: Path) -> None:
    groups = {"local": {"hosts": {"localhost": OTHER_TOOLS}}}
    assert Project(tmp_path, groups, {}, {**PAIR, "provision_name": "nat"}).site("localhost").problems == []


def test_null_for_the_nodes_hides_the_teams_value(tmp_path: Path) -> None:
    files = {"all": {"cluster_endpoint": "https://k8s.example.com"}, "evernat_hosts": {"cluster_endpoint": None}}
    project = Project(tmp_path, INVENTORY, files)
    assert project.site().problems == []
    assert project.role("cluster").settings["endpoint"] == ""


def test_the_nodes_may_have_their_own_value_beside_the_teams(tmp_path: Path) -> None:
    project = Project(tmp_path, INVENTORY, {"prod": {"cluster_token": TOKEN}, "evernat_hosts": {"cluster_token": 2000}})
    assert project.site()[1:] == ([], [])
    assert project.role("cluster").settings["token"] == 2000


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("cluster_endpoint", EKS),
        ("cluster_endpoint", "shop.cluster-0123abcd.eu-west-1.rds.amazonaws.com"),
        ("cluster_endpoint", "https://10.0.0.9:6443"),
        ("cluster_token", TOKEN),
        ("cluster_token", "{{ hostvars[groups.k3s_servers[0]].token }}"),
        ("cluster_timeout", "15m"),
        ("monitoring_interval", "30s"),
    ],
)
def test_a_node_does_not_inherit_another_tools_value(tmp_path: Path, name: str, value: str) -> None:
    role, _underscore, key = name.partition("_")
    found = Project(tmp_path, INVENTORY, {"all": {name: value}}).role(role)
    assert (found.settings[key], found.problems) == (specs.option(name)["default"], [])
    assert found.warnings == [common.ignored_warning(name)]


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("cluster_endpoint", "https://vpce-0a-abcdefgh.ec2.eu-west-1.vpce.amazonaws.com"),
        ("cluster_endpoint", "https://ec2-fips.us-east-1.amazonaws.com"),
        ("cluster_endpoint", "http://10.0.0.9:8080"),
        ("cluster_token", 2000),
        ("monitoring_interval", 30),
    ],
)
def test_a_node_inherits_a_value_of_ours(tmp_path: Path, name: str, value: Any) -> None:
    role, _underscore, key = name.partition("_")
    found = Project(tmp_path, INVENTORY, {"all": {name: value}}).role(role)
    assert (found.settings[key], found.problems, found.warnings) == (value, [], [])


@pytest.mark.parametrize(
    ("place", "name", "value"),
    [
        ("all", "cluster_token", "3s"),
        ("all", "cluster_token", 5),
        ("all", "cluster_endpoint", "ec2.eu-west-1.amazonaws.com"),
        ("evernat_hosts", "cluster_timeout", "15m"),
        ("nat-a", "monitoring_interval", "30s"),
        ("-e", "monitoring_interval", "30s"),
        ("evernat_pairs", "cluster_endpoint", EKS),
        ("evernat_hosts", "cluster_endpoint", EKS),
        ("-e", "cluster_endpoint", EKS),
        ("nat", "cluster_token", 2000),
        ("prod", "router_egress", {"mode": "enforce", "allow": ["example.com"]}),
        ("prod", "monitoring_webhook", "https://example.com/"),
    ],
)
def test_a_mistake_in_ours_is_refused(tmp_path: Path, place: str, name: str, value: Any) -> None:
    given = {name: value}
    project = Project(tmp_path, INVENTORY, {}, given) if place == "-e" else Project(tmp_path, INVENTORY, {place: given})
    (problem,) = project.site().problems
    assert problem.startswith(name)


def test_no_lookup_of_another_variable_runs(tmp_path: Path) -> None:
    def lookup(name: str) -> str:
        return f"{{{{ lookup('pipe', 'touch {tmp_path}/ran-{name}') }}}}"

    everywhere = (
        "egress_proxy_password",
        "egress",
        "egress_mode",
        "mode",
        "allow",
        "database_password",
        "cluster_name",
    )
    files = {
        "all": {**{name: lookup(name) for name in everywhere}, "egress_allow": "{{ database_password }}"},
        "prod": {name: lookup(name) for name in OTHER_TOOLS},
        "evernat_hosts": {"router_egress": {"mode": "monitor"}, "cluster_stickiness": f"{lookup('ours')}900"},
    }
    second = {**PAIR, "provision_route_table_ids": ["rtb-0fedcba9876543210"]}
    inventory = {**INVENTORY, "evernat_pairs": {"hosts": {"nat2": second}}}
    assert Project(tmp_path, inventory, files).site().problems == []
    assert [path.name for path in tmp_path.glob("ran-*")] == ["ran-ours"]


def test_a_later_play_may_build_the_filter(tmp_path: Path) -> None:
    project = Project(tmp_path, INVENTORY, {"all": PARTS})
    assert project.site(is_site=False).problems == []
    assert [text.split()[0] for text in project.site().problems] == ["egress_mode"]
    assert "egress_mode has no effect" in " ".join(project.role("router").problems)


def test_another_clusters_filter_may_use_the_variables(tmp_path: Path) -> None:
    second = {**PAIR, "provision_route_table_ids": ["rtb-0fedcba9876543210"]}
    inventory = {**INVENTORY, "evernat_pairs": {"hosts": {"nat-prod": second}}}
    project = Project(tmp_path, inventory, {"all": PARTS, "evernat_nat_prod": {"router_egress": FILTER}})
    assert project.site().problems == project.site("nat-prod").problems == []

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that misspelled names are distinguished from the user's own variables."""

from __future__ import annotations

from typing import Any

import pytest
import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names import typos
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names.typos import check_names, misspelled
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import texts

ROLES = specs.ROLES_DIR

KNOWN = {
    "provision_instance_type": {"type": "str"},
    "provision_tags": {"type": "dict"},
    "cluster_fencing": {"type": "str"},
    "cluster_nodes": {"type": "list", "elements": "dict"},
    "cluster_knet_ping": {"type": "dict"},
    "router_hosts": {"type": "list", "elements": "str"},
    "router_mark": {"type": "int"},
    "monitoring_interval": {"type": "int"},
    "evernat_pairs": {},
}


@pytest.mark.parametrize(
    ("name", "meant"),
    [
        ("provision_instance_typ", "provision_instance_type"),
        ("provision_instancetype", "provision_instance_type"),
        ("provision_tag", "provision_tags"),
        ("provision_tegs", "provision_tags"),
        ("evernat_pears", "evernat_pairs"),
        ("cluster_fencng", "cluster_fencing"),
        ("Cluster_Fencing", "cluster_fencing"),
        ("cluster-fencing", "cluster_fencing"),
        ("evernat_pair", "evernat_pairs"),
        ("cluster_size", ""),  # somebody's own
        ("router_tags", ""),
    ],
)
def test_a_typo_is_distinguished_from_a_users_own_variable(name: str, meant: str) -> None:
    assert misspelled(name, KNOWN) == meant


def test_a_typo_gets_a_suggestion_and_a_users_own_variable_a_warning() -> None:
    given = {"provision_tag": {"a": "b"}, "cluster_size": 3, "nodes": 2, "provision_tags": {}}
    slips, strangers = check_names(given, KNOWN)
    assert slips == {"provision_tag": "provision_tags"}
    assert strangers == ["cluster_size is not a variable of evernat.aws, and has no effect on the cluster."]


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("router_host", "10.0.0.1"),  # router_hosts is handed over, and written by nobody
        ("router_mask", "255.255.255.0"),
        ("monitoring_intervals", [15, 60]),
        ("cluster_node", "node-7"),
        ("provisioning_tags", {"a": "b"}),
    ],
)
def test_a_variable_that_only_resembles_ours_is_left_alone(name: str, value: Any) -> None:
    slips, warnings = check_names({name: value}, KNOWN, specs.DERIVED_VARIABLES)
    assert slips == {}
    assert all(each.startswith(f"{name} is not a variable of evernat.aws") for each in warnings)


def test_a_slip_in_the_first_word_is_seen() -> None:
    slips, warnings = check_names({"provison_tags": {}, "cluser_fencing": "aws", "routes_hosts": "x"}, KNOWN)
    assert slips == {"provison_tags": "provision_tags"}
    (warning,) = warnings
    assert warning.startswith("cluser_fencing is not a variable of")
    assert warning.endswith("Did you mean cluster_fencing?")


def test_a_longer_first_word_is_not_ours() -> None:
    assert check_names({"provisioner": "x", "clusters_size": 3}, KNOWN) == ({}, [])


def test_the_variables_passed_to_the_nodes_are_declared() -> None:
    """Once, by the role that reads it."""
    loaded = [
        yaml.safe_load((ROLES / role / "meta" / "argument_specs.yml").read_text(encoding="utf-8"))["argument_specs"]
        for role in ("router", "cluster")
    ]
    declared = {name for spec in loaded for entry in spec.values() for name in entry["options"]}
    assert declared | {*specs.PLAYBOOK_VARIABLES} >= specs.DERIVED_VARIABLES


def check_groups(variables: list[str], groups: dict[str, list[str]], pair: str) -> list[str]:
    return texts(typos.check_groups(variables, groups, pair))


@pytest.mark.parametrize(
    ("variables", "groups", "said"),
    [
        ([], {"evernat_pairs": ["nat-1a"], "evernat_pair": ["pair-a"]}, ""),
        ([], {"evernat_nat": ["nat-a"], "web": []}, ""),
        ([], {"evernat_pairs": []}, ""),
        ([], {"evernat_pair": ["pair-a"]}, ""),  # the hosts of the pair that is called so
        (
            [],
            {"evernat_pars": ["nat-1a"]},
            "The inventory has a group evernat_pars. Did you mean evernat_pairs?",
        ),
        (["evernat_hosts"], {}, "evernat_hosts is a group, not a variable."),
        (["evernat_pairs"], {}, "evernat_pairs is a group, not a variable. Define it in an inventory, and pass that"),
    ],
)
def test_pairs_in_no_group_that_the_playbooks_know_are_named(
    variables: list[str], groups: dict[str, list[str]], said: str
) -> None:
    problems = check_groups(variables, groups, "pair")
    assert [problem[: len(said)] for problem in problems] == [said] * bool(said)


def test_each_group_that_is_amiss_is_named_unless_the_pairs_have_theirs() -> None:
    groups = {"evernat_pars": ["a"], "evernat_pears": ["b"]}
    assert len(check_groups(["evernat_hosts", "evernat_pairs"], groups, "nat")) == 4
    assert check_groups([], {**groups, "evernat_pairs": ["c"]}, "nat") == []


def test_no_slip_is_seen_of_what_has_its_value() -> None:
    slips, strangers = check_names({"provision_tag": {}}, KNOWN, ["provision_tags"])
    assert (slips, strangers) == (
        {},
        ["provision_tag is not a variable of evernat.aws, and has no effect on the cluster."],
    )


@pytest.mark.parametrize(
    ("name", "value", "is_slip"),
    [
        ("cluster_fencng", "aws", True),
        ("cluster_fencng", ["aws"], True),
        ("cluster_fencng", [], False),
        ("cluster_fencng", {"a": "b"}, False),
        ("cluster_node", {"name": "a"}, True),
        ("cluster_node", [{"name": "a"}, {"name": "b"}], True),
        ("cluster_node", "name=a", True),
        ("cluster_node", 7, False),
        ("cluster_node", "node-7", False),
        ("cluster_knet_pin", {"interval": 200}, True),
        ("provison_other", "x", False),
    ],
)
def test_a_value_that_would_fit_our_variable_makes_a_slip_certain(name: str, value: Any, is_slip: bool) -> None:
    assert bool(check_names({name: value}, KNOWN)[0]) == is_slip


@pytest.mark.parametrize(
    ("name", "meant"), [("provision_fencing", "cluster_fencing"), ("Router-Tags", "provision_tags")]
)
def test_a_variable_with_another_roles_prefix_gets_a_hint(name: str, meant: str) -> None:
    found, [warning] = check_names({name: "x"}, KNOWN)
    assert found == {}  # it may be the user's own
    assert warning.endswith(f" Did you mean {meant}?")

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that role_settings reports all invalid variables at once, without calling AWS."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.action import nat_host_preflight
from ansible_collections.evernat.aws.plugins.action.role_settings import ActionModule
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import existing, specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import texts
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.specs import (
    NODE_ROLES,
    ROLES_DIR,
    trust_as_template,
)

from tests.support.plugins.fake_host import action
from tests.support.plugins.role_variables import context, inside, judged, loaded, read

SUBNET, TABLE = "subnet-0123456789abcdef0", "rtb-0123456789abcdef0"
PAIR = {"provision_name": "nat", "provision_subnet_id": SUBNET, "provision_route_table_ids": [TABLE]}
VARS = ROLES_DIR.parent / "playbooks" / "vars"


@pytest.fixture(autouse=True)
def region(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("AWS_REGION", "eu-west-1")
    monkeypatch.setenv("AWS_ENDPOINT_URL", "http://127.0.0.1:1")  # so that no name is asked for


@pytest.mark.parametrize("example", ["pair.example.yml", "zones.example.yml"])
def test_the_examples_have_no_problem(example: str) -> None:
    assert judged(loaded(VARS / example)).problems == []


def test_five_mistakes_are_named_at_once_and_the_rest_is_as_it_was_meant() -> None:
    found = judged(
        {
            "provision_name": "My NAT",
            "provision_subnet": SUBNET,
            "provision_route_table_id": TABLE,
            "provision_timeout": "5m",
            "provision_admin_cidrs": "10.0.0.1/33",
        }
    )
    assert [problem.partition(":")[0].partition(". ")[0] for problem in found.problems] == [
        "There is no variable provision_route_table_id",
        "There is no variable provision_subnet",
        "provision_timeout is 5m",
        "provision_name is My NAT",
        "provision_admin_cidrs",
    ]
    assert (found.settings["subnet_id"], found.settings["route_table_ids"]) == (SUBNET, [TABLE])


def test_mistakes_in_the_settings_of_all_roles_are_named() -> None:
    given = {"router_mark": 999, "cluster_token": 5, "monitoring_interval": 1, "provision_system": "debian"}
    problems = " ".join(judged({**PAIR, **given}).problems)
    assert [name for name in given if name not in problems] == []
    assert "image" not in problems  # which follows from the system


@pytest.mark.parametrize(
    ("given", "said"),
    [
        ({}, "No cluster is defined. Pass its variables file with -e @pair.yml"),
        ({"_raw_params": "pair.yml"}, "-e pair.yml needs an @ to be read as a file: -e @pair.yml."),
        (
            {"name": "nat", "subnet_id": SUBNET},
            "Each variable's name begins with provision_: write provision_name, pro",
        ),
        (
            {"provision": {"subnet_id": SUBNET}},
            "Each variable's name begins with provision_: write provision_subnet_id",
        ),
        ({"route_table_ids": [TABLE]}, "Each variable's name begins with provision_: write provision_route_table_ids"),
        ({"hosts": ["a", "b"]}, "Each variable's name begins with provision_: write provision_hosts"),
        ({"router_mark": "x"}, "router_mark is x: "),
        ({**PAIR, "teardown_waits": 1}, "There is no variable teardown_waits. Did you mean teardown_wait?"),
        ({**PAIR, "cluster_fencing": "none", "cluster_fencng": "aws"}, "There is no variable cluster_fencng."),
        ({**PAIR, "evernat_pair": 1}, "There is no variable evernat_pair. Did you mean evernat_pairs?"),
        ({**PAIR, "evernat_pairs": ["a"]}, "evernat_pairs is a group, not a variable."),
        ({"provision_name": "nat"}, "provision_subnet_id is missing: "),
        ({**PAIR, "provision_name": None}, "provision_name is missing: "),
        ({**PAIR, "provision_region": "eu-wset-1"}, "provision_region is eu-wset-1: AWS has no such region. Did you"),
        ({**PAIR, "provision_hosts": [{"subnet_id": SUBNET}, "b"]}, "provision_hosts has an entry without name: {sub"),
        ({**PAIR, "provision_tags": trust_as_template("{{ nowhere }}")}, "provision_tags cannot be read: "),
    ],
)
def test_missing_variables_are_named(given: dict[str, Any], said: str) -> None:
    assert judged(given).problems[0].startswith(said)


@pytest.mark.parametrize(
    "given",
    [
        {
            "provision_eni_ip": None,
            "provision_image_owner": None,
            "provision_tags": None,
            "provision_client_cidrs": None,
        },
        {"provision_hosts": [{"name:a": None}, {"Name": "b"}]},
        {"provision_region": "EU-West-1"},
        {"cluster_node": ["node-7"]},  # cluster_nodes is handed over, and written by nobody
        {"router_host": "10.0.0.1", "cluster_node": "node-7", "provision_user_data": "#cloud-config\n"},
    ],
)
def test_ordinary_input_just_works(given: dict[str, Any]) -> None:
    assert judged({**PAIR, **given}).problems == []


def test_each_optional_variable_may_be_declared_without_a_value() -> None:
    optional = [name for name, option in specs.options(*specs.CLUSTER_ROLES).items() if not option.get("required")]
    assert "provision_failover" in optional  # the only one that has no default
    assert judged({**dict.fromkeys(optional), **PAIR}).problems == []


def test_a_users_own_variable_gets_a_warning() -> None:
    (warning,) = judged({**PAIR, "router_host": "10.0.0.1"}).warnings
    assert warning == "router_host is not a variable of evernat.aws, and has no effect on the cluster."


def test_a_token_in_clear_text_gets_a_warning() -> None:
    (warning,) = judged({**PAIR, "monitoring_webhook": "http://10.0.0.9", "monitoring_webhook_token": "x"}).warnings
    assert warning.startswith("monitoring_webhook begins with http://")


def test_an_id_may_have_its_name_behind_it() -> None:
    assert judged({**PAIR, "provision_subnet_id": f"{SUBNET} public a"}).settings["subnet_id"] == SUBNET


def test_a_mistyped_region_is_validated_as_the_intended_one() -> None:
    assert judged({**PAIR, "provision_region": "eu-wset-2"}).settings["region"] == "eu-west-2"


def test_a_template_error_is_reported_and_only_inside_its_role() -> None:
    """Outside, it may be made of variables that only the role has."""
    unclear = trust_as_template("{{ nowhere }}")
    (problem,) = judged({**PAIR, "provision_subnet_id": unclear, "router_mark": unclear}).problems
    assert problem.startswith("provision_subnet_id cannot be read: ")
    assert "nowhere" in problem


@pytest.mark.parametrize(
    "name", ["monitoring_webhook_token", "monitoring_webhook", "monitoring_webhook_tokn", "cluster_authkey"]
)
@pytest.mark.parametrize("secret", ["SECRET {{", ["SECRET", "SECRET"], {"SECRET": 1}, "hooks.example/SECRET"])
def test_no_secret_is_in_a_message(name: str, secret: Any) -> None:
    found = judged({**PAIR, name: secret})
    assert "SECRET" not in " ".join([*found.problems, *found.warnings])


def test_a_secret_that_is_a_template_with_a_mistake_is_in_no_message() -> None:
    given = inside("monitoring", {"monitoring_webhook_token": trust_as_template("{{ SECRET }}")})
    problems = read(given, "monitoring").problems
    assert problems == [
        "monitoring_webhook_token cannot be read: it is an invalid template. To use the text literally, put the YAML"
        " tag !unsafe before it."
    ]


def test_a_task_for_several_roles_fails_with_all_mistakes_of_each() -> None:
    wrong = {"router_mark": "x", "router_table": "x", "monitoring_interval": 1}
    given = {**inside("router", {}), **inside("monitoring", {}), **wrong}
    result = action(nat_host_preflight.ActionModule, [], roles=["router", "monitoring"]).run(task_vars=given)
    assert (result["failed"], [name for name in wrong if f"{name} is" not in result["msg"]]) == (True, [])


@pytest.mark.parametrize(
    ("kind", "options"),
    [(ActionModule, {"role": "monitoring"}), (nat_host_preflight.ActionModule, {"roles": ["monitoring"]})],
)
def test_a_task_returns_the_settings_without_secrets_or_fails_and_warns_either_way(kind: Any, options: Any) -> None:
    def result(interval: Any) -> dict[str, Any]:
        given = {"monitoring_interval": interval, "monitoring_webhook_token": "SECRET", "monitoring_mine": 1}
        return action(kind, [], **options).run(task_vars=inside("monitoring", given))

    sound, wrong = result("20"), result(trust_as_template("{{ nowhere }}"))
    assert (sound.get("monitoring", sound)["interval"], "SECRET" in str(sound)) == (20, False)
    assert (wrong["failed"], wrong["msg"].partition(":")[0]) == (True, "monitoring_interval cannot be read")
    warning = "monitoring_mine is not a variable of evernat.aws, and has no effect on the cluster."
    assert sound["warnings"] == wrong["warnings"] == [warning]


def test_a_task_for_several_roles_compares_them() -> None:
    known = {"eni_ip": "10.0.1.100", "eni_mac": "02:00:00:00:00:64", "client_cidrs": ["10.0.2.0/24"], "table": 150}
    given = {**inside("router", {}), **{f"router_{name}": value for name, value in known.items()}}
    result = action(nat_host_preflight.ActionModule, [], roles=["router", "cluster"]).run(
        task_vars={**given, "router_replication": False}
    )
    assert result["msg"].startswith("router_table is 150, and cluster_route_table is 100")


def test_the_first_task_of_teardown_validates_the_same_values() -> None:
    """It is outside of the role provision, whose defaults it doesn't know."""
    given = {"inventory_hostname": "localhost", "groups": {}, "provision_name": "My NAT", "provision_timout": 5}
    problems = read(given, "provision", NODE_ROLES).problems
    assert [problem.split()[4 if problem.startswith("There") else 0] for problem in problems] == [
        "provision_timout.",
        "provision_name",
    ]


def test_a_pair_of_an_inventory_is_called_like_its_host() -> None:
    place = {name: value for name, value in PAIR.items() if name != "provision_name"}
    found = judged(place, host="nat-1a")
    assert (found.settings["name"], found.problems) == ("nat-1a", [])
    (problem,) = judged(place, host="NAT_1a").problems
    assert problem.startswith("provision_name is NAT_1a: ")


@pytest.mark.parametrize("name", ["router_table", "cluster_route_table"])
def test_both_roles_have_the_same_routing_table(name: str) -> None:
    (problem,) = judged({**PAIR, name: 150}).problems
    assert problem.endswith("both are the number of the interface's routing table. Set them to the same number.")
    assert judged({**PAIR, "router_table": 150, "cluster_route_table": 150}).problems == []


@pytest.mark.parametrize(
    ("given", "refused_in"),
    [
        ({"cluster_rule_priority": 102}, "single ring"),
        ({"router_rule_priority": 50}, "single ring"),
        ({"cluster_rule_priority": 101}, ""),
        ({"router_rule_priority": 32763}, ""),
        ({"router_rule_priority": 32764}, "single ring"),
        ({"router_rule_priority": 32765}, "floating single ring"),
        ({"router_rule_priority": -1}, "floating single ring"),
        ({"router_table": 252, "cluster_route_table": 252}, "single ring"),
        ({"router_table": 250, "cluster_route_table": 250}, "ring"),
        ({"router_table": 249, "cluster_route_table": 249}, ""),
    ],
    ids=str,
)
def test_harmful_routing_numbers_are_refused_before_provisioning(given: dict[str, int], refused_in: str) -> None:
    ring = [{"name": name, "subnet_id": SUBNET, "route_table_ids": [f"rtb-0123456{name}"]} for name in "abc"]
    topologies = {
        "floating": {},
        "single": {"provision_failover": "elastic_ip"},
        "ring": {"provision_hosts": ring, "provision_subnet_id": "", "provision_route_table_ids": []},
    }
    for name, topology in topologies.items():
        problems = judged({**PAIR, **topology, **given}).problems
        assert [next(iter(given)) in each for each in problems] == [True] * (name in refused_in), (name, problems)


def test_a_role_by_itself_has_any_routing_table() -> None:
    known = {"eni_ip": "10.0.1.100", "eni_mac": "02:00:00:00:00:64", "client_cidrs": ["10.0.2.0/24"], "table": 150}
    given = inside("router", {f"router_{name}": value for name, value in known.items()})
    assert read({**given, "router_replication": False}, "router").problems == []


def test_a_role_is_validated_with_the_facts_of_its_host() -> None:
    known = {"eni_ip": "10.0.1.100", "eni_mac": "02:00:00:00:00:64", "client_cidrs": ["10.0.2.0/24"]}
    known.update(replication=True, sync_address="10.0.1.11", sync_peer="10.0.1.12")
    given = inside("router", {f"router_{name}": value for name, value in known.items()})
    given.update(ansible_facts={"ens5": {"device": "ens5"}}, router_host=["10.0.0.1"])
    problems = read(given, "router").problems
    assert problems == ["router_sync_address: no interface of this node has the address 10.0.1.11."]


def test_an_invalid_routing_table_is_reported_once() -> None:
    assert len(judged({**PAIR, "router_table": "main"}).problems) == 1


def of_existing(**changes: Any) -> list[str]:
    inventory = loaded(ROLES_DIR.parent / "playbooks/inventory/existing.yml")["evernat_hosts"]["vars"]
    magic = {"inventory_hostname": "nat-a", "groups": {"evernat_hosts": ["nat-a", "nat-b"]}}
    return texts(existing.read(context(), {**inventory, **magic, **changes}).problems)


def test_the_settings_of_a_host_are_compared_before_it_is_changed() -> None:
    (problem,) = of_existing(router_table=150)
    assert "cluster_route_table is 100" in problem


def test_a_mistake_in_the_settings_of_a_host_is_named_unless_it_comes_of_a_missing_fact() -> None:
    assert of_existing(router_client_cidrs=trust_as_template("{{ a_fact }}")) == []
    assert of_existing(router_client_cidrs=[]) == ["router_client_cidrs is empty: no client could use the NAT."]


@pytest.mark.parametrize("blank", ["", "  ", trust_as_template("{{ '' }}")])
def test_an_empty_answer_means_the_default(blank: str) -> None:
    """A survey passes an empty text for each question that was not answered."""
    names = [name for name in specs.options("provision") if name not in {*PAIR, "provision_ssh_user"}]
    usual = judged(PAIR).settings
    found = judged({**dict.fromkeys(names, blank), **PAIR})
    assert found.problems == []
    assert {key: value for key, value in found.settings.items() if value != usual[key]} in ({}, {"user_data": blank})


def test_an_empty_text_stays_where_it_is_a_value() -> None:
    topic = "arn:aws:sns:eu-west-1:123456789012:events"
    assert judged({**PAIR, "monitoring_topic_arn": topic, "provision_topic_arn": ""}).settings["topic_arn"] == ""
    assert read(inside("cluster", {"cluster_data_path": ""}), "cluster").settings["data_path"] == ""

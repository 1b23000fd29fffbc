# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the error messages of nat_pair, and its lookup of the control node's public IP."""

from __future__ import annotations

import io
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest
from ansible_collections.evernat.aws.plugins.action import nat_pair
from ansible_collections.evernat.aws.plugins.action.nat_pair import ActionModule, Options
from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Ec2
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Refused
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import provisioned
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names.misplaced import Scope
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import texts

from tests.support.plugins.fake_boto import FakeBoto, refusal
from tests.support.plugins.fake_host import action as build_action
from tests.support.plugins.role_variables import context, inside
from tests.support.virtual_time import VirtualClock

PAIR = {"name": "nat", "hosts": [{"name": "a"}, {"name": "b"}]}
ADMINS = ["10.8.0.0/16"]


@pytest.mark.parametrize(
    ("limit", "advice"),
    [
        ("", "Fix the errors above and run the same command again."),
        ("east,east-a", "Fix the errors above and run the same command again."),
        ("east:evernat_hosts", "Fix the errors above and run the same command again."),
        ("east", "--limit east leaves out east-a, so this run would reach no node of east."),
    ],
)
def test_advice_on_limit_appears_only_if_it_is_the_cause(limit: str, advice: str) -> None:
    groups = {"all": ["east"]}
    variables = {"inventory_hostname": "east", "ansible_limit": limit, "ansible_play_hosts": ["east"], "groups": groups}
    action = build_action(ActionModule, [])
    judged = provisioned.read_own(context(), inside("provision", {"provision_subnet_id": "subnet-1"}, "east"))
    settings = judged._replace(nodes=[Scope("east-a", ["evernat_hosts"], {})])
    with pytest.raises(Refused, match=f"this run configured none of the nodes of east. {advice}"):
        action._validate(settings, Options("only", is_served=False), variables)


TABLES = ["rtb-1", "rtb-2"]


@pytest.mark.parametrize(
    ("pair", "answer", "said"),
    [
        ({"vpc_id": "vpc-1"}, {}, []),  # these were judged there
        ({}, refusal("UnauthorizedOperation"), []),
        ({}, {"RouteTables": [{"RouteTableId": "rtb-1"}]}, ["rtb-2 (provision_route_table_ids)"]),
        ({"hosts": [{"route_table_ids": ["rtb-3"]}]}, {"RouteTables": []}, ["rtb-3 (provision_hosts)"]),
    ],
)
def test_a_route_table_that_is_nowhere_is_named_beside_a_subnet_that_is_nowhere(
    pair: dict[str, Any], answer: Any, said: list[str]
) -> None:
    wanted = {"network": {}, "route_table_ids": TABLES, "hosts": pair.get("hosts", PAIR["hosts"])}
    action = ActionModule.__new__(ActionModule)
    boto, clock = FakeBoto(), VirtualClock()
    boto.do_describe_route_tables = lambda **parameters: {}
    boto.prepared["describe_route_tables"] = [answer]
    action._apis = {"ec2": Ec2(lambda seconds: boto, clock, clock.now() + 60)}
    found = action._absent_tables(SimpleNamespace(wanted=wanted, vpc_id=pair.get("vpc_id", "")), "eu-west-1")
    assert found == [f"There is no route table {each} in eu-west-1." for each in said]


@pytest.mark.parametrize(
    ("said", "address"), [(b"192.0.2.50\n", "192.0.2.50"), (b"<html>\xff", ""), (b"2001:db8::1", "")]
)
def test_the_controllers_address_is_asked_without_a_proxy(
    said: bytes, address: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Because ssh takes none."""
    asked: list[Any] = []
    monkeypatch.setattr(nat_pair, "open_url", lambda url, **how: asked.append(how) or io.BytesIO(said))
    assert nat_pair.controller_public_ip("https://checkip.example.com") == address
    assert asked == [{"timeout": 5.0, "use_proxy": False}]


@pytest.mark.parametrize(
    ("asks", "admins", "is_complete", "is_asked"),
    [(True, [], True, True), (True, ADMINS, False, True), (True, ADMINS, True, False), (False, [], False, False)],
)
def test_the_controllers_address_is_asked_only_if_it_is_needed(
    asks: bool, admins: list[str], is_complete: bool, is_asked: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(nat_pair, "controller_public_ip", lambda url: "192.0.2.50")
    monkeypatch.setattr(nat_pair, "SshAccess", Mock())
    monkeypatch.setattr(nat_pair, "build_cluster", Mock())
    monkeypatch.setattr(nat_pair, "Account", lambda pair, controller: controller)
    action = build_action(ActionModule, [])
    action._discover = lambda wanted, looks: SimpleNamespace(found={}, is_complete=lambda: is_complete)
    options = Options("with", egress_url="https://checkip.example.com")
    controller, _ssh = action._account({"admin_cidrs": admins, "public_addresses": asks}, options, {})
    assert controller.address == "192.0.2.50" * is_asked


def test_two_pairs_of_a_run_may_not_have_the_same_route_table() -> None:
    """The hosts that the run has added are no pairs."""
    same = {"provision_route_table_ids": ["rtb-1"]}
    variables = {
        "groups": {"evernat_hosts": ["east-a"]},
        "ansible_play_hosts": ["east", "west", "east-a"],
        "hostvars": dict.fromkeys(("east", "west", "east-a"), same),
    }
    judged = provisioned.read_own(context(), inside("provision", {**same, "provision_subnet_id": "subnet-1"}, "east"))
    with pytest.raises(Refused, match=r"^provision_route_table_ids is the same for several of east, west: rtb-1\."):
        build_action(ActionModule, [])._validate(judged, Options("only"), variables)


def test_a_pair_without_a_name_claims_the_one_that_it_has_in_the_inventory() -> None:
    hostvars = {"east": {}, "west": {"provision_name": "east"}}
    found = provisioned.conflicts(context(), {"groups": {}, "ansible_play_hosts": [*hostvars], "hostvars": hostvars})
    assert texts(found) == ["provision_name is the same for several of east, west: east. Each cluster needs its own."]


@pytest.mark.parametrize(("url", "is_refused"), [("", True), ("https://checkip.example.com", False)])
def test_admin_cidrs_are_needed_unless_the_control_nodes_address_is_detected(url: str, is_refused: bool) -> None:
    variables = {"groups": {}, "ansible_play_hosts": ["localhost"]}
    wanted = {"admin_cidrs": [], "public_addresses": True}
    problems = build_action(ActionModule, [])._run_problems(wanted, Options("with", egress_url=url), variables)
    assert texts(problems) == [nat_pair.NO_ADMINS_MESSAGE] * is_refused

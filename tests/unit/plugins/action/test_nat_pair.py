# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the error messages of nat_pair, and its use of a key from the SSH agent."""

from __future__ import annotations

import io
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest
from ansible_collections.evernat.aws.plugins.action import nat_pair
from ansible_collections.evernat.aws.plugins.action.nat_pair import ActionModule, ssh_agent_key, unconfigured_message
from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Ec2
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Refused
from ansible_collections.evernat.aws.tests.unit.plugins.module_utils.fake_boto import FakeBoto, refusal
from ansible_collections.evernat.aws.tests.unit.virtual_time import VirtualClock
from role_variables import inside, module

PAIR = {"name": "nat", "hosts": [{"name": "a"}, {"name": "b"}]}
ADMINS = ["10.8.0.0/16"]
ED25519, RSA = "ssh-ed25519 AAAAC3Nz me@laptop", "ssh-rsa AAAAB3Nz me@laptop"


@pytest.mark.parametrize(
    ("limit", "advice"),
    [
        (None, "Fix the errors above and run the same command again."),
        ("localhost,nat-a", "Fix the errors above and run the same command again."),
        ("localhost:evernat_nat", "Fix the errors above and run the same command again."),
        ("localhost,evernat_hosts", "Fix the errors above and run the same command again."),
        ("all", "Fix the errors above and run the same command again."),
        ("localhost", "--limit localhost leaves them out: add them, as in --limit 'localhost,nat-*'."),
    ],
)
def test_advice_on_limit_is_for_who_gave_one(limit: str | None, advice: str) -> None:
    given = {"ansible_limit": limit} if limit else {}
    said = unconfigured_message(PAIR, {"inventory_hostname": "localhost", **given})
    assert said.startswith(f"No route was changed, because this run configured none of the nodes of nat. {advice}")


def test_the_advice_is_about_the_limit_of_this_run() -> None:
    variables = {"inventory_hostname": "east", "ansible_limit": "east", "ansible_play_hosts": ["east"], "groups": {}}
    action = module(ActionModule)
    action._task = SimpleNamespace(check_mode=False)
    judged = action.pair_settings(inside("provision", {"provision_subnet_id": "subnet-1"}, "east"))
    with pytest.raises(Refused, match="--limit east leaves them out"):
        action._validate(judged, {"routes": "only", "asks": False, "is_served": False}, variables)


@pytest.mark.parametrize(
    ("keys", "taken"),
    [
        ([ED25519, RSA], ED25519),
        (["sk-ssh-ed25519@openssh.com AAAAGnNr me@token", "ecdsa-sha2-nistp256 AAAAE2Vj me", RSA], RSA),
        (["The agent has no identities."], ""),
    ],
)
def test_the_agents_key_is_one_that_ec2_takes(
    keys: list[str], taken: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    program = tmp_path / "ssh-add"
    program.write_text('#!/bin/sh\n[ "$*" = -L ] && cat <<END\n' + "\n".join(keys) + "\nEND\n")
    program.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:/usr/bin:/bin")
    assert ssh_agent_key() == taken


def test_without_ssh_add_there_is_no_key(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    assert ssh_agent_key() == ""


def test_an_agent_that_does_not_answer_leaves_no_ssh_add_behind(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(nat_pair.subprocess, "run", run := Mock(**{"return_value.stdout": RSA}))
    assert (ssh_agent_key(), run.call_args.kwargs["timeout"]) == (RSA, 5.0)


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
    ("in_file", "in_aws", "typed", "taken"),
    [("", [], "", ED25519), (RSA, [], "", RSA), ("", [{"KeyName": "nat"}], "", ""), ("", [], RSA, "")],
)
def test_the_ssh_agent_is_asked_only_if_there_is_no_other_key(
    in_file: str, in_aws: list[Any], typed: str, taken: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("SSH_AUTH_SOCK", "there")
    monkeypatch.setattr(nat_pair, "ssh_agent_key", lambda: ED25519)
    monkeypatch.setattr(nat_pair, "Account", lambda pair, controller: controller)
    action = module(ActionModule)
    action._discover = lambda wanted, looks: SimpleNamespace(found={"keys": in_aws})
    options = {"routes": "only", "asks": False, "egress_url": "", "has_own_way": False}
    controller = action._account({"public_key": typed}, {**options, "public_key": in_file, "key_files": ["id.pub"]})
    assert controller.public_key == taken
    assert controller.key_files == ["id.pub", *["the ssh agent"] * (taken == ED25519)]


@pytest.mark.parametrize(
    ("asks", "admins", "is_complete", "is_asked"),
    [(True, [], True, True), (True, ADMINS, False, True), (True, ADMINS, True, False), (False, [], False, False)],
)
def test_the_controllers_address_is_asked_only_if_it_is_needed(
    asks: bool, admins: list[str], is_complete: bool, is_asked: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """And no ssh agent where there is none."""
    monkeypatch.delenv("SSH_AUTH_SOCK", raising=False)
    monkeypatch.setattr(nat_pair, "controller_public_ip", lambda url: "192.0.2.50")
    monkeypatch.setattr(nat_pair, "ssh_agent_key", lambda: ED25519)
    monkeypatch.setattr(nat_pair, "Account", lambda pair, controller: controller)
    action = module(ActionModule)
    action._discover = lambda wanted, looks: SimpleNamespace(found={"keys": []}, is_complete=lambda: is_complete)
    options = {
        "routes": "with",
        "asks": asks,
        "egress_url": "",
        "has_own_way": False,
        "public_key": "",
        "key_files": [],
    }
    controller = action._account({"admin_cidrs": admins, "public_key": ""}, options)
    assert (controller.address, controller.public_key) == ("192.0.2.50" * is_asked, "")


def test_two_pairs_of_a_run_may_not_have_the_same_route_table() -> None:
    """The hosts that the run has added are no pairs."""
    same = {"provision_route_table_ids": ["rtb-1"]}
    variables = {
        "groups": {"evernat_hosts": ["east-a"]},
        "ansible_play_hosts": ["east", "west", "east-a"],
        "hostvars": dict.fromkeys(("east", "west", "east-a"), same),
    }
    judged = module(ActionModule).pair_settings(
        inside("provision", {**same, "provision_subnet_id": "subnet-1"}, "east")
    )
    with pytest.raises(Refused, match=r"^provision_route_table_ids is the same for several of east, west: rtb-1\."):
        module(ActionModule)._validate(judged, {"routes": "only", "asks": False, "is_served": True}, variables)


def test_a_pair_without_a_name_claims_the_one_that_it_has_in_the_inventory() -> None:
    hostvars = {"east": {}, "west": {"provision_name": "east"}}
    pairs = module(ActionModule)._pairs({"groups": {}, "ansible_play_hosts": [*hostvars], "hostvars": hostvars})
    assert [pair["name"] for pair in pairs.values()] == ["east", "east"]

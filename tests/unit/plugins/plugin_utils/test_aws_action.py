# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how action plugins connect to AWS, using the task's options and the user's environment."""

from __future__ import annotations

import json
import os
import subprocess
from types import SimpleNamespace
from typing import Any
from unittest import mock

import pytest
from ansible_collections.amazon.aws.plugins.module_utils import botocore
from ansible_collections.evernat.aws.plugins.action.nat_pair_removal import ActionModule
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Refused
from ansible_collections.evernat.aws.plugins.plugin_utils import _aws_action

KEYS = {"AWS_ACCESS_KEY_ID": "AKIAEVERNATOPERATOR0", "AWS_SECRET_ACCESS_KEY": "x"}
LEAVE_TERMINAL = _aws_action._detach_terminal


@pytest.fixture(autouse=True)
def _own_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    kept = {
        name: value
        for name, value in os.environ.items()
        if not name.lower().endswith("_proxy") and not name.startswith("AWS_")
    }
    monkeypatch.setattr(os, "environ", kept)
    monkeypatch.setattr(_aws_action, "_detach_terminal", lambda: None)


def action(arguments: dict[str, Any], environment: dict[str, str]) -> _aws_action.AwsAction:
    """As Ansible makes it for a task."""
    made = object.__new__(ActionModule)
    made._task = SimpleNamespace(args=arguments, environment=[environment])
    made._templar = SimpleNamespace(template=lambda value: value)
    made._connection = SimpleNamespace(_shell=SimpleNamespace(env_prefix=lambda **values: ""))
    return made


def test_the_tasks_options_come_before_its_environment() -> None:
    environment = {**KEYS, "AWS_REGION": "us-east-1", "AWS_URL": "http://127.0.0.1:9"}
    made = action({"aws_region": "eu-west-1", "name": "nat"}, environment)
    assert made.options({"name": {}, "count": {"type": "int", "default": 2}}) == {"name": "nat", "count": 2}
    client = made.connect()["ec2"]._client(1.0)
    assert (client.meta.region_name, client.meta.endpoint_url) == ("eu-west-1", "http://127.0.0.1:9")
    assert client._request_signer._credentials.access_key == KEYS["AWS_ACCESS_KEY_ID"]
    assert made.connect()["sts"]._client(1.0).meta.region_name == "eu-west-1"


def test_a_call_has_its_seconds_and_the_whole_task_has_hours() -> None:
    made = action({"region": "eu-west-1"}, KEYS)
    made.options({})
    ec2 = made.connect()["ec2"]
    config = ec2._client(1.0).meta.config
    assert config.connect_timeout + config.read_timeout == pytest.approx(1.0)
    assert ec2._deadline - ec2._clock.now() > 3600


def test_the_tasks_environment_comes_before_the_controllers() -> None:
    os.environ.update(AWS_ACCESS_KEY_ID="AKIAEVERNATSOMEBODY0", AWS_REGION="eu-west-1")
    made = action({}, KEYS)
    made.options({})
    assert made.connect()["ec2"]._client(1.0)._request_signer._credentials.access_key == KEYS["AWS_ACCESS_KEY_ID"]


def test_the_pairs_region_comes_before_the_tasks() -> None:
    made = action({"region": "us-east-1"}, KEYS)
    made.options({})
    assert made.connect("eu-west-1")["ec2"]._client(1.0).meta.region_name == "eu-west-1"


def test_the_credentials_are_checked_even_without_a_region() -> None:
    made = action({}, KEYS)
    made.options({})
    assert made.connect()["sts"]._client(1.0).meta.region_name == "us-east-1"
    with pytest.raises(Refused, match="requires a region"):
        made.connect()["ec2"].connect()


def test_a_missing_boto3_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(botocore, "HAS_BOTO3", False)
    with pytest.raises(Refused, match=r"has no boto3\. Install it there: .* -m pip install boto3"):
        _aws_action.connect({})


@pytest.mark.parametrize(("system", "expected"), [({"https": "http://proxy:3128"}, "https_proxy"), ({}, "no_proxy")])
def test_a_mac_is_asked_for_its_proxies_by_another_process(
    monkeypatch: pytest.MonkeyPatch, system: dict[str, str], expected: str
) -> None:
    def run(command: list[str], **more: Any) -> SimpleNamespace:
        assert (more["timeout"] < 60, more["check"]) == (True, False)
        return SimpleNamespace(stdout=json.dumps(system) if system else "")

    monkeypatch.setattr(subprocess, "run", run)
    monkeypatch.setattr(_aws_action.sys, "platform", "darwin")
    _aws_action._export_system_proxies()
    assert [name for name in os.environ if name.endswith("_proxy")] == [expected]


@pytest.mark.parametrize(
    ("platform", "own", "proxy"),
    [("darwin", {}, "system"), ("darwin", {"https_proxy": "own"}, "own"), ("linux", {}, None)],
)
def test_only_a_mac_without_a_proxy_of_the_users_gets_the_systems(
    monkeypatch: pytest.MonkeyPatch, platform: str, own: dict[str, str], proxy: str | None
) -> None:
    monkeypatch.setattr(_aws_action, "PROXIES_SCRIPT", """print('{"https": "system"}')""")
    monkeypatch.setattr(_aws_action, "sys", SimpleNamespace(platform=platform, executable=_aws_action.sys.executable))
    monkeypatch.setattr(_aws_action, "PROXIES_TIMEOUT_SECONDS", None)
    os.environ.update(own)
    _aws_action.connect({})
    assert os.environ.get("https_proxy") == proxy


@pytest.mark.parametrize(("problem", "told"), [("No credentials", "No credentials"), ("", "the call failed")])
def test_a_failure_is_reported_unchanged_unless_aws_is_unreachable(
    monkeypatch: pytest.MonkeyPatch, problem: str, told: str
) -> None:
    monkeypatch.setattr(_aws_action._credentials, "problem", lambda apis: problem)
    made = action({}, KEYS)
    made._apis = {"ec2": None}
    assert made.explain(Refused("the call failed")) == told


def test_a_question_that_boto3_cannot_ask_is_a_refusal() -> None:
    made = action({}, KEYS)
    made._apis = dict.fromkeys(
        ("ec2", "sts"), mock.Mock(**{"with_deadline.return_value.request.side_effect": EOFError})
    )
    with pytest.raises(Refused, match="your profile requires an MFA code"):
        made.request("", lambda apis: apis["ec2"].request("describe_subnets"))


def test_a_failure_before_aws_is_reached_is_reported_unchanged() -> None:
    assert action({}, KEYS).explain(Refused("no boto3")) == "no boto3"


def test_a_process_that_has_left_its_terminal_goes_on(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(_aws_action, "sys", SimpleNamespace())
    monkeypatch.setattr(os, "setsid", mock.Mock(side_effect=PermissionError))
    LEAVE_TERMINAL()
    with _aws_action.sys.stdin as keyboard:
        assert keyboard.read() == ""


def test_boto3_finds_no_terminal_at_which_to_wait_for_a_code(monkeypatch: pytest.MonkeyPatch) -> None:
    left = []
    monkeypatch.setattr(_aws_action, "_detach_terminal", LEAVE_TERMINAL)
    monkeypatch.setattr(_aws_action, "sys", SimpleNamespace(platform="linux"))
    monkeypatch.setattr(os, "setsid", lambda: left.append("the terminal"))
    _aws_action.connect({})
    with _aws_action.sys.stdin as keyboard:
        assert (left, keyboard.read()) == (["the terminal"], "")

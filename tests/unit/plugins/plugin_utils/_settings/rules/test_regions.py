# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test region validation and the suggestions for mistyped names."""

from __future__ import annotations

import os
import threading
from pathlib import Path
from unittest import mock

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import regions

REGIONS = {
    "eu-west-1": "Europe (Ireland)",
    "eu-central-1": "Europe (Frankfurt)",
    "us-east-1": "US East (N. Virginia)",
    "ap-southeast-2": "Asia Pacific (Sydney)",
}


@pytest.mark.parametrize(
    ("text", "meant"),
    [
        ("eu-wset-1", "eu-west-1"),
        ("eu-west-1a", "eu-west-1"),
        ("eu-west1", "eu-west-1"),
        ("ap-southeast2", "ap-southeast-2"),
        ("frankfurt", "eu-central-1"),
        ("N. Virginia", "us-east-1"),
        ("moon", ""),
        ("us-north-1", ""),  # not near enough
        ("ir", ""),  # too short for a place
    ],
)
def test_a_typo_is_reported_with_the_nearest_region(text: str, meant: str) -> None:
    said = regions.problem("provision_region", text, REGIONS, lambda region: True)
    assert said.startswith(f"provision_region is {text}: AWS has no such region. ")
    assert said.endswith(f"Did you mean {meant}?" if meant else "A region has a name like eu-west-1.")


@pytest.mark.parametrize(("region", "answers", "is_fine"), [
    ("eu-west-1", False, True),
    ("eu-west-4", True, True),  # newer than botocore
    ("eu-west-4", False, False),
])  # fmt: skip
def test_a_new_region_is_one_that_answers(region: str, answers: bool, is_fine: bool) -> None:
    assert (regions.problem("x", region, REGIONS, lambda _region: answers) == "") is is_fine


def test_without_a_list_aws_validates_the_region() -> None:
    assert regions.problem("x", "eu-wset-1", {}, lambda region: False) == ""
    assert "AWS has no such region" in regions.problem("x", "Ireland", {}, lambda region: False)


def test_where_calls_go_elsewhere_no_name_is_asked_for(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("AWS_ENDPOINT_URL", "http://127.0.0.1:1")
    assert regions.has_endpoint("eu-west-4")


@pytest.mark.parametrize(("environment", "answers"), [({}, False), ({"https_proxy": "http://127.0.0.1:1"}, True)])
def test_a_region_without_a_name_does_not_answer_but_by_a_proxy(
    monkeypatch: pytest.MonkeyPatch, environment: dict[str, str], answers: bool
) -> None:
    monkeypatch.setattr(os, "environ", environment)
    monkeypatch.setattr(regions, "socket", mock.Mock(**{"getaddrinfo.side_effect": OSError}))
    assert regions.has_endpoint("eu-west-4") is answers


def test_a_name_server_that_hangs_keeps_no_process_from_ending() -> None:
    assert regions.call_with_timeout(60, lambda: threading.current_thread().daemon)


def test_only_regions_are_listed() -> None:
    assert [name in regions.known_regions() for name in ("eu-west-1", "aws-global")] == [True, False]


def test_a_region_that_is_right_stays_and_one_that_is_like_none_is_unclear(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("AWS_REGION", "eu-west-1")
    assert [regions.validate(text)[0] for text in ("", "moon")] == ["", None]


def test_the_region_is_taken_from_where_boto3_takes_it(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("AWS_REGION", "eu-west-1")
    monkeypatch.setenv("AWS_DEFAULT_REGION", "eu-west-2")
    assert regions.effective_region("us-east-1") == ("provision_region", "us-east-1")
    assert regions.effective_region("") == ("AWS_REGION", "eu-west-1")
    monkeypatch.delenv("AWS_REGION")
    assert regions.effective_region("") == ("AWS_DEFAULT_REGION", "eu-west-2")
    (tmp_path / "config").write_text("[default]\nregion = eu-west-3\n")
    monkeypatch.setattr(os, "environ", {"AWS_CONFIG_FILE": str(tmp_path / "config"), "HOME": str(tmp_path)})
    assert regions.effective_region("") == ("The region of your AWS profile", "eu-west-3")

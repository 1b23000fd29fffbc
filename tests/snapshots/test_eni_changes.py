# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the playbook configure and the roles compare changed ENI settings with EC2 before their first change."""

from __future__ import annotations

import json
from typing import Any

import pytest

from tests.support.snapshots.flows import printed_by


@pytest.fixture(scope="module")
def played(tmp_path_factory: pytest.TempPathFactory) -> Any:
    return json.loads(printed_by("eni_scenes", tmp_path_factory.mktemp("eni")))


@pytest.mark.parametrize("scene", ["configure", "tags", "router", "cluster"])
def test_a_mistyped_mac_address_ends_the_run_before_its_first_change(played: Any, scene: str) -> None:
    run = played[scene]
    assert "cluster_eni_mac is 06:00:00:00:00:10, but eni-0123456789abcdef0 has" in run["said"]
    assert (run["code"], run["tasks"][-1]) == (2, "Compare changed ENI settings with EC2")
    assert [each for each in run["tasks"] if each.startswith(("Suspend", "Set up", "Check the node's firewall"))] == []


@pytest.mark.parametrize("scene", ["unchanged", "unchanged-zones", "terraform"])
def test_unchanged_settings_and_those_of_terraform_need_no_query(played: Any, scene: str) -> None:
    assert (played[scene]["code"], played[scene]["queries_ec2"]) == (0, False)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a cluster is healthy when a VPN gateway propagates 0.0.0.0/0 next to the cluster's static route."""

from __future__ import annotations

import copy
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import health
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.factory import build_cluster
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan.teardown import remove_rest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.teardown_scope import TeardownScope

from tests.support.plugins.sample_pair import FOUND, WANTED

PROPAGATED = {
    "DestinationCidrBlock": "0.0.0.0/0", "GatewayId": "vgw-1", "State": "active", "Origin": "EnableVgwRoutePropagation",
}  # fmt: skip


@pytest.fixture(params=[0, 1], ids=["listed first", "listed last"])
def found(request: pytest.FixtureRequest) -> dict[str, Any]:
    """EC2 documents no order."""
    told: dict[str, Any] = copy.deepcopy(FOUND)
    routes = told["tables"][1]["Routes"]
    routes[0]["Origin"] = "CreateRoute"
    routes.insert(request.param, PROPAGATED)
    return told


def test_a_pair_that_serves_has_no_trouble(found: dict[str, Any]) -> None:
    pair = build_cluster(copy.deepcopy(WANTED), found)
    assert health.check(pair) == ([], [])
    assert pair.routed_table_ids == ["rtb-clients"]


def test_a_removal_deletes_the_pairs_route_and_leaves_the_other_one(found: dict[str, Any]) -> None:
    own = {"Instances": found["instances"], "NetworkInterfaces": found["interfaces"]}
    before = TeardownScope("nat", ["evernat:pair"], own, all_tables=found["tables"])
    calls = [each.operation for each in remove_rest(before, before)]
    assert [call for call in calls if call.endswith("_route")] == ["delete_route"]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test when a bypass reads the variables of a node, whose names other tools use too."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._bypass_request import node_variables

OF_SITE = {"name": "nat", "subnet_id": "subnet-0123456789abcdef0"}


@pytest.mark.parametrize(
    ("place", "node", "is_read"),
    [
        ({}, {"cluster_nodes": []}, True),
        ({"name": "nat", "vpc_id": "vpc-0123456789abcdef0"}, {"evernat_owner": "a"}, True),
        ({"name": "nat"}, {"cluster_nodes": []}, True),
        ({"name": "nat"}, {"cluster_region": "europe-west1"}, False),
        (OF_SITE, {"cluster_nodes": ["db1"]}, False),
    ],
)
def test_they_count_only_if_the_inventory_describes_the_cluster(place: Any, node: Any, is_read: bool) -> None:
    assert ("cluster_region" in node_variables(place, node)) is is_read

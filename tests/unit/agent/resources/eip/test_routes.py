# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which default routes count as an operator's, from EC2's response to the stored state."""

from __future__ import annotations

from xml.etree.ElementTree import fromstring

import pytest

from _evernat_core import routes as core
from evernat.resources.eip import routes
from evernat.resources.eip.last_known import LastKnown

PROPAGATED = {"gatewayId": "vgw-1", "origin": core.PROPAGATED_ORIGIN}
TO_PEER = {"networkInterfaceId": "eni-2", "instanceId": "i-2"}


def stored(*defaults):
    fields = ({"destinationCidrBlock": "0.0.0.0/0", "state": "active", **each} for each in defaults)
    items = "".join("<item>" + "".join(f"<{key}>{each[key]}</{key}>" for key in each) + "</item>" for each in fields)
    table = f"<item><routeTableId>rtb-1</routeTableId><routeSet>{items}</routeSet></item>"
    response = fromstring(f"<r><routeTableSet>{table}</routeTableSet></r>")
    LastKnown("eipalloc-1").set_targets(routes.parse(response, ["rtb-1", "rtb-2"]))
    return LastKnown("eipalloc-1").targets()


@pytest.mark.parametrize(
    ("defaults", "peer_id", "is_foreign"),
    [
        ([], "eni-2", False),
        ([TO_PEER], "eni-2", False),
        ([TO_PEER], "", False),
        ([{"networkInterfaceId": "eni-1"}], "eni-2", False),
        ([{"networkInterfaceId": "eni-3"}], "eni-2", True),
        ([{"natGatewayId": "nat-1"}], "eni-2", True),
        ([{"natGatewayId": "nat-1"}], "", True),
        ([{"transitGatewayId": "tgw-1"}], "eni-2", True),
        ([{"natGatewayId": "nat-1", "state": "blackhole"}], "eni-2", False),
        ([{"natGatewayId": "nat-1", "destinationCidrBlock": "192.0.2.0/24"}], "eni-2", False),
        ([PROPAGATED], "eni-2", True),
        ([PROPAGATED, TO_PEER], "eni-2", False),
        ([TO_PEER, PROPAGATED], "eni-2", False),
    ],
)
def test_only_a_live_target_outside_the_cluster_is_foreign(defaults, peer_id, is_foreign):
    assert routes.foreign_tables(stored(*defaults), ["rtb-1", "rtb-2"], "eni-1", peer_id) == ["rtb-1"] * is_foreign


def test_a_table_that_was_never_read_counts_as_existing():
    assert routes.existing_tables(stored(), ["rtb-1", "rtb-2", "rtb-3"]) == ["rtb-1", "rtb-3"]


@pytest.mark.parametrize("name", ["DEFAULT_ROUTE_CIDR", "NAT64_PREFIX", "PROPAGATED_ORIGIN"])
def test_the_copied_constants_match(name):
    assert getattr(routes, name) == getattr(core, name)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the reconciler's decisions that tests/simulation does not reach."""

from __future__ import annotations

import threading
from unittest.mock import Mock
from xml.etree.ElementTree import fromstring

import pytest

from _evernat_core.api import ApiError
from evernat.aws import session
from evernat.resources.eip.association import HERE, UNASSOCIATED
from evernat.resources.eip.client import Client
from evernat.resources.eip.last_known import LastKnown
from evernat.resources.eip.routes import Route
from evernat.watcher.partition import eip_witness
from evernat.watcher.partition.eip_witness import Witness

ADDRESS, ASSOCIATED = "<addressesSet><item>{}</item></addressesSet>", "<associationId>eipassoc-1</associationId>"
OWN = ADDRESS.format(
    f"{ASSOCIATED}<networkInterfaceId>eni-1</networkInterfaceId><privateIpAddress>10.0.1.4</privateIpAddress>"
)


def witness_with(*responses, **settings):
    ec2 = Mock()
    ec2.ask.side_effect = [fromstring(f"<r>{each}</r>") if isinstance(each, str) else each for each in responses]
    witness = Witness(Mock(elastic_ip="eipalloc-1", interface_id="eni-1", private_ip="10.0.1.4", **settings), Mock())
    witness._connect = lambda **_options: Client(ec2, "eipalloc-1")
    return witness, ec2.ask


@pytest.mark.parametrize(("private_ip", "location"), [("10.0.1.4", UNASSOCIATED), ("10.0.1.5", HERE)])
def test_a_free_address_does_not_displace_the_one_that_an_operator_put_in_its_place(private_ip, location):
    other = f"""<allocationId>eipalloc-2</allocationId>{ASSOCIATED}<networkInterfaceId>eni-1</networkInterfaceId>
        <privateIpAddress>{private_ip}</privateIpAddress>"""
    witness, _ask = witness_with(ADDRESS.format(""), ADDRESS.format(other), ASSOCIATED)
    assert witness.reconcile_address(unconfirmed=True, may_reclaim=True) == location


@pytest.mark.parametrize("obstacle", ["", "cutover", "maintenance", "start"])
def test_only_an_undisturbed_standby_returns_the_address(monkeypatch, obstacle):
    witness, ask = witness_with(OWN, "", OWN, ASSOCIATED, peer_interface_id="eni-2", peer_ip="10.0.1.5")
    monkeypatch.setattr(eip_witness, "_instance_id", Mock())
    monkeypatch.setattr(eip_witness, "_describe_consistent", lambda client, _id: client.describe(1))
    monkeypatch.setattr(eip_witness.cutover, "pending", lambda: obstacle == "cutover")
    monkeypatch.setattr(eip_witness.maintenance, "is_on", lambda _resource: obstacle == "maintenance")
    witness.return_address(lambda: obstacle != "start")
    assert (ask.call_args.args[0]["Action"] == "AssociateAddress") == (not obstacle)


def test_a_failing_table_does_not_block_the_others():
    errors = ApiError("InvalidRouteTableID.NotFound"), ApiError("UnauthorizedOperation")
    witness, ask = witness_with(OWN, ASSOCIATED, *errors, "", route_tables=["1", "2", "3"], peer_interface_id=None)
    LastKnown("eipalloc-1").set_unrouted(map(Route, "1234"))
    with pytest.raises(ApiError, match="UnauthorizedOperation"):
        witness.reconcile_routes()
    assert sorted(call.args[0]["RouteTableId"] for call in ask.call_args_list[2:]) == ["1", "2", "3"]
    assert len(LastKnown("eipalloc-1").unrouted()) == 1


def test_no_route_is_written_without_the_elastic_ip():
    rejection = ApiError("Resource.AlreadyAssociated", "associate-id eipassoc-2")
    peers = ADDRESS.format("<associationId>eipassoc-2</associationId>")
    witness, ask = witness_with(OWN, rejection, peers, route_tables=["1"], peer_interface_id=None)
    LastKnown("eipalloc-1").set_unrouted([Route("1")])
    assert (witness.reconcile_routes(), ask.call_count) == (False, 3)


def test_a_slow_withdrawal_is_not_repeated(monkeypatch):
    ec2 = Mock(**{"ask.side_effect": lambda *_args: threading.Event().wait(2 * eip_witness.CLAIM_HEDGE_SECONDS[0])})
    monkeypatch.setattr(session, "ec2_client", Mock(return_value=ec2))
    monkeypatch.setattr(eip_witness, "_instance_id", lambda: "i-1")
    Witness(Mock(), Mock()).claim(0.0)
    assert ec2.ask.call_count == 1

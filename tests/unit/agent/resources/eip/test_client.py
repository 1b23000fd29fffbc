# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the exact parameters of the EC2 calls that move an Elastic IP and its routes."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest

from _evernat_core import api
from _evernat_core.api import ApiError
from evernat.resources.eip import claim_tags, client
from evernat.resources.eip.association import Association
from evernat.resources.eip.client import Client, eager_retry_delay
from evernat.resources.eip.routes import Route
from tests.support.node.stale_ec2 import EIP, PLACES, A, B, StaleEc2

# Where ansible-test runs this, conftest.py makes the agents' library known.
from tests.support.virtual_time import VirtualClock

ANSWER = "<r><associationId>eipassoc-2</associationId><addressesSet><item/></addressesSet></r>"
TO_OWN = {"AllocationId": "eipalloc-1", "NetworkInterfaceId": "eni-1", "PrivateIpAddress": "10.0.1.20"}
BY_FILTER = {"Filter.1.Name": "allocation-id", "Filter.1.Value.1": "eipalloc-1"}
ROUTE = {"RouteTableId": "rtb-1", "DestinationCidrBlock": "0.0.0.0/0", "NetworkInterfaceId": "eni-1"}
NO_CLAIM = {"ResourceId.1": "eipalloc-1", "Tag.1.Key": "evernat:serves", "Tag.1.Value": "i-1 0"}


@pytest.mark.parametrize(
    ("method", "arguments", "action", "parameters"),
    [
        ("describe", [3.0], "DescribeAddresses", BY_FILTER),
        ("disassociate", ["eipassoc-1", 3.0], "DisassociateAddress", {"AssociationId": "eipassoc-1"}),
        ("associate", ["eni-1", "10.0.1.20", 3.0], "AssociateAddress", {**TO_OWN, "AllowReassociation": "false"}),
        ("associate", ["eni-1", "10.0.1.20", 3.0, True], "AssociateAddress", {**TO_OWN, "AllowReassociation": "true"}),
        ("keep", ["eni-1", "10.0.1.20", 3.0], "AssociateAddress", {**TO_OWN, "AllowReassociation": "false"}),
        ("put_route", [Route("rtb-1"), "eni-1", 3.0], "ReplaceRoute", ROUTE),
        ("claim", ["i-1", 0], "CreateTags", NO_CLAIM),
    ],
)
def test_the_ec2_requests(method: str, arguments: list[Any], action: str, parameters: dict[str, str]) -> None:
    ec2 = Mock(clock_error=0.0, **{"ask.return_value": ElementTree.fromstring(ANSWER)})
    getattr(Client(ec2, "eipalloc-1"), method)(*arguments)
    assert [call.args[0] for call in ec2.ask.call_args_list] == [{"Action": action, **parameters}]


def test_a_claim_is_tried_again_at_once_at_first_and_more_slowly_later() -> None:
    longest = Mock(uniform=max)
    assert [eager_retry_delay(times, longest) for times in (1, 8, 20)] == [0.1, 0.1, 0.7]


def test_only_a_claim_changes_when_it_is_repeated() -> None:
    assert claim_tags.postpone(claim_tags.write(EIP, A, 1012), 3) == claim_tags.write(EIP, A, 1015)
    for call in (claim_tags.write(EIP, A, 0), claim_tags.mark(EIP, A, 1000), ROUTE):
        assert claim_tags.postpone(call, 3) == call


def test_an_elastic_ip_leads_to_one_address_of_an_interface() -> None:
    seen = Association("eipalloc-1", "eipassoc-1", "eni-1", "10.0.1.20")
    places = (("eni-1", "10.0.1.20"), ("eni-1", "10.0.1.21"), ("eni-2", "10.0.1.20"))
    assert [seen.leads_to(*place) for place in places] == [True, False, False]
    assert str(Association("eipalloc-1")) == "eipalloc-1 is not associated"


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch) -> VirtualClock:
    made = VirtualClock()
    for module in (client, api):
        monkeypatch.setattr(module, "time", made)
    return made


def test_a_mark_of_a_moment_ago_is_not_taken_for_the_new_one(clock: VirtualClock) -> None:
    """The other host may have claimed the address between the two."""
    ec2: Any = StaleEc2(clock, 2.0)
    ec2.ask(claim_tags.mark(EIP, A, clock.time()), 1.0)
    clock.sleep(0.5)
    ec2.ask(claim_tags.write(EIP, "i-other", 7), 1.0)
    assert Client(ec2, EIP).describe_consistent(A, 10.0).claim == "i-other 7"


def test_a_mark_is_repeated_if_an_older_one_of_the_same_node_overwrites_it(clock: VirtualClock) -> None:
    """The watcher and a start both write marks, and EC2 may carry them out in any order."""
    ec2: Any = StaleEc2(clock, 0.0)
    late = [claim_tags.mark(EIP, A, clock.time() - 1)]

    def ask(parameters: dict[str, str], timeout: float) -> Any:
        if parameters["Action"] == "DescribeAddresses" and late:
            ec2.ask(late.pop(), timeout)
        return ec2.ask(parameters, timeout)

    began = clock.now()
    Client(Mock(ask=ask), EIP).describe_consistent(A, 30.0)
    assert 3.0 <= clock.now() - began < 4.5  # any sooner, ordinary stale reads would cause extra writes


def test_answers_that_stay_old_are_given_up_in_time(clock: VirtualClock) -> None:
    ec2: Any = StaleEc2(clock, 60.0)
    began = clock.now()
    with pytest.raises(ApiError, match="EC2 returned only stale data"):
        Client(ec2, EIP).describe_consistent(A, 10.0)
    assert clock.now() - began <= 10.0


def test_a_claim_by_a_wrong_clock_is_written_again_by_ec2s(clock: VirtualClock) -> None:
    """It would be over at once for the other host, which would take the address."""
    ec2 = Mock(clock_error=0.0)
    ec2.ask.side_effect = lambda parameters, timeout: setattr(ec2, "clock_error", 10.0)
    Client(ec2, EIP).claim(A, 10.0)
    assert ec2.ask.call_args.args[0]["Tag.1.Value"] == f"{A} {clock.time() + 20:.0f}"


def test_a_route_that_is_missing_is_made_in_the_time_that_is_left(clock: VirtualClock) -> None:
    ec2 = Mock(**{"ask.side_effect": [ApiError("InvalidParameterValue", "There is no route defined"), None]})
    Client(ec2, EIP).put_route(Route("rtb-1"), "eni-1", 3.0)
    assert ec2.ask.call_args.args == ({"Action": "CreateRoute", **ROUTE}, 3.0)


@pytest.mark.parametrize("message", ["already associated with associate-id eipassoc-2.", "already associated"])
@pytest.mark.parametrize(("before", "holder"), [(A, B), (B, A)])
def test_a_rejected_association_is_resolved_by_a_fresh_read(clock, message, before, holder):
    ec2 = StaleEc2(clock, 2.0, before)
    clock.sleep(10)
    ec2.lead_to(*PLACES[holder])
    ec2.AssociateAddress = Mock(side_effect=ApiError("Resource.AlreadyAssociated", message))
    assert Client(ec2, EIP).keep(*PLACES[A]) == (holder == A)
    assert ec2.calls.count("AssociateAddress") == 1


def test_a_rejection_that_names_this_nodes_own_association_needs_no_read(clock):
    ec2 = StaleEc2(clock, 60.0, "")
    own = Client(ec2, EIP).associate(*PLACES[A], 1.0)
    ec2.AssociateAddress = Mock(side_effect=ApiError("Resource.AlreadyAssociated", f"associate-id {own}"))
    assert Client(ec2, EIP).keep(*PLACES[A])
    assert "DescribeAddresses" not in ec2.calls

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the standby's objections to taking over from a node whose path has failed."""

from __future__ import annotations

from typing import Any
from unittest.mock import MagicMock, Mock

import pytest

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError
from evernat.pacemaker.names import FLOATING_ENI
from evernat.resources.eip.association import FOREIGN
from evernat.watcher.checks import standby_path
from evernat.watcher.settings import Settings
from tests.support.node import standby_vpc
from tests.support.node.standby_vpc import ENI, MAC, OWN_IP, PEER_IP, StandbyVpc

EC2, CHECK_IP, PUBLIC = "ec2.eu-west-1.amazonaws.com", "checkip.amazonaws.com", "192.0.2.1"
STARTS = '<r><actions><rsc_action action="move" resource="eni" dest="nat-b"/></actions></r>'


class Standby:
    """A standby without any fault. `servers` has the address of each name or address that responds."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.values: dict[str, Any] = {
            **dict.fromkeys(each.name for each in Settings.parameters()),
            "region": "eu-west-1", "interface_id": ENI, "mac_address": MAC, "private_ip": OWN_IP, "peer_ip": PEER_IP,
            "peer_interface_id": "eni-peer", "elastic_ip": "eipalloc-1", "route_tables": ["rtb-0", "rtb-1"],
        }  # fmt: skip
        self.ec2: Any = StandbyVpc({"association": {"allocationId": "eipalloc-1"}})
        self.ec2.dry_run = self.ec2.may_attach = Mock()
        self.address, self.simulation = Mock(), (0, STARTS)
        self.servers, self.traces = {EC2: PUBLIC, PUBLIC: PUBLIC}, {}
        monkeypatch.setattr(standby_vpc, "TABLES", [])
        for name, value in {
            "PAUSE_SECONDS": 0,
            "session.ec2_client": lambda *_unused: self.ec2,
            "find_instance_id": Mock(),
            "Client": lambda *_unused: Mock(describe=lambda timeout: self.address),
            "commands.begin": Mock(),
            "commands.end": lambda *_unused: self.simulation,
            "forwarding.trace_all": lambda: self.traces,
            "netconfig.read_primary": lambda mac: Mock(ip="10.0.1.5"),
            "resolver.connect": self._connect,
        }.items():
            monkeypatch.setattr(f"{standby_path.__name__}.{name}", value)

    def _connect(self, name: str, port: int, timeout: float, source: str) -> Any:
        assert (port, source) == (443, "10.0.1.5")
        if name not in self.servers:
            raise TimeoutError
        return MagicMock(**{"__enter__.return_value.getpeername.return_value": (self.servers[name], port)})

    def objection(self, is_traced: bool = True) -> str:
        return standby_path.objection("nat-b", FLOATING_ENI, Settings(self.values), is_traced)


@pytest.fixture
def elastic(monkeypatch: pytest.MonkeyPatch) -> Standby:
    return Standby(monkeypatch)


@pytest.fixture(params=["elastic_ip", "eni"])
def standby(request: pytest.FixtureRequest, elastic: Standby) -> Standby:
    if request.param == "eni":
        elastic.values.update(peer_ip=None, peer_interface_id=None)
    assert elastic.objection() == ""
    return elastic


def test_a_vpc_endpoint_is_no_evidence(standby: Standby) -> None:
    standby.servers[EC2] = "10.0.1.9"
    assert "does not reach the internet" in standby.objection()
    standby.servers[CHECK_IP] = PUBLIC
    assert standby.objection() == ""


def test_one_connection_is_no_evidence(standby: Standby) -> None:
    del standby.servers[PUBLIC]
    assert "loses packets" in standby.objection()


def test_another_egress_ip_is_evidence(elastic: Standby) -> None:
    elastic.traces = {"nat-b": ["blocked", "fix"]}
    assert "its own clients" in elastic.objection()
    elastic.traces, elastic.servers = {"nat-b": []}, {EC2: "10.0.1.9"}
    assert elastic.objection() == ""


@pytest.mark.parametrize("simulation", [(0, "<r/>"), (102, "")])
def test_pacemaker_must_agree(standby: Standby, simulation: tuple[int, str]) -> None:
    standby.simulation = simulation
    assert "Pacemaker" in standby.objection()


def test_a_stalled_egress_filter(standby: Standby, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(standby_path.condition, "is_stalled", lambda: True)
    assert "egress filter" in standby.objection()


def test_an_api_outage_is_an_objection_but_a_denied_read_is_not(standby: Standby) -> None:
    standby.ec2.errors["DescribeRouteTables"] = UNAUTHORIZED_CODE
    assert standby.objection() == ""
    standby.ec2.dry_run.side_effect = ApiError("Unavailable")
    assert standby.objection() == "an EC2 call failed: Unavailable"


@pytest.mark.parametrize("bypassed", [1, 2])
def test_routes_to_a_nat_gateway(standby: Standby, bypassed: int) -> None:
    active = {"networkInterfaceId": standby.values["peer_interface_id"] or ENI}
    for number in range(3):
        route = {"destinationCidrBlock": "0.0.0.0/0", **({"natGatewayId": "nat-1"} if number < bypassed else active)}
        standby_vpc.TABLES.append({"routeTableId": f"rtb-{number}", "routeSet": [route]})
    assert standby.objection() == ("no client route leads to the cluster" if bypassed == 2 else "")


@pytest.mark.parametrize("address", [Mock(association_id=""), Mock(location=lambda *_unused: FOREIGN)])
def test_an_elastic_ip_that_an_operator_has_taken(standby: Standby, address: Any) -> None:
    standby.address = address
    del standby.ec2.own["association"]
    assert standby.objection() == standby_path.NOT_OURS


def test_a_shared_network_acl(standby: Standby) -> None:
    standby.ec2.own["subnetId"] = standby.ec2.peer["subnetId"] = "subnet-filtered"
    assert "acl-closed" in standby.objection()


def test_an_acl_that_blocks_only_udp_replies(standby: Standby, monkeypatch: pytest.MonkeyPatch) -> None:
    rule = {"ruleNumber": "100", "cidrBlock": "0.0.0.0/0", "ruleAction": "allow"}
    entries = [{**rule, "protocol": "-1", "egress": "true"}, {**rule, "protocol": "6", "egress": "false"}]
    acl = {"networkAclId": "acl-tcp", "associationSet": [{"subnetId": "subnet-a"}], "entrySet": entries}
    monkeypatch.setattr(standby_vpc, "ACLS", [acl])
    assert standby.objection() == ""


@pytest.mark.parametrize(
    ("rule", "is_blocked"),
    [
        ({"ipProtocol": "-1", "ipRanges": [{"cidrIp": "203.0.113.0/24"}]}, True),
        ({"ipProtocol": "tcp", "fromPort": "5432", "toPort": "5432", "ipRanges": [{"cidrIp": "0.0.0.0/0"}]}, True),
        ({"ipProtocol": "tcp", "fromPort": "443", "toPort": "443", "ipRanges": [{"cidrIp": "0.0.0.0/0"}]}, False),
        ({"ipProtocol": "-1", "ipRanges": [{"cidrIp": f"{PUBLIC}/32"}]}, False),
    ],
)
def test_a_group_that_blocks_the_traced_server(standby, monkeypatch, rule, is_blocked):
    """The trace then fails on either node, whenever a partner's outage triggers one."""
    monkeypatch.setattr(standby_vpc, "GROUPS", [{**standby_vpc.GROUPS[0], "ipPermissionsEgress": [rule]}])
    assert ("a failure proves nothing" in standby.objection()) == is_blocked
    assert standby.objection(is_traced=False) == ""


def test_an_unfit_eni(elastic: Standby) -> None:
    elastic.ec2.own["attachment"] = {"status": "detached"}
    assert "not attached" in elastic.objection()

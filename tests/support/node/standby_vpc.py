# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fake EC2 client for a VPC with the ENIs of a standby and its peer. Each subnet is named after its fault."""

from __future__ import annotations

from typing import Any
from xml.etree import ElementTree

from _evernat_core.api import ApiError

ENI, MAC, OWN_IP, PEER_IP = "eni-0123456789abcdef0", "02:00:00:00:00:01", "10.0.1.100", "10.0.1.101"
INSTANCE = "i-0aaaaaaaaaaaaaaaa"
INTERFACE = {
    "networkInterfaceId": ENI,
    "vpcId": "vpc-1",
    "subnetId": "subnet-a",
    "sourceDestCheck": "false",
    "attachment": {"status": "attached", "instanceId": INSTANCE},
    "groupSet": [{"groupId": "sg-open"}],
    "privateIpAddressesSet": [{"privateIpAddress": "10.0.1.9"}, {"privateIpAddress": OWN_IP}],
}
PEER = {**INTERFACE, "networkInterfaceId": "eni-peer", "privateIpAddressesSet": [{"privateIpAddress": PEER_IP}]}
GROUPS = [
    {"groupId": "sg-open", "ipPermissions": [{"ipProtocol": "-1", "ipRanges": [{"cidrIp": "10.0.0.0/16"}]}]},
    {"groupId": "sg-closed", "ipPermissions": []},
]
ACLS = [{"networkAclId": "acl-closed", "associationSet": [{"subnetId": "subnet-filtered"}], "entrySet": []}]
TABLES = [{"routeTableId": "rtb-private", "associationSet": [{"subnetId": "subnet-private"}], "routeSet": []}]
SUBNETS = [{"subnetId": "subnet-blocked", "blockPublicAccessStates": {"internetGatewayBlockMode": "block-ingress"}}]


def xml(value: Any) -> str:
    if isinstance(value, str):
        return value
    pairs = value.items() if isinstance(value, dict) else [("item", each) for each in value]
    return "".join(f"<{name}>{xml(each)}</{name}>" for name, each in pairs)


def matches_table(call: dict[str, str], table: dict[str, Any]) -> bool:
    """Return whether a route table passes the filters of a call."""
    associations = table.get("associationSet", ())
    values = {
        "route-table-id": {table["routeTableId"]},
        "association.subnet-id": {each.get("subnetId") for each in associations},
        "association.main": {each.get("main") for each in associations},
    }
    given = {*call.values()}
    return all(values[name] & given for name in values.keys() & given)


class StandbyVpc:
    """`own` and `peer` override fields of the two ENIs. `errors` maps an action to its error code."""

    clock_error = 0.0

    def __init__(self, own: dict[str, Any], peer: dict[str, Any] | None = None) -> None:
        self.own, self.peer = {**INTERFACE, **own}, {**PEER, **(peer or {})}
        self.errors: dict[str, str] = {}
        self.calls: list[str] = []

    def ask(self, call: dict[str, str], timeout: float) -> ElementTree.Element:
        self.calls.append(call["Action"])
        if call["Action"] in self.errors:
            raise ApiError(self.errors[call["Action"]])
        if call["Action"] == "DescribeNetworkInterfaces" and not {"vpc-id", "mac-address"} & {*call.values()}:
            raise ApiError("OperationNotPermitted")  # as in an account with many ENIs
        self.own["sourceDestCheck"] = call.get("SourceDestCheck.Value", self.own["sourceDestCheck"])

        def named(items: list[Any], key: str) -> list[Any]:
            return [each for each in items if each[key] in call.values()]

        interfaces = [self.own, self.peer]
        by_address = [each for each in interfaces if named(each["privateIpAddressesSet"], "privateIpAddress")]
        response = {
            "networkInterfaceSet": by_address or named(interfaces, "networkInterfaceId"),
            "securityGroupInfo": named(GROUPS, "groupId"),
            "subnetSet": named(SUBNETS, "subnetId"),
            "networkAclSet": ACLS,
            "routeTableSet": [each for each in TABLES if matches_table(call, each)],
        }
        return ElementTree.fromstring(xml({"response": response}))

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the route tables, network ACLs and security groups that the drift check reads."""

from __future__ import annotations

from typing import Any

from _evernat_core import drift
from evernat.watcher.checks.drift_scan import DriftScanner
from evernat.watcher.checks.vpc_path import VpcPath
from evernat.watcher.modes import eni
from tests.support.node.drift_ec2 import ENI, HERE, INTERFACE, TABLE, FakeEc2

CLIENTS = ["10.0.2.0/24"]
SPACE = 'xmlns="http://ec2.amazonaws.com/doc/2016-11-15/"'
EVERYONE = "<ipRanges><item><cidrIp>0.0.0.0/0</cidrIp></item></ipRanges>"


def route(target: str, cidr: str = "0.0.0.0/0", state: str = "active") -> str:
    name = "networkInterfaceId" if target.startswith("eni-") else "gatewayId"
    return (
        f"<item><destinationCidrBlock>{cidr}</destinationCidrBlock><{name}>{target}</{name}><state>{state}</state>"
        "<origin>CreateRoute</origin></item>"
    )


def table(name: str, subnet: str, *routes: str) -> str:
    associated = f"<item><subnetId>{subnet}</subnetId><main>false</main></item>"
    return (
        f"<item><routeTableId>{name}</routeTableId><associationSet>{associated}</associationSet>"
        f"<routeSet>{''.join(routes)}</routeSet></item>"
    )


def tables(public: str = route("igw-1"), private: str = route(ENI)) -> str:
    shown = table("rtb-public", "subnet-1", public) + table(TABLE, "subnet-2", private)
    return f"<R {SPACE}><routeTableSet>{shown}</routeTableSet></R>"


def acl(name: str, subnet: str, first: int = 0, last: int = 65535, protocol: str = "-1") -> str:
    def entry(number: int, egress: str, action: str, more: str = "", kind: str = "-1") -> str:
        return (
            f"<item><ruleNumber>{number}</ruleNumber><protocol>{kind}</protocol><ruleAction>{action}</ruleAction>"
            f"<egress>{egress}</egress><cidrBlock>0.0.0.0/0</cidrBlock>{more}</item>"
        )

    span = f"<portRange><from>{first}</from><to>{last}</to></portRange>" if protocol != "-1" else ""
    entries = entry(100, "true", "allow") + entry(100, "false", "allow", span, protocol)
    entries += entry(32767, "true", "deny") + entry(32767, "false", "deny")
    associated = f"<associationSet><item><subnetId>{subnet}</subnetId></item></associationSet>"
    return f"<item><networkAclId>{name}</networkAclId><entrySet>{entries}</entrySet>{associated}</item>"


def acls(*shown: str) -> str:
    return f"<R {SPACE}><networkAclSet>{''.join(shown)}</networkAclSet></R>"


def subnet(mode: str) -> str:
    state = f"<internetGatewayBlockMode>{mode}</internetGatewayBlockMode>"
    states = f"<blockPublicAccessStates>{state}</blockPublicAccessStates>"
    item = f"<item><subnetId>subnet-1</subnetId><vpcId>vpc-1</vpcId>{states}</item>"
    item += f"<item><subnetId>subnet-2</subnetId><cidrBlock>{CLIENTS[0]}</cidrBlock></item>"
    return f"<R {SPACE}><subnetSet>{item}</subnetSet></R>"


OPEN_ACLS = acls(acl("acl-1", "subnet-1"), acl("acl-2", "subnet-2"))


def permission(protocol: str, more: str) -> str:
    ports = "" if protocol == "-1" else "<fromPort>0</fromPort><toPort>65535</toPort>"
    return f"<item><ipProtocol>{protocol}</ipProtocol>{ports}{more}</item>"


LET_IN = permission("-1", "<ipRanges><item><cidrIp>10.0.2.0/24</cidrIp></item></ipRanges>")
UNTRACKED = permission("tcp", EVERYONE) + permission("udp", EVERYONE)
MTU = f"<item><ipProtocol>icmp</ipProtocol><fromPort>3</fromPort><toPort>-1</toPort>{EVERYONE}</item>"
ECHO = "<item><ipProtocol>icmp</ipProtocol><fromPort>8</fromPort><toPort>-1</toPort><groups><item><groupId>sg-9</groupId></item></groups></item>"  # noqa: E501


def groups(*rules: str, out: str = permission("-1", EVERYONE)) -> str:
    tag = "<tagSet><item><key>evernat:pair</key><value>nat</value></item></tagSet>"
    into = f"<ipPermissions>{''.join(rules)}</ipPermissions><ipPermissionsEgress>{out}</ipPermissionsEgress>"
    return f"<R {SPACE}><securityGroupInfo><item><groupId>sg-1</groupId>{into}{tag}</item></securityGroupInfo></R>"


SOUND: dict[str, Any] = {
    "DescribeNetworkInterfaces": INTERFACE,
    "DescribeRouteTables": tables(),
    "DescribeNetworkAcls": OPEN_ACLS,
    "DescribeSecurityGroups": groups(LET_IN, UNTRACKED, MTU, ECHO),
    "DescribeSubnets": subnet("off"),
}


def account_of(**answers: Any) -> DriftScanner:
    connect: Any = lambda: (FakeEc2(**{**SOUND, **answers}), lambda timeout: HERE)  # noqa: E731
    expected = drift.Expected(ENI, "10.0.1.100", tables=[TABLE])
    return DriftScanner(expected, (), connect, eni.dry_run_takeover, path_check=VpcPath(lambda: CLIENTS))  # type: ignore[arg-type]

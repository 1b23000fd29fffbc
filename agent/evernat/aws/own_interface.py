# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that this node's own ENI could carry client traffic, before an Elastic IP moves to it.

The standby's drift check and the target of a switchover both use this. Security groups, a network ACL or a route table
that the peer's ENI shares are not checked: a switchover would make nothing worse, and the active node reports them.
"""

from __future__ import annotations

import time

from _evernat_core import drift, firewalls, routes
from _evernat_core.drift import Finding
from evernat.aws import vpc
from evernat.kernel.data_path import DataPath

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from _evernat_core.routes import AwsObject
    from evernat.aws.ec2 import Caller


def why_unfit(
    ec2: Caller, interface_id: str, private_ip: str, mac: str, timeout: float, *, peer_ip: str, data_path: str | None
) -> str:
    """Return the result of `find_problems` as a message, or "". Raises ApiError."""
    found = find_problems(ec2, interface_id, private_ip, mac, timeout, peer_ip=peer_ip, data_path=data_path)
    return "; ".join(each.text for each in found)


def find_problems(
    ec2: Caller,
    interface_id: str,
    private_ip: str,
    mac: str,
    timeout: float,
    *,
    peer_ip: str,
    data_path: str | None,
    known: Sequence[AwsObject] = (),
) -> list[Finding]:
    """Return why clients would lose NAT on this ENI. Raises ApiError.

    `peer_ip` and `data_path` are the agent's parameters. A read that IAM denies is skipped, because a cluster without
    the drift check lacks the permissions. With the same security groups, this takes two calls, or six across subnets.
    The first two are saved if the caller has just read both ENIs and passes them in `known`.
    """
    end = time.monotonic() + timeout
    reader = vpc.Reader(ec2, lambda: end - time.monotonic())
    with vpc.reject_malformed():
        wanted = {"network-interface-id": [interface_id], "mac-address": [mac]}
        found = [each for each in known if each["NetworkInterfaceId"] == interface_id]
        found = found or reader.read("DescribeNetworkInterfaces", wanted)
        if not found:
            return [] if reader.denied else [Finding(drift.ATTACHMENT, f"EC2 shows no {interface_id}")]
        own = found[0]
        if problems := [Finding(kind, f"{interface_id} {text}") for kind, text in _interface_problems(own, private_ip)]:
            return problems
        wanted = {"vpc-id": [own["VpcId"]], "addresses.private-ip-address": [peer_ip]}
        peers = [each for each in known if _has_address(each, peer_ip)]
        peers = peers or reader.read("DescribeNetworkInterfaces", wanted)
        return list(_path_problems(reader, own, peers[0] if peers else {}, DataPath(data_path, None)))


def _has_address(interface: AwsObject, private_ip: str) -> bool:
    return any(each["PrivateIpAddress"] == private_ip for each in interface["PrivateIpAddressesSet"])


def _interface_problems(own: AwsObject, private_ip: str) -> Iterator[tuple[str, str]]:
    if (own.get("Attachment") or {}).get("Status") not in ("attaching", "attached"):
        yield drift.ATTACHMENT, "is not attached"
    if own["SourceDestCheck"] == "true":  # not in drift.py's words, which earlier releases report as an outage
        yield drift.SOURCE_DEST_CHECK, "has its source/destination check on"
    if not _has_address(own, private_ip):
        yield drift.PRIVATE_IP, f"lacks the address {private_ip}"


def _path_problems(reader: vpc.Reader, own: AwsObject, peer: AwsObject, path: DataPath) -> Iterator[Finding]:
    if _groups(own) != _groups(peer) and (groups := reader.read("DescribeSecurityGroups", {"group-id": _groups(own)})):
        gaps = firewalls.groups_of_interface(groups, path.clients() or ())
        yield from (Finding(drift.SECURITY_GROUPS, gap.text) for gap in gaps if gap.cuts_off)
    if own["SubnetId"] != peer.get("SubnetId"):
        yield from _subnet_problems(reader, own, peer.get("SubnetId", ""), path.clients() or ())


def _subnet_problems(reader: vpc.Reader, own: AwsObject, peer_subnet: str, clients: Sequence[str]) -> Iterator[Finding]:
    subnet = own["SubnetId"]
    acls = reader.read("DescribeNetworkAcls", {"vpc-id": [own["VpcId"]]})
    tables = _tables_of(reader, own["VpcId"], [each for each in (subnet, peer_subnet) if each])
    if firewalls.acl_of(subnet, acls) != firewalls.acl_of(peer_subnet, acls):
        yield from (Finding(drift.NETWORK_ACL, gap.text) for gap in firewalls.acl_of_cluster(subnet, acls, clients))
    seen = drift.Observed(False, "", "", False, "", (), {}, own["VpcId"], subnet, tables)
    yield from vpc.public_access_findings(reader, seen)
    if routes.table_of(subnet, tables) != routes.table_of(peer_subnet, tables):
        yield from drift.egress_route_findings(subnet, tables, is_of_site=False)
        yield from vpc.return_route_findings(seen, clients)


def _tables_of(reader: vpc.Reader, vpc_id: str, subnets: Sequence[str]) -> list[AwsObject]:
    """Read only the route tables of these subnets, because a failover may be waiting, and the VPC may have hundreds."""
    tables = reader.read("DescribeRouteTables", {"vpc-id": [vpc_id], "association.subnet-id": subnets})
    if not all(routes.table_of(subnet, tables) for subnet in subnets):
        tables += reader.read("DescribeRouteTables", {"vpc-id": [vpc_id], "association.main": ["true"]})
    return tables


def _groups(interface: AwsObject) -> list[str]:
    return sorted(group["GroupId"] for group in interface.get("Groups") or ())

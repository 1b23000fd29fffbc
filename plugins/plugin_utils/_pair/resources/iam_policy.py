# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the hosts of a pair may do in AWS: the policies of their IAM role. No I/O. PRIVATE to the collection.

Each names the pair's own objects, so that one pair can't touch another one. Instances are named by the pair's tag:
whoever takes a lost host's place has another id, and must be able to serve at once. A Terraform cluster may have the
same name, or take over an Elastic IP, so resources with its owner tag are excluded.
"""

from __future__ import annotations

import functools
import json
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import OWNER_TAG, TAG

Raw = Mapping[str, Any]
Document = dict[str, Any]


# Of the interface, which the slow check looks at.
VPC_PATH_KINDS = ("RouteTables", "NetworkAcls", "SecurityGroups", "Subnets", "VpcBlockPublicAccessExclusions")
NOT_TERRAFORMS = {"Null": {f"aws:ResourceTag/{OWNER_TAG}": "true"}}


class Resources(NamedTuple):
    """What the policy names: ids, or ARNs. groups: the Auto Scaling groups that replace lost hosts, by their names."""

    interfaces: Sequence[str]
    elastic_ips: Sequence[str]
    route_tables: Sequence[str]
    groups: Sequence[str] = ()
    instances: str = ""  # all of the region

    def as_arns(self, start: str) -> Resources:
        """By their ARNs. start: of EC2's in the region."""
        kinds = {
            f"{start}network-interface/": self.interfaces,
            f"{start}elastic-ip/": self.elastic_ips,
            f"{start}route-table/": self.route_tables,
            f"{start.replace(':ec2:', ':autoscaling:')}autoScalingGroup:*:autoScalingGroupName/": self.groups,
        }
        return Resources(
            *([f"{kind}{each}" for each in sorted(ids)] for kind, ids in kinds.items()), f"{start}instance/*"
        )


def trust_policy(partition: str) -> Document:
    service = "ec2.amazonaws.com" + (".cn" if partition == "aws-cn" else "")
    allowed = {"Effect": "Allow", "Principal": {"Service": service}, "Action": "sts:AssumeRole"}
    return {"Version": "2012-10-17", "Statement": [allowed]}


def shared_eni_policy(wanted: Raw, objects: Resources) -> Document:
    repairs = wanted["repair_drift"]
    moves = ["ec2:AttachNetworkInterface", "ec2:DetachNetworkInterface"]
    statements, on_hosts = [_allow("MoveTheInterface", moves, [*objects.interfaces])], [*moves]
    if "elastic_ip" in repairs and objects.elastic_ips:
        places = [*objects.interfaces, *objects.elastic_ips]
        statements.append({**_allow("RepairTheElasticIp", "ec2:AssociateAddress", places), "Condition": NOT_TERRAFORMS})
        on_hosts.append("ec2:AssociateAddress")
    if "route" in repairs and objects.route_tables:
        routes = ["ec2:CreateRoute", "ec2:ReplaceRoute"]
        statements.append(_allow("RepairTheRoutes", routes, [*objects.route_tables]))
    looks = ["NetworkInterfaces", "InstanceStatus", *(VPC_PATH_KINDS if wanted["drift_check"] else [])]
    return _document(wanted, objects, looks, statements, on_hosts)


def per_zone_policy(wanted: Raw, objects: Resources) -> Document:
    moves = ["ec2:AssociateAddress", "ec2:DisassociateAddress"]
    places = [*objects.elastic_ips, *objects.interfaces]
    keys = {"ForAllValues:StringEquals": {"aws:TagKeys": ["evernat:asked", "evernat:serves"]}, **NOT_TERRAFORMS}
    statements = [
        {**_allow("MoveTheElasticIps", moves, places), "Condition": NOT_TERRAFORMS},
        _allow("LeadTheClientsHere", ["ec2:CreateRoute", "ec2:ReplaceRoute"], [*objects.route_tables]),
        {**_allow("SayWhoServes", "ec2:CreateTags", [*objects.elastic_ips]), "Condition": keys},
    ]
    on_hosts = [*moves]
    if objects.groups:
        # An Auto Scaling group starts a host with its first interface alone. The host attaches the other one itself.
        attach = "ec2:AttachNetworkInterface"
        statements.append(_allow("TakeTheClientsInterface", attach, [*objects.interfaces]))
        on_hosts.append(attach)
    looks = ["Addresses", *(["NetworkInterfaces", *VPC_PATH_KINDS] if wanted["drift_check"] else [])]
    return _document(wanted, objects, looks, statements, on_hosts)


def _document(
    wanted: Raw, objects: Resources, looks: list[str], moves: list[Document], on_hosts: list[str]
) -> Document:
    """With what hosts of both kinds may be told to do. on_hosts: the actions that concern an instance, too."""
    fences, is_replaced = wanted["fencing"] == "aws", bool(objects.groups)
    looks += ["Instances", "InstanceAttribute"] if fences else []
    looks += ["InstanceStatus"] if is_replaced and "InstanceStatus" not in looks else []
    looked = [f"ec2:Describe{each}" for each in looks]
    statements = [
        _allow("Look", [*looked, *(["autoscaling:DescribeAutoScalingInstances"] if is_replaced else [])], "*")
    ]
    statements += moves
    if wanted["topic_arn"]:
        statements.append(_allow("TellWhatHappens", "sns:Publish", wanted["topic_arn"]))
    if wanted["cloudwatch_namespace"]:
        namespace = {"StringEquals": {"cloudwatch:namespace": wanted["cloudwatch_namespace"]}}
        statements.append({**_allow("TellCloudWatch", "cloudwatch:PutMetricData", "*"), "Condition": namespace})
    if {"source_dest_check", "delete_on_termination"} & {*wanted["repair_drift"]}:
        attributes = "ec2:ModifyNetworkInterfaceAttribute"
        statements.append(_allow("RepairTheInterfaces", attributes, [*objects.interfaces]))
        on_hosts.append(attributes)
    if is_replaced:
        standby = ["autoscaling:EnterStandby", "autoscaling:ExitStandby"]
        statements.append(_allow("StayWhenStopped", standby, [*objects.groups]))
    of_pair = {"StringEquals": {f"aws:ResourceTag/{TAG}": wanted["name"]}, **NOT_TERRAFORMS}
    on_hosts += ["ec2:StopInstances"] if fences else []
    statements.append({**_allow("OfThePairsHosts", on_hosts, objects.instances), "Condition": of_pair})
    return {"Version": "2012-10-17", "Statement": statements}


def _allow(sid: str, actions: str | list[str], resources: str | list[str]) -> Document:
    return {"Sid": sid, "Effect": "Allow", "Action": actions, "Resource": resources}


def is_same(one: Any, other: Any) -> bool:
    """Whether two policies say the same. The order of their lists has no meaning."""
    return bool(_sorted(one) == _sorted(other))


def _sorted(part: Any) -> Any:
    if isinstance(part, Mapping):
        return {key: _sorted(value) for key, value in part.items()}
    by_text = functools.partial(json.dumps, sort_keys=True)
    return sorted(map(_sorted, part), key=by_text) if isinstance(part, (list, tuple)) else part

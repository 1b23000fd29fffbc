# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find what others have put into the VPC of an acceptance run. Each such resource blocks the VPC's deletion."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from functools import partial

from tools.acceptance.account import Account, Json, filters, tags_of

GUARDDUTY_TAG = "GuardDutyManaged"  # its Runtime Monitoring adds an endpoint and a security group to each VPC
ENDPOINT, GROUP = "VPC endpoint", "security group"
# For each kind: the call that lists it, the key of the list, and that of the ID.
KINDS = {
    ENDPOINT: ("describe_vpc_endpoints", "VpcEndpoints", "VpcEndpointId"),
    GROUP: ("describe_security_groups", "SecurityGroups", "GroupId"),
    "ENI": ("describe_network_interfaces", "NetworkInterfaces", "NetworkInterfaceId"),
    "network ACL": ("describe_network_acls", "NetworkAcls", "NetworkAclId"),
    "route table": ("describe_route_tables", "RouteTables", "RouteTableId"),
    "subnet": ("describe_subnets", "Subnets", "SubnetId"),
}


def contents(account: Account, vpc: str) -> Iterator[tuple[str, Json]]:
    """Yield the label and the description of each resource that has to be deleted before the VPC."""
    for kind, (_call, _path, id_key) in KINDS.items():
        for each in _list(account, vpc, kind):
            detail = each.get("GroupName") or each.get("ServiceName") or each.get("Description")
            yield f"{kind} {each[id_key]} ({detail})" if detail else f"{kind} {each[id_key]}", each


def owner_of(resource: Json) -> str:
    """Return the ID of the instance or NAT gateway that an ENI belongs to, or an empty string."""
    if gateway := re.fullmatch(r"Interface for NAT Gateway (nat-\w+)", resource.get("Description", "")):
        return gateway[1]
    return str(resource.get("Attachment", {}).get("InstanceId", ""))


def removable(account: Account, vpc: str) -> Iterator[tuple[str, str, Callable[[], object]]]:
    """Yield the kind and ID of GuardDuty's resources, and the call that deletes each. Others are only reported."""
    for endpoint in filter(_is_guarddutys, _list(account, vpc, ENDPOINT)):
        key = endpoint["VpcEndpointId"]
        yield f"GuardDuty's {ENDPOINT}", key, partial(account.ec2.delete_vpc_endpoints, VpcEndpointIds=[key])
    for group in filter(_is_guarddutys, _list(account, vpc, GROUP)):
        key = group["GroupId"]
        yield f"GuardDuty's {GROUP}", key, partial(account.ec2.delete_security_group, GroupId=key)


def _list(account: Account, vpc: str, kind: str) -> list[Json]:
    call, path, _id_key = KINDS[kind]
    return [each for each in account.items("ec2", call, path, Filters=filters(vpc_id=vpc)) if _blocks(each)]


def _blocks(resource: Json) -> bool:
    """Return False for a deleted resource, and for the defaults that AWS deletes with the VPC."""
    is_main_table = any(each.get("Main") for each in resource.get("Associations", ()))
    is_default = resource.get("IsDefault") or resource.get("GroupName") == "default" or is_main_table
    return not is_default and str(resource.get("State")).lower() != "deleted"


def _is_guarddutys(resource: Json) -> bool:
    return tags_of(resource).get(GUARDDUTY_TAG) == "true"

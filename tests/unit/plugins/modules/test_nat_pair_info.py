# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the AWS queries and return values of the module nat_pair_info."""

from __future__ import annotations

import collections
import datetime
import threading
from types import SimpleNamespace
from typing import Any
from unittest import mock

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Iam
from ansible_collections.evernat.aws.plugins.modules import nat_pair_info

from tests.support.plugins.fake_boto import refusal
from tests.support.plugins.fake_module import AwsModule
from tests.support.plugins.sample_pair import FOUND, instance, table

ENI, TAG = "eni-nat", "evernat:pair"
ADDRESS = {"private_ip": "10.0.1.100", "public_ip": "198.51.100.7", "allocation_id": "eipalloc-7"}
ROUTE = {"route_table_id": "rtb-clients", "destination_cidr_block": "0.0.0.0/0"}
SINCE = datetime.datetime(2026, 12, 1, 3, 4, 5, tzinfo=datetime.UTC)
HELD = {"InstanceId": "i-a", "DeleteOnTermination": False, "AttachTime": SINCE, "Status": "attached"}
SHARED = {**FOUND["interfaces"][0], "AvailabilityZone": "eu-west-1a", "Attachment": HELD}
OF_ANOTHER = {**SHARED, "NetworkInterfaceId": "eni-x", "VpcId": "vpc-2", "TagSet": [{"Key": TAG, "Value": "another"}]}
HOSTS = [{**instance("a", 10), "InstanceType": "t3.small"}, instance("b", 11)]
PLACE = {**{kind: [] for kind in ("Vpcs", "Subnets", "InstanceTypes", "Images", "KeyPairs")}, "private_ips": []}
PLAIN = {"network_interfaces", "instances", "route_tables"}
WHOLE = {*PLAIN, "security_groups", "addresses", "vpcs", "subnets", "network_acls"}


class Aws:
    """Gives one answer to every call, except that for the primary ENIs. asked: the filters, by resource type."""

    meta = SimpleNamespace(region_name="eu-west-1")

    def __init__(self, *interfaces: Any, hosts: Any = tuple(HOSTS), **more: Any) -> None:
        found = {"RouteTables": FOUND["tables"], "SecurityGroups": FOUND["groups"], "Subnets": FOUND["subnets"], **more}
        self._answer = {"NetworkInterfaces": [*interfaces], "Reservations": [{"Instances": [*hosts]}], **found}
        self.asked: dict[str, Any] = {}

    def __getattr__(self, operation: str) -> Any:
        def call(Filters: Any = (), **more: Any) -> Any:
            filters = {each["Name"]: each["Values"] for each in Filters}
            if "evernat:host" in str(filters):  # the primary ENIs, of which none is tagged
                return {"NetworkInterfaces": []}
            self.asked[operation.removeprefix("describe_")] = filters
            return collections.defaultdict(list, self._answer)

        return call


def task(aws: Any, **given: Any) -> dict[str, Any]:
    return AwsModule(aws).run(nat_pair_info, **given)


def test_a_cluster_is_returned_as_documented() -> None:
    result = task(Aws(SHARED), name="nat")
    assert result["pairs"][0].pop("hosts")[0] == {
        "instance_id": "i-a",
        "name": "nat-a",
        "state": "running",
        "instance_type": "t3.small",
        "private_ip": "10.0.1.10",
        "public_ip": "203.0.113.10",
        "instance_profile": "nat-eu-west-1",
        "is_holder": True,
    }
    pair = {
        "name": "nat",
        "eni_id": ENI,
        "availability_zone": "eu-west-1a",
        "holder": "i-a",
        "attached_since": "2026-12-01T03:04:05+00:00",
        "attachment_status": "attached",
        "delete_on_termination": False,
        "source_dest_check": False,
        "addresses": [ADDRESS],
        "routes": [ROUTE],
        "troubles": [],
    }
    assert result == {"changed": False, "pairs": [pair]}


def test_a_cluster_in_two_azs_is_returned_with_each_active_node() -> None:
    idle = {"NetworkInterfaceId": "eni-b", "PrivateIpAddresses": [{"PrivateIpAddress": "10.0.3.100"}]}
    (pair,) = task(Aws({**SHARED, **idle, "Attachment": {"InstanceId": "i-b"}}, SHARED))["pairs"]
    assert pair["services"] == [{**ADDRESS, "eni_id": ENI, "instance_id": "i-a", "availability_zone": "eu-west-1a"}]
    assert (pair["eni_id"], pair["holder"], [host["is_holder"] for host in pair["hosts"]]) == (
        None,
        None,
        [True, False],
    )
    assert (pair["addresses"][1:], pair["routes"]) == ([ADDRESS], [{**ROUTE, "eni_id": ENI}])


def test_without_a_name_all_clusters_are_returned_and_with_one_it_must_exist() -> None:
    aws = Aws(SHARED, {**OF_ANOTHER, "Attachment": None})
    told = [(pair["name"], pair["attached_since"]) for pair in task(aws)["pairs"]]
    assert told == [("another", None), ("nat", SINCE.isoformat())]
    assert aws.asked["instances"] == aws.asked["network_interfaces"] == {"tag-key": [TAG]}
    assert task(Aws()) == {"changed": False, "pairs": []}
    assert task(Aws(), name="nat")["code"] == "NoSuchPair"


def test_a_cluster_is_evaluated_by_its_nodes_enis_and_the_tables_of_its_own_vpc() -> None:
    hosts = [{**HOSTS[0], "NetworkInterfaces": [SHARED, {"NetworkInterfaceId": "eni-a", "SourceDestCheck": True}]}]
    public = table("main", {"GatewayId": "igw-1"}, Associations=[{"Main": True}])
    private = {**public, "VpcId": "vpc-2", "Routes": []}
    aws = Aws(SHARED, hosts=hosts, RouteTables=[private, public, private])
    (trouble,) = task(aws)["pairs"][0]["troubles"]
    assert trouble["text"].endswith(" on eni-a")


@pytest.mark.parametrize(
    ("given", "read"),
    [
        ({}, PLAIN),
        ({"name": "nat"}, PLAIN),
        ({"expected": {"client_cidrs": ["10.0.2.0/24"]}}, {*PLAIN, "security_groups"}),
        ({"objects": True}, WHOLE),
        ({"name": "nat", "objects": True}, {*WHOLE, "launch_templates"}),
    ],
)
def test_it_needs_the_rights_for_what_it_is_asked_and_no_more(given: dict[str, Any], read: set[str]) -> None:
    aws = Aws(SHARED)
    result = task(aws, **given)
    assert ({*aws.asked}, result["pairs"][0]["troubles"]) == (read, [])
    assert result.get("objects", {}).get("region") == ("eu-west-1" if "objects" in given else None)


def test_the_policies_of_each_profile_of_each_cluster_are_returned() -> None:
    hosts = [*HOSTS, *({**HOSTS[0], "IamInstanceProfile": each} for each in (None, {"Arn": "instance-profile/old"}))]
    with mock.patch.object(Iam, "policies", lambda iam, profile: {profile: {}}):
        pairs = task(Aws(SHARED, OF_ANOTHER, hosts=hosts), policies=True)["pairs"]
    assert [pair["policies"] for pair in pairs] == [{}, {"nat-eu-west-1": {}, "old": {}}]


def test_a_place_is_the_vpc_of_the_pair_of_that_name() -> None:
    aws = Aws(OF_ANOTHER, SHARED)
    aws.describe_vpc_encryption_controls = mock.Mock(side_effect=AttributeError)  # as with an older boto3
    result = task(aws, name="nat", place=PLACE)
    found = result.pop("objects")
    assert (result, aws.asked["vpcs"]) == ({"changed": False, "pairs": []}, {"vpc-id": ["vpc-1"]})
    assert (found["interfaces"], found["encryption_controls"], found["elastic_ip_quota"]) == ([SHARED], None, None)
    assert "required by 'place': name" in task(aws, place=PLACE)["msg"]


def test_each_services_client_is_made_before_a_place_is_read_side_by_side() -> None:
    """boto3 can't make two at once."""
    module, makers = AwsModule(None), {}
    module.client = lambda service, config: makers.setdefault(service, threading.current_thread()) and Aws()
    module.run(nat_pair_info, name="nat", place=PLACE)
    assert makers == dict.fromkeys(("ec2", "iam", "sts", "autoscaling"), threading.current_thread())


@pytest.mark.parametrize("given", [{}, {"objects": True}, {"place": PLACE}])
def test_a_denied_read_is_a_failure_with_its_code(given: dict[str, Any]) -> None:
    aws = Aws(SHARED)
    aws.describe_instances = mock.Mock(side_effect=refusal("UnauthorizedOperation"))
    result = task(aws, name="nat", **given)
    assert result["msg"].endswith(f"could not be read: {result['code']}: no")

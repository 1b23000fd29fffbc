# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that each invalid input fails with one clear sentence before any write."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from lab.aws import DEBIAN_13_AMI, Fault
from tests.support.emulator.emulated_site import Site
from tests.support.emulator.refusals import assert_refused

Changes = Callable[[Site], dict[str, Any]]


# What is told together costs one run.
MISREAD = {
    "provision_timeout": ("5m", "provision_timeout is 5m: it must be a whole number, without a unit."),
    "provision_system": ("debian", "provision_system is debian: it must be debian-13, debian-12 or ubuntu-24.04."),
    "provision_key_name": (False, "provision_key_name is False, because YAML reads yes, no, on and off as"),
    "provision_hosts": (
        [{"name": "a", "subnet": "x"}],
        "provision_hosts has an unknown key subnet. The known ones are",
    ),
    "cluster_fencing": ("gcp", "cluster_fencing is gcp: it must be none or aws."),
    "router_replication": ("perhaps", "router_replication is perhaps: it must be true or false."),
    "monitoring_exporters": ("node,ganglia", "monitoring_exporters is ganglia: it must be node or hacluster."),
    "evernat_pair": ("nat", "There is no variable evernat_pair. Did you mean evernat_pairs?"),
}
REFUSED_BY_AWS = {
    "provision_elastic_ips": ("eipalloc-1,eipalloc-2", "provision_elastic_ips names 2"),
    "provision_public_key": ("AAAA", "provision_public_key is not a public key"),
    "provision_image_owner": (
        1402433619,
        "provision_image_owner is 1402433619: it must be the 12 digits of an account, in quotes",
    ),
    "provision_region": (
        "eu-west-1a",
        "provision_region is eu-west-1a: AWS has no such region. Did you mean eu-west-1?",
    ),
    "provision_permissions_boundary": (
        "boundary",
        "provision_permissions_boundary is boundary: it must be the ARN of a policy.",
    ),
    "provision_tags": (
        {"Note": "team (net), 24/7", "aws:x": "y"},
        "provision_tags: aws:x, team (net), 24/7: AWS allows letters",
    ),
}


@pytest.mark.parametrize("values", [MISREAD, REFUSED_BY_AWS])
def test_all_that_cannot_be_meant_is_named_at_once(site: Site, values: dict[str, tuple[Any, str]]) -> None:
    """And what only AWS knows, in the same run."""
    mark = site.aws.calls.mark()
    wanted = {name: value for name, (value, _) in values.items()}
    run = site.provision(check=False, **wanted, provision_instance_type="t3.smal")
    no_type = "There is no instance type t3.smal (provision_instance_type)"
    assert_refused(site, run, mark, *(said for _, said in values.values()), no_type)


def test_a_bad_authkey_is_refused_first_and_not_shown(site: Site) -> None:
    mark = site.aws.calls.mark()
    run = site.play("evernat.aws.site", check=False, cluster_authkey="Key7" * 64 + "\n")
    assert_refused(site, run, mark, "cluster_authkey has 257 characters, 1 of them not printable ASCII")
    assert "Key7Key7" not in run.output


def test_missing_credentials_and_region_are_both_named(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("AWS_REGION", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"):
        monkeypatch.delitem(site.operator.environment, name)
    mark = site.aws.calls.mark()
    run = site.provision(check=False)
    assert_refused(site, run, mark, "No AWS region was given: set provision_region", "No AWS credentials were found")


def other_zone(site: Site) -> dict[str, Any]:
    made = site.ec2.create_subnet(
        VpcId=site.account.vpc_id, CidrBlock="10.0.9.0/24", AvailabilityZone=site.aws.settings.region + "b"
    )
    return {"provision_hosts": [{"name": "a"}, {"name": "b", "subnet_id": made["Subnet"]["SubnetId"]}]}


def other_vpc(site: Site) -> dict[str, Any]:
    vpc = site.ec2.create_vpc(CidrBlock="10.9.0.0/16")["Vpc"]["VpcId"]
    return {"provision_vpc_id": vpc}


def taken(site: Site) -> dict[str, Any]:
    site.ec2.create_network_interface(SubnetId=site.account.public_subnet_id, PrivateIpAddress="10.0.1.200")
    return {"provision_eni_ip": "10.0.1.200"}


def busy_route(site: Site) -> dict[str, Any]:
    table = site.ec2.create_route_table(VpcId=site.account.vpc_id)["RouteTable"]["RouteTableId"]
    filters = [{"Name": "attachment.vpc-id", "Values": [site.account.vpc_id]}]
    gateway = site.ec2.describe_internet_gateways(Filters=filters)["InternetGateways"][0]["InternetGatewayId"]
    site.ec2.create_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", GatewayId=gateway)
    return {"provision_route_table_ids": [table]}


def another_pairs_route(site: Site) -> dict[str, Any]:
    """As after a change of provision_name. The interface is attached: a route to one that is not counts as free."""
    made = site.ec2.run_instances(
        ImageId=DEBIAN_13_AMI, InstanceType="t3.small", MinCount=1, MaxCount=1, SubnetId=site.account.public_subnet_id
    )
    target = made["Instances"][0]["NetworkInterfaces"][0]["NetworkInterfaceId"]
    site.ec2.create_tags(Resources=[target], Tags=[{"Key": "evernat:pair", "Value": "old"}])
    table = site.ec2.create_route_table(VpcId=site.account.vpc_id)["RouteTable"]["RouteTableId"]
    site.ec2.create_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", NetworkInterfaceId=target)
    return {"provision_route_table_ids": [table]}


def public_table(site: Site) -> dict[str, Any]:
    """A list with one table too many, in a migration from a NAT gateway; and a slip in the clients' CIDR."""
    wanted = [{"Name": "association.subnet-id", "Values": [site.account.public_subnet_id]}]
    (own,) = site.ec2.describe_route_tables(Filters=wanted)["RouteTables"]
    return {
        "provision_route_table_ids": f"{site.account.private_route_table_id}, {own['RouteTableId']}",
        "provision_replace_default_routes": "true",
        "provision_client_cidrs": "10.0.22.0/24",
    }


def private_subnet(site: Site) -> dict[str, Any]:
    table = site.ec2.create_route_table(VpcId=site.account.vpc_id)["RouteTable"]["RouteTableId"]
    return {
        "provision_subnet_id": site.account.private_subnet_id,
        "provision_route_table_ids": table,
        "provision_eni_ip": "10.0.2.100",
    }


def namesake(site: Site) -> dict[str, Any]:
    site.ec2.create_security_group(GroupName="other-nat", Description="not ours", VpcId=site.account.vpc_id)
    return {"provision_name": "other"}


def twins(site: Site) -> dict[str, Any]:
    for _ in range(2):
        tags = [{"ResourceType": "network-interface", "Tags": [{"Key": "evernat:pair", "Value": "twins"}]}]
        site.ec2.create_network_interface(SubnetId=site.account.public_subnet_id, TagSpecifications=tags)
    return {"provision_name": "twins"}


def fixed(**changes: Any) -> Changes:
    return lambda site: changes


UNKNOWN = "0123456789abcdef0"
NETWORK = {"zone": "eu-west-1z", "cidr": "10.7.0.0/16", "public_cidr": "10.7.1.0/24", "private_cidrs": ["10.7.2.0/24"]}
OWN_NETWORK = {
    **dict.fromkeys(("provision_vpc_id", "provision_subnet_id", "provision_route_table_ids", "provision_client_cidrs")),
    "provision_eni_ip": "10.7.1.100",
    "provision_network": NETWORK,
}
# What is changed, and the sentences that name it: all that is wrong is told in one run.
ACCOUNT: tuple[tuple[tuple[Changes, ...], tuple[str, ...]], ...] = (
    (
        (
            fixed(provision_vpc_id=f"vpc-{UNKNOWN}", provision_subnet_id=f"subnet-{UNKNOWN}"),
            fixed(provision_key_name="nobody", provision_image_id=f"ami-{UNKNOWN}", provision_elastic_ips="192.0.2.7"),
        ),
        (
            f"There is no VPC vpc-{UNKNOWN} (provision_vpc_id) in eu-west-1.",
            f"There is no subnet subnet-{UNKNOWN} (provision_subnet_id) in eu-west-1.",
            "There is no key pair nobody (provision_key_name)",
            f"There is no AMI ami-{UNKNOWN}",
            "There is no Elastic IP 192.0.2.7 (provision_elastic_ips) in eu-west-1",
        ),
    ),
    (
        (other_vpc, fixed(provision_instance_type="t3.tiny")),
        ("(provision_vpc_id).", "There is no instance type t3.tiny"),
    ),
    (
        (other_zone, busy_route, taken),
        (
            "The subnets are not in one availability zone",
            "to igw-",
            "Set provision_replace_default_routes=true",
            "provision_eni_ip: 10.0.1.200 is taken by eni-",
        ),
    ),
    (
        (fixed(**OWN_NETWORK),),
        ("There is no availability zone eu-west-1z (provision_network.zone) in eu-west-1; choose one of eu-west-1a,",),
    ),
    (
        (namesake, fixed(provision_route_table_ids=[f"rtb-{UNKNOWN}"], provision_image_name="debian-99-*")),
        ("choose another provision_name.", f"There is no route table rtb-{UNKNOWN}", "has a name like debian-99-*"),
    ),
    (
        (another_pairs_route, fixed(provision_eni_ip="10.0.7.7")),
        (
            "the ENI of the cluster old (a cluster cannot be renamed). Set",
            "10.0.7.7 is outside the subnet 10.0.1.0/24.",
        ),
    ),
    (
        (public_table, fixed(provision_instance_type="t4g.small", provision_image_id=DEBIAN_13_AMI)),
        (
            "If its 0.0.0.0/0 pointed to the cluster, the nodes could not reach the internet.",
            "(10.0.2.0/24) gets its default route from rtb-",
            "and is in none of provision_client_cidrs (10.0.22.0/24): its machines would have no internet.",
            "and t4g.small runs arm64.",
        ),
    ),
    (
        (private_subnet, fixed(provision_instance_type="t4g.small", provision_image_name="debian-13-amd64-*")),
        (
            "is not a public subnet: its route table",
            "has no route for 0.0.0.0/0",
            "a name like debian-13-amd64-* (provision_image_name) and runs on t4g.small in eu-west-1.",
        ),
    ),
    (
        (fixed(provision_eni_ip="10.0.1.3", provision_eni_ip_count=5),),
        (
            "10.0.1.3 is reserved by AWS",
            "an interface of a t3.small (provision_instance_type) has 4 private addresses at most.",
        ),
    ),
    ((twins,), ("More than one resource has the tag evernat:pair=twins",)),
)


@pytest.mark.parametrize("case", range(len(ACCOUNT)))
def test_all_that_the_account_lacks_is_named_at_once_without_a_write(site: Site, case: int) -> None:
    changes, sentences = ACCOUNT[case]
    wanted = {name: value for change in changes for name, value in change(site).items()}
    mark = site.aws.calls.mark()
    assert_refused(site, site.provision(check=False, **wanted), mark, *sentences)


def test_nothing_is_made_where_no_elastic_ip_can_be_had(site: Site) -> None:
    site.aws.faults.add(Fault("error", action="AllocateAddress", code="AddressLimitExceeded"))
    mark = site.aws.calls.mark()
    try:
        assert_refused(site, site.provision(check=False), mark, "AddressLimitExceeded")
    finally:
        site.aws.faults.clear()

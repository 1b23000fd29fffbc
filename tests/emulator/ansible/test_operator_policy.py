# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that playbooks/operator-policy.json grants exactly the IAM permissions that the playbooks need.

The tests share one account and run in order. They run as a user with only this policy. `switchover` makes the same AWS
calls as `verify`.
"""

from __future__ import annotations

import copy
import json
from fnmatch import fnmatch
from typing import Any

import pytest

from lab.aws.settings import DEBIAN_13_AMI
from tests.support.emulator.emulated_site import OPERATOR_POLICY, TAG, Site, groups_of
from tests.support.emulator.replacement import REPLACEMENT

# Of `trial`, which needs hosts, and of a pair whose hosts have clients of their own.
OTHERS = {"ec2:StopInstances", "ec2:AttachNetworkInterface", "ec2:AssignPrivateIpAddresses"}
# AWS asks for it itself, at an account's first Auto Scaling group.
OTHERS |= {"iam:CreateServiceLinkedRole"}
# NAT64 needs an existing VPC, so test_operator_policy_existing_vpc.py checks that these are used.
OTHERS |= {"ec2:AssignIpv6Addresses", "ec2:UnassignIpv6Addresses"}
OF_PAIR = [{"Name": f"tag:{TAG}", "Values": ["nat"]}]
TRUST = {"Effect": "Allow", "Principal": {"Service": "lambda.amazonaws.com"}, "Action": "sts:AssumeRole"}
ALL = {"IpProtocol": "-1", "IpRanges": [{"CidrIp": "0.0.0.0/0", "Description": "changed by hand"}]}
TELNET = {"IpProtocol": "tcp", "FromPort": 23, "ToPort": 23, "IpRanges": [{"CidrIp": "0.0.0.0/0"}]}
CLIENTS = {"IpProtocol": "-1", "IpRanges": [{"CidrIp": "10.7.0.0/16", "Description": "changed by hand"}]}


@pytest.fixture(scope="module")
def pair(site: Site) -> dict[str, Any]:
    """Settings that need as many rights as any."""
    bound, more = (
        site.iam.create_policy(PolicyName=name, PolicyDocument=json.dumps(OPERATOR_POLICY))["Policy"]["Arn"]
        for name in ("bound", "more")
    )
    return {
        **dict.fromkeys(("provision_vpc_id", "provision_subnet_id", "provision_route_table_ids", "provision_key_name")),
        "provision_client_cidrs": None,
        "provision_eni_ip": "10.7.1.100",
        "provision_network": {
            "zone": site.aws.settings.zone,
            "cidr": "10.7.0.0/16",
            "public_cidr": "10.7.1.0/24",
            "private_cidrs": ["10.7.2.0/24"],
        },
        "provision_public_key": site.public_key.strip(),
        "provision_permissions_boundary": bound,
        "provision_managed_policies": [more],
        "provision_replace_hosts": True,
    }


def told_without(right: str, site: Site, **pair: Any) -> str:
    """What `site` says if one right is taken out of the policy. It must fail."""
    policy = copy.deepcopy(OPERATOR_POLICY)
    (actions,) = (each["Action"] for each in policy["Statement"] if right in each["Action"])
    actions.remove(right)
    with site.user_with(policy):
        run = site.provision(check=False, **pair)
    assert run.rc != 0
    return " ".join(run.output.split())


def test_a_pair_is_made_up_to_the_right_that_is_missing(site: Site, pair: dict[str, Any]) -> None:
    told = told_without("iam:PutRolePolicy", site, **pair, provision_eni_ip_count=2)
    assert "is not authorized to perform: iam:PutRolePolicy on resource" in told
    assert len(site.hosts()) == 2


def change_all(site: Site) -> None:
    """What somebody may change in AWS, and `site` puts right."""
    first, second = site.hosts()
    site.ec2.modify_instance_metadata_options(InstanceId=first["InstanceId"], HttpTokens="optional")
    site.ec2.stop_instances(InstanceIds=[second["InstanceId"]])
    group = groups_of(site)["nat-nat"]["GroupId"]
    site.ec2.authorize_security_group_ingress(GroupId=group, IpPermissions=[TELNET])
    site.ec2.revoke_security_group_egress(GroupId=group, IpPermissions=[ALL])
    site.ec2.authorize_security_group_egress(GroupId=group, IpPermissions=[TELNET])
    change_network(site)
    change_role(site)


def change_network(site: Site) -> None:
    for subnet in site.ec2.describe_subnets(Filters=OF_PAIR)["Subnets"]:
        site.ec2.modify_subnet_attribute(SubnetId=subnet["SubnetId"], MapPublicIpOnLaunch={"Value": True})
    (gateway,) = site.ec2.describe_internet_gateways(Filters=OF_PAIR)["InternetGateways"]
    tables = {
        tag["Value"]: table
        for table in site.ec2.describe_route_tables(Filters=OF_PAIR)["RouteTables"]
        for tag in table["Tags"]
        if tag["Key"] == "Name"
    }
    private = tables["nat-private"]["RouteTableId"]
    route = {"DestinationCidrBlock": "0.0.0.0/0", "GatewayId": gateway["InternetGatewayId"]}
    site.ec2.create_route(RouteTableId=private, **route)
    (hosts,) = (each["RouteTableAssociationId"] for each in tables["nat-public"]["Associations"])
    site.ec2.replace_route_table_association(AssociationId=hosts, RouteTableId=private)


def change_role(site: Site) -> None:
    (name,) = (role["RoleName"] for role in site.iam.list_roles()["Roles"])
    other = next(
        each["Arn"] for each in site.iam.list_policies(Scope="Local")["Policies"] if each["PolicyName"] == "more"
    )
    site.iam.update_role(RoleName=name, Description="changed by hand")
    site.iam.update_assume_role_policy(
        RoleName=name, PolicyDocument=json.dumps({"Version": "2012-10-17", "Statement": [TRUST]})
    )
    site.iam.put_role_permissions_boundary(RoleName=name, PermissionsBoundary=other)


@pytest.fixture(scope="module")
def brought(site: Site) -> str:
    """An Elastic IP of the user's own, which has the pair's tag still."""
    made = site.ec2.allocate_address(Domain="vpc")
    tags = [{"Key": TAG, "Value": "nat"}, {"Key": "Name", "Value": "nat-old"}]
    site.ec2.create_tags(Resources=[made["AllocationId"]], Tags=tags)
    return str(made["PublicIp"])


def test_the_policy_is_enough_to_put_all_right(site: Site, pair: dict[str, Any], brought: str) -> None:
    change_all(site)
    site.aws.settings.large_account = False  # there amazon.aws can't change an interface
    with site.user_with(OPERATOR_POLICY):
        site.provision(**pair, provision_elastic_ips=[brought], provision_replace_default_routes=True)
        verified = site.play(
            "evernat.aws.verify", "--limit", "localhost", check=False, **pair, provision_elastic_ips=[brought]
        )
    assert "Action failed: no node is active for the floating ENI" in verified.output  # there are no hosts


def replace_hosts(site: Site, revision: str, **more: Any) -> None:
    """The end of `site`, by a user with this policy."""
    with site.user_with(OPERATOR_POLICY):
        site.play(str(REPLACEMENT), revision=revision, **more)


def test_the_policy_is_enough_to_have_lost_hosts_replaced(site: Site, pair: dict[str, Any], brought: str) -> None:
    more = {**pair, "provision_elastic_ips": [brought]}
    scaling = site.client("autoscaling")
    replace_hosts(site, "0a1b", **more)
    first, second = (host["InstanceId"] for host in site.hosts())
    names = {
        each["InstanceId"]: each["AutoScalingGroupName"]
        for each in scaling.describe_auto_scaling_instances()["AutoScalingInstances"]
    }
    scaling.enter_standby(AutoScalingGroupName=names[first], InstanceIds=[first], ShouldDecrementDesiredCapacity=True)
    scaling.suspend_processes(AutoScalingGroupName=names[second], ScalingProcesses=["Launch"])
    replace_hosts(site, "2c3d", **more, provision_other_instance_types=["t3.large"])
    scaling.terminate_instance_in_auto_scaling_group(InstanceId=second, ShouldDecrementDesiredCapacity=True)
    with site.user_with(OPERATOR_POLICY):
        site.provision(**more)
    replace_hosts(site, "2c3d", **{**more, "provision_replace_hosts": False})
    assert len(site.hosts()) == 2
    replace_hosts(site, "2c3d", **more)


def test_a_denied_fallback_type_leaves_the_main_type(site: Site, pair: dict[str, Any]) -> None:
    condition = {"StringEquals": {"ec2:InstanceType": "t3.large"}}
    denial = {"Effect": "Deny", "Action": ["ec2:RunInstances"], "Resource": "*", "Condition": condition}
    with site.user_with({**OPERATOR_POLICY, "Statement": [*OPERATOR_POLICY["Statement"], denial]}):
        run = site.play(str(REPLACEMENT), revision="2c3d", provision_other_instance_types=["t3.large"], **pair)
    assert "nat-a would be replaced only by an On-Demand t3.small" in " ".join(run.output.split())


def test_groups_are_allowed_only_with_a_fixed_template_version() -> None:
    for action in ("autoscaling:CreateAutoScalingGroup", "autoscaling:UpdateAutoScalingGroup"):
        (allowed,) = (
            each for each in OPERATOR_POLICY["Statement"] if any(fnmatch(action, one) for one in each["Action"])
        )
        assert allowed["Condition"]["Bool"] == {"autoscaling:LaunchTemplateVersionSpecified": "true"}


def test_a_missing_right_of_auto_scaling_is_a_warning(site: Site, pair: dict[str, Any]) -> None:
    others = [
        {**each, "Action": [right for right in each["Action"] if right != "ec2:CreateImage"]}
        for each in OPERATOR_POLICY["Statement"]
    ]
    policy = {**OPERATOR_POLICY, "Statement": [each for each in others if each["Action"]]}
    with site.user_with(policy):
        run = site.play(str(REPLACEMENT), revision="4e5f", **pair)
    for part in (
        "because you lack the IAM permission ec2:CreateImage",
        "UnauthorizedOperation",
        "provision_replace_hosts",
    ):
        assert part in " ".join(run.output.split())


def test_a_rule_is_not_described_without_the_right(site: Site, pair: dict[str, Any], brought: str) -> None:
    group = groups_of(site)["nat-nat"]["GroupId"]
    site.ec2.update_security_group_rule_descriptions_ingress(GroupId=group, IpPermissions=[CLIENTS])
    right = "ec2:UpdateSecurityGroupRuleDescriptions*"
    told = told_without(right, site, **pair, provision_elastic_ips=[brought])
    assert "ec2:UpdateSecurityGroupRuleDescriptionsIngress failed: UnauthorizedOperation" in told


def attach_to_stranger(site: Site) -> str:
    """The interface is on an instance that is not the pair's; returns its id."""
    eni = site.eni()
    launch = {"ImageId": DEBIAN_13_AMI, "InstanceType": "t3.small", "SubnetId": eni["SubnetId"]}
    (stranger,) = site.ec2.run_instances(**launch, MinCount=1, MaxCount=1)["Instances"]
    site.ec2.attach_network_interface(
        NetworkInterfaceId=eni["NetworkInterfaceId"], InstanceId=stranger["InstanceId"], DeviceIndex=1
    )
    return str(stranger["InstanceId"])


def test_the_policy_is_enough_to_remove_the_pair(site: Site, pair: dict[str, Any]) -> None:
    """Once nobody else is in its VPC."""
    stranger = attach_to_stranger(site)
    with site.user_with(OPERATOR_POLICY):
        refused = site.play("evernat.aws.teardown", check=False, **pair)
        assert f"of {stranger};" in " ".join(refused.output.split())
        assert len(site.hosts()) == 2
        site.ec2.terminate_instances(InstanceIds=[stranger])
        site.play("evernat.aws.teardown", **pair)
    assert site.hosts() == []


def test_it_has_the_rights_that_were_used_and_no_others(site: Site) -> None:
    lacking = site.rights_that_no_guide_names()
    assert not lacking, f"playbooks/operator-policy.json lacks {', '.join(lacking)}"
    named = [right for statement in OPERATOR_POLICY["Statement"] for right in statement["Action"]]
    unused = [right for right in named if not any(fnmatch(used, right) for used in site.rights | OTHERS)]
    assert not unused, f"playbooks/operator-policy.json has {', '.join(unused)}, which no playbook has used here"

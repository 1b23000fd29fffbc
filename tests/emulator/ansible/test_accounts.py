# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test deployment in an account in use: load balancers, a deprecated AMI, and unrelated permissions and instances.

The tests share one account and run in order.
"""

from __future__ import annotations

import json

import pytest

from lab.aws import DEBIAN_13_AMI
from lab.aws.images import DEPRECATED_AMI
from tests.support.emulator.emulated_site import TAG, Site

pytestmark = pytest.mark.slow

ROLE, POLICY = "nat-eu-west-1", "move-the-interface"
TEAM = r"R&D\Team"


def attached(site: Site) -> set[str]:
    found = site.iam.list_attached_role_policies(RoleName=ROLE)["AttachedPolicies"]
    return {each["PolicyName"] for each in found}


def new_policy(site: Site, name: str) -> str:
    allow = {"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}
    document = json.dumps({"Version": "2012-10-17", "Statement": [allow]})
    return str(site.iam.create_policy(PolicyName=name, PolicyDocument=document)["Policy"]["Arn"])


def test_it_is_made_beside_load_balancers_of_an_image_that_is_deprecated(site: Site) -> None:
    subnet = site.account.public_subnet_id
    for name in ("shop", "blog", "wiki"):
        site.client("elbv2").create_load_balancer(Name=name, Subnets=[subnet], Scheme="internet-facing")
    site.ec2.create_tags(Resources=[subnet], Tags=[{"Key": "team", "Value": TEAM}])
    site.aws.settings.elastic_ip_quota = 2
    policies = [new_policy(site, "wanted"), new_policy(site, "tried")]
    settings = {
        "provision_image_id": DEPRECATED_AMI,
        "provision_subnet_id": None,
        "provision_subnet_tags": {"team": TEAM},
    }
    site.provision(provision_managed_policies=policies, **settings)
    assert {host["ImageId"] for host in site.hosts()} == {DEPRECATED_AMI}
    site.iam.attach_role_policy(RoleName=ROLE, PolicyArn=new_policy(site, "others"))
    mark = site.aws.calls.mark()
    site.provision(provision_managed_policies=policies, **settings)
    assert site.writes(mark) == []
    assert attached(site) == {"wanted", "tried", "others"}
    site.provision(provision_managed_policies=policies[:1], **settings)
    assert attached(site) == {"wanted", "others"}


def test_an_instance_without_the_pairs_profile_is_no_host_of_it(site: Site) -> None:
    """Somebody may start and tag instances, and nothing else. A host is being replaced, as docs/operations.md says."""
    (old,) = (host for host in site.hosts() if {"Key": "Name", "Value": "nat-a"} in host["Tags"])
    site.ec2.terminate_instances(InstanceIds=[old["InstanceId"]])
    tags = [{"Key": TAG, "Value": "nat"}, {"Key": "Name", "Value": "nat-a"}]
    place = {"DeviceIndex": 0, "SubnetId": site.account.public_subnet_id, "AssociatePublicIpAddress": True}
    (stranger,) = site.ec2.run_instances(
        ImageId=DEBIAN_13_AMI,
        InstanceType="t3.small",
        MinCount=1,
        MaxCount=1,
        NetworkInterfaces=[place],
        TagSpecifications=[{"ResourceType": "instance", "Tags": tags}],
    )["Instances"]
    mark = site.aws.calls.mark()
    run = site.provision(check=False)
    told = " ".join(run.output.split())
    assert run.rc != 0
    assert f"{stranger['InstanceId']} has the tags of nat-a, but not the instance profile {ROLE}" in told
    assert site.writes(mark) == []

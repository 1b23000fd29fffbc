# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The playbooks never change a Terraform cluster, even if it has the same name and VPC as an Ansible cluster."""

from __future__ import annotations

import json
import sys
from pathlib import Path
from typing import Any

import pytest

from lab.aws.settings import DEBIAN_13_AMI
from tests.support.emulator.emulated_site import TAG, Site
from tests.support.emulator.replacement import REPLACEMENT

pytestmark = pytest.mark.slow

SUFFIX = "20261201030405000000000001"
OWNER = f"nat-{SUFFIX}"
EVERYWHERE = {"DestinationCidrBlock": "0.0.0.0/0"}


def listed(tags: dict[str, str]) -> list[dict[str, str]]:
    return [{"Key": key, "Value": value} for key, value in tags.items()]


def tagged(kind: str, tags: dict[str, str]) -> dict[str, Any]:
    return {"TagSpecifications": [{"ResourceType": kind, "Tags": listed(tags)}]}


class TerraformCluster:
    """The resources of the Terraform module. The instances never have the owner tag, as after a module upgrade."""

    def __init__(self, site: Site, owner: str = OWNER) -> None:
        self.site, self.ec2 = site, site.ec2
        self.owner = {"evernat:owner": owner} if owner else {}
        self.tags = {TAG: "nat", **self.owner}
        site.iam.create_instance_profile(InstanceProfileName=OWNER)
        self.groups = [self._security_group("nat-hosts", "Hosts of nat"), self._security_group("nat", "Clients of nat")]
        self.eni = self._interface("Clients of nat", self.groups[1], {**self.tags, "Name": "nat"})
        address = self.ec2.allocate_address(Domain="vpc", **tagged("elastic-ip", {**self.tags, "Name": "nat"}))
        self.ec2.associate_address(AllocationId=address["AllocationId"], NetworkInterfaceId=self.eni)
        self.public_ip = address["PublicIp"]
        self.instances = [self._instance(name) for name in ("nat-a", "nat-b")]

    def _security_group(self, name: str, description: str) -> str:
        place = {"VpcId": self.site.account.vpc_id, **tagged("security-group", {**self.tags, "Name": name})}
        return self.ec2.create_security_group(GroupName=f"{name}-{SUFFIX}", Description=description, **place)["GroupId"]

    def _interface(self, description: str, group: str, tags: dict[str, str]) -> str:
        place = {"SubnetId": self.site.account.public_subnet_id, "Groups": [group], **tagged("network-interface", tags)}
        made = self.ec2.create_network_interface(Description=description, **place)
        return made["NetworkInterface"]["NetworkInterfaceId"]

    def _instance(self, name: str) -> str:
        own = {"evernat:host": "nat", "Name": f"{name} host", **self.owner}
        interface = self._interface(f"Host {name}", self.groups[0], own)
        launch = {
            "ImageId": DEBIAN_13_AMI,
            "InstanceType": "t3.small",
            "NetworkInterfaces": [{"DeviceIndex": 0, "NetworkInterfaceId": interface}],
        }
        template, tags = {"LaunchTemplateName": f"{name}-{SUFFIX}"}, {**self.tags, "Name": name}
        self.ec2.create_launch_template(**template, LaunchTemplateData=launch, **tagged("launch-template", tags))
        self.site.client("autoscaling").create_auto_scaling_group(
            AutoScalingGroupName=f"{name}-{SUFFIX}",
            LaunchTemplate=template,
            MinSize=0,
            MaxSize=1,
            AvailabilityZones=[self.site.aws.settings.zone],
            Tags=[{**each, "PropagateAtLaunch": False} for each in listed(tags)],
        )
        made = self.ec2.run_instances(
            MinCount=1, MaxCount=1, **launch, **tagged("instance", {TAG: "nat", "Name": name})
        )
        return made["Instances"][0]["InstanceId"]

    def take_route(self) -> None:
        table = self.site.account.private_route_table_id
        self.ec2.replace_route(RouteTableId=table, NetworkInterfaceId=self.eni, **EVERYWHERE)

    def take_elastic_ip(self, address: dict[str, Any]) -> None:
        """As with external_nat_ip_ids."""
        more = self.ec2.assign_private_ip_addresses(NetworkInterfaceId=self.eni, SecondaryPrivateIpAddressCount=1)
        self.ec2.associate_address(
            AllocationId=address["AllocationId"],
            NetworkInterfaceId=self.eni,
            PrivateIpAddress=more["AssignedPrivateIpAddresses"][0]["PrivateIpAddress"],
            AllowReassociation=True,
        )

    def state(self) -> dict[str, Any]:
        """Return everything that must not change."""
        ec2, scaling = self.ec2, self.site.client("autoscaling")
        own = [{"Name": "group-id", "Values": self.groups}]
        interfaces = ec2.describe_network_interfaces(Filters=own)["NetworkInterfaces"]
        reservations = ec2.describe_instances(InstanceIds=self.instances)["Reservations"]
        routes = [route for table in ec2.describe_route_tables()["RouteTables"] for route in table["Routes"]]
        templates = ec2.describe_launch_templates()["LaunchTemplates"]
        groups = scaling.describe_auto_scaling_groups()["AutoScalingGroups"]
        return {
            "interfaces": [(each["Description"], each["TagSet"], each["SourceDestCheck"]) for each in interfaces],
            "instances": [
                each["State"]["Name"] in ("pending", "running") for r in reservations for each in r["Instances"]
            ],
            "addresses": [a for a in ec2.describe_addresses()["Addresses"] if a.get("NetworkInterfaceId") == self.eni],
            "routes": [each for each in routes if each.get("NetworkInterfaceId") == self.eni],
            "security groups": ec2.describe_security_groups(GroupIds=self.groups)["SecurityGroups"],
            "templates": [each for each in templates if each["LaunchTemplateName"].endswith(SUFFIX)],
            "groups": [each for each in groups if each["AutoScalingGroupName"].endswith(SUFFIX)],
        }


@pytest.fixture
def empty(emulated: Site) -> Site:
    emulated.fill()
    return emulated


def refusal(site: Site, playbook: str, *arguments: str, **variables: Any) -> str:
    """Return the output of a run that must fail without a change. The instances are not real, so none is contacted."""
    mark = site.aws.calls.mark()
    run = site.play(playbook, "--limit", "localhost", *arguments, check=False, **variables)
    assert (run.rc != 0, site.writes(mark)) == (True, []), run.output
    return " ".join(run.output.split())


def info(site: Site, **arguments: str) -> list[dict[str, Any]]:
    module = ["-m", "evernat.aws.nat_pair_info", "-a", json.dumps({"name": "nat", **arguments})]
    done = site.operator.run([str(Path(sys.executable).parent / "ansible"), "localhost", *module], timeout=120)
    return json.loads(done.stdout.partition("=>")[2])["pairs"]


@pytest.mark.parametrize(("owner", "arguments"), [(OWNER, ()), ("", ("--check",))], ids=["tagged", "untagged"])
def test_site_and_verify_name_the_terraform_cluster(empty: Site, owner: str, arguments: tuple[str, ...]) -> None:
    TerraformCluster(empty, owner)
    output = refusal(empty, "evernat.aws.site", *arguments)
    assert "A Terraform cluster named nat exists" in output
    assert "choose another provision_name" in output
    assert "terminate" not in output
    assert "the tag" not in output
    assert "Use the module's output `inventory`" in refusal(empty, "evernat.aws.verify")


def test_teardown_removes_nothing_of_a_terraform_cluster(empty: Site) -> None:
    TerraformCluster(empty)
    mark = empty.aws.calls.mark()
    run = empty.play("evernat.aws.teardown", teardown_wait=0)
    assert empty.writes(mark) == []
    assert "terraform destroy" in run.output


def test_an_untagged_cluster_stops_teardown_but_not_site(empty: Site) -> None:
    empty.provision()
    TerraformCluster(empty, owner="")
    assert empty.provision().changed == 0
    unused = empty.ec2.allocate_address(Domain="vpc", **tagged("elastic-ip", {TAG: "nat", "Name": "nat"}))
    assert "run `terraform destroy`" in refusal(empty, "evernat.aws.teardown", teardown_wait=0)
    assert f"{unused['PublicIp']} could belong to either cluster" in refusal(empty, "evernat.aws.site")


def test_a_migration_to_terraform_ends_with_only_the_terraform_cluster(empty: Site) -> None:
    site = empty
    site.provision(provision_replace_hosts=True)
    (address,), own = site.elastic_ips(), {each["InstanceId"] for each in site.hosts()}
    terraform = TerraformCluster(site)
    before = terraform.state()

    assert site.provision(provision_replace_hosts=True).changed == 0
    site.play(str(REPLACEMENT), revision="0a1b", provision_replace_hosts=True)
    groups = site.client("autoscaling").describe_auto_scaling_groups(AutoScalingGroupNames=["nat-a", "nat-b"])
    assert {each["Instances"][0]["InstanceId"] for each in groups["AutoScalingGroups"]} == own
    site.play(str(REPLACEMENT), revision="0a1b", provision_replace_hosts=False)
    assert terraform.state() == before

    found = [(each.get("owner"), {host["instance_id"] for host in each["hosts"]}) for each in info(site)]
    assert found == [(None, own), (OWNER, {*terraform.instances})]
    assert [each["eni_id"] for each in info(site, owner=OWNER)] == [terraform.eni]

    terraform.take_route()
    terraform.take_elastic_ip(address)
    before = terraform.state()
    brought = {"provision_replace_default_routes": True, "provision_elastic_ips": [address["PublicIp"]]}
    output = refusal(site, "evernat.aws.site", **brought)
    assert "sends 0.0.0.0/0 to the Terraform cluster nat" in output
    assert f"A Terraform cluster uses the Elastic IP {address['PublicIp']}" in output

    run = site.play("evernat.aws.teardown", teardown_wait=0)
    assert "terraform destroy" in run.output
    assert terraform.state() == before
    assert {each["InstanceId"] for each in site.hosts()} == {*terraform.instances}
    assert site.eni()["NetworkInterfaceId"] == terraform.eni

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test several clusters in one run, each as an inventory host. The tests share one account and run in order."""

from __future__ import annotations

import json
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from botocore.exceptions import ClientError

from lab import ROOT
from lab.operator import PlaybookRun
from tests.support.emulator.emulated_site import PROVISION, TAG, Site

pytestmark = pytest.mark.slow

NAMES = ("zone-a", "zone-b")
OWN = ("provision_name", "provision_subnet_id", "provision_route_table_ids", "provision_eni_ip")


@pytest.fixture(scope="module")
def inventory(site: Site, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A pair for each of two availability zones, with what they share once."""
    hosts: dict[str, Any] = {}
    behind = [{"Name": "association.subnet-id", "Values": [site.account.public_subnet_id]}]
    (public,) = site.ec2.describe_route_tables(Filters=behind)["RouteTables"]
    for number, name in enumerate(NAMES):
        zone = site.aws.settings.region + name[-1]
        cidr = f"10.0.{10 + number}.0/24"
        made = site.ec2.create_subnet(VpcId=site.account.vpc_id, CidrBlock=cidr, AvailabilityZone=zone)
        site.ec2.associate_route_table(SubnetId=made["Subnet"]["SubnetId"], RouteTableId=public["RouteTableId"])
        table = site.ec2.create_route_table(VpcId=site.account.vpc_id)["RouteTable"]["RouteTableId"]
        site.ec2.create_tags(Resources=[made["Subnet"]["SubnetId"], table], Tags=[{"Key": "for", "Value": name}])
        hosts[name] = {
            "provision_subnet_tags": {"for": name},
            "provision_route_table_tags": {"for": name},
            "provision_eni_ip": cidr.replace("0/24", "100"),
        }
    shared = {name: value for name, value in site.variables().items() if name not in OWN}
    path = tmp_path_factory.mktemp("inventory") / "pairs.json"
    groups = {
        "all": {"vars": {"ansible_user": "deploy"}},  # who works on the other machines
        "evernat_pairs": {"hosts": hosts, "vars": shared},
        "evernat_hosts": {"vars": {"ansible_ssh_common_args": "-o ProxyJump=ops@bastion.example.com"}},
        "evernat_zone_b": {"vars": {"ansible_user": "ops", "ansible_python_interpreter": "/usr/bin/python3.13"}},
    }
    path.write_text(json.dumps(groups))
    return path


def play(site: Site, inventory: Path, playbook: str, *arguments: str, check: bool = True) -> PlaybookRun:
    return site.operator.playbook(playbook, "-i", str(inventory), *arguments, check=check, timeout=900)


def holders_of_tag(site: Site) -> dict[str, list[str]]:
    """The names of the living hosts, by the pair that they are tagged with."""
    found: dict[str, list[str]] = {name: [] for name in NAMES}
    living = [{"Name": "instance-state-name", "Values": ["pending", "running"]}]
    for reservation in site.ec2.describe_instances(Filters=living)["Reservations"]:
        for host in reservation["Instances"]:
            tags = {tag["Key"]: tag["Value"] for tag in host["Tags"]}
            found[tags[TAG]].append(tags["Name"])
    return {name: sorted(hosts) for name, hosts in found.items()}


def test_a_name_or_a_route_table_that_two_pairs_share_is_refused(site: Site, inventory: Path) -> None:
    mark = site.aws.calls.mark()
    run = play(site, inventory, str(PROVISION), "-e", "provision_name=nat", check=False)
    assert run.rc != 0
    assert "provision_name is the same for several of zone-a, zone-b: nat." in " ".join(run.output.split())
    run = play(site, inventory, str(PROVISION), "-e", '{"provision_route_table_tags": {"for": "all"}}', check=False)
    assert "provision_route_table_tags is the same for several" in " ".join(run.output.split())
    assert site.writes(mark) == []


def test_tags_that_name_no_subnet_or_two_are_refused(site: Site, inventory: Path) -> None:
    mark = site.aws.calls.mark()
    run = play(site, inventory, str(PROVISION), "-e", '{"provision_subnet_tags": {"for": "nobody"}}', check=False)
    wanted = (
        f"provision_subnet_tags: for=nobody must match exactly one resource in {site.account.vpc_id}, but matches none."
    )
    assert wanted in " ".join(run.output.split())
    assert site.writes(mark) == []


def test_both_are_made_in_one_run_each_with_its_own(site: Site, inventory: Path) -> None:
    run = play(site, inventory, str(PROVISION))
    assert holders_of_tag(site) == {name: [f"{name}-a", f"{name}-b"] for name in NAMES}
    for name in NAMES:
        (eni,) = site.ec2.describe_network_interfaces(Filters=[{"Name": f"tag:{TAG}", "Values": [name]}])[
            "NetworkInterfaces"
        ]
        wanted = json.loads(inventory.read_text())["evernat_pairs"]["hosts"][name]
        assert eni["PrivateIpAddress"] == wanted["provision_eni_ip"]
        (table,) = site.ec2.describe_route_tables(Filters=[{"Name": "tag:for", "Values": [name]}])["RouteTables"]
        assert eni["NetworkInterfaceId"] in [route.get("NetworkInterfaceId") for route in table["Routes"]]
    # What the inventory says of the way to the hosts themselves stands, and nothing else.
    bastion = "with -o ProxyJump=ops@bastion.example.com"
    assert run.output.count(f"reached as admin by /usr/bin/python3 {bastion}") == 2 * len(NAMES)
    assert run.output.count(f"reached as ops by /usr/bin/python3.13 {bastion}") == 2 * len(NAMES)
    # Each cluster is told of its own two hosts.
    for name in NAMES:
        assert f'{{"name": "{name}-a"' in run.output.replace("\\", "")


def test_the_example_of_a_dynamic_inventory_groups_them_by_pair(site: Site) -> None:
    example = ROOT / "playbooks" / "inventory" / "evernat.aws_ec2.yml"
    command = str(Path(sys.executable).parent / "ansible-inventory")
    listed = json.loads(site.operator.run([command, "-i", str(example), "--list"], timeout=60).stdout)
    for name in NAMES:
        assert sorted(listed[f"evernat_{name.replace('-', '_')}"]["hosts"]) == [f"{name}-a", f"{name}-b"]
    assert listed["_meta"]["hostvars"]["zone-a-a"]["ansible_host"]


@dataclass(frozen=True)
class Rights:
    """What a host of the first pair may try, and on what: ids of both pairs' interfaces, attachments and hosts."""

    client: Any
    own_eni: str
    own_host: str
    other_eni: str
    other_host: str
    other_attachment: str


@pytest.fixture(scope="module")
def rights(site: Site) -> Rights:
    """The second pair's interface is attached, as it is while that pair serves."""
    enis, hosts = [], []
    for name in NAMES:
        wanted = [{"Name": f"tag:{TAG}", "Values": [name]}]
        enis.append(site.ec2.describe_network_interfaces(Filters=wanted)["NetworkInterfaces"][0]["NetworkInterfaceId"])
        hosts.append(site.ec2.describe_instances(Filters=wanted)["Reservations"][0]["Instances"][0]["InstanceId"])
    attachment = site.ec2.attach_network_interface(NetworkInterfaceId=enis[1], InstanceId=hosts[1], DeviceIndex=1)
    time.sleep(site.aws.settings.iam_delay)  # the playbook has only just written the policies
    client = site.client("ec2", site.aws.credentials(hosts[0]))
    return Rights(client, enis[0], hosts[0], enis[1], hosts[1], attachment["AttachmentId"])


def outcome(call: Callable[..., Any], **arguments: Any) -> str:
    with pytest.raises(ClientError) as error:
        call(DryRun=True, **arguments)
    return str(error.value.response["Error"]["Code"])


def test_a_host_may_move_its_own_interface(rights: Rights) -> None:
    attach = {"NetworkInterfaceId": rights.own_eni, "InstanceId": rights.own_host, "DeviceIndex": 1}
    assert outcome(rights.client.attach_network_interface, **attach) == "DryRunOperation"


FORBIDDEN: dict[str, Callable[[Rights], tuple[str, dict[str, Any]]]] = {
    "take the other pair's interface": lambda it: (
        "attach_network_interface",
        {"NetworkInterfaceId": it.other_eni, "InstanceId": it.own_host, "DeviceIndex": 1},
    ),
    "give its interface to another instance": lambda it: (
        "attach_network_interface",
        {"NetworkInterfaceId": it.own_eni, "InstanceId": it.other_host, "DeviceIndex": 1},
    ),
    "detach the other pair's interface": lambda it: (
        "detach_network_interface",
        {"AttachmentId": it.other_attachment},
    ),
    "stop its own pair's hosts without fencing": lambda it: ("stop_instances", {"InstanceIds": [it.own_host]}),
    "terminate an instance": lambda it: ("terminate_instances", {"InstanceIds": [it.own_host]}),
    "tag, and so name something its own": lambda it: (
        "create_tags",
        {"Resources": [it.other_eni], "Tags": [{"Key": TAG, "Value": NAMES[0]}]},
    ),
    "open a security group": lambda it: (
        "modify_network_interface_attribute",
        {"NetworkInterfaceId": it.own_eni, "Groups": []},
    ),
    "delete its interface": lambda it: ("delete_network_interface", {"NetworkInterfaceId": it.own_eni}),
    "read the account's instances": lambda it: ("describe_instances", {}),
}


@pytest.mark.parametrize("deed", FORBIDDEN)
def test_a_host_may_not(rights: Rights, deed: str) -> None:
    action, arguments = FORBIDDEN[deed](rights)
    assert outcome(getattr(rights.client, action), **arguments) == "UnauthorizedOperation"


def test_one_is_torn_down_and_the_other_stays(site: Site, inventory: Path) -> None:
    play(site, inventory, "evernat.aws.teardown", "--limit", "zone-a")
    assert holders_of_tag(site) == {"zone-a": [], "zone-b": ["zone-b-a", "zone-b-b"]}
    play(site, inventory, "evernat.aws.teardown")
    assert holders_of_tag(site) == {"zone-a": [], "zone-b": []}

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a cluster's AWS resources from creation to teardown. The tests share one account and run in order."""

from __future__ import annotations

import json
import re
import threading
import time
from typing import Any

import pytest

from lab.account import PRIVATE_CIDR
from lab.aws import ACCOUNT_ID, DEBIAN_13_AMI, DEBIAN_13_ARM_AMI
from tests.support.emulator.emulated_site import Site, groups_of, rules

OTHER_ROUTE = "198.18.0.0/15"


@pytest.fixture(scope="module", autouse=True)
def others(site: Site) -> None:
    """What is in the account and none of the pair's business."""
    table = site.account.private_route_table_id
    filters = [{"Name": "attachment.vpc-id", "Values": [site.account.vpc_id]}]
    gateway = site.ec2.describe_internet_gateways(Filters=filters)["InternetGateways"][0]["InternetGatewayId"]
    site.ec2.create_route(RouteTableId=table, DestinationCidrBlock=OTHER_ROUTE, GatewayId=gateway)
    site.ec2.create_tags(Resources=[table], Tags=[{"Key": "owner", "Value": "somebody"}])
    storage = f"com.amazonaws.{site.aws.settings.region}.s3"
    site.ec2.create_vpc_endpoint(VpcId=site.account.vpc_id, ServiceName=storage, RouteTableIds=[table])


def routes_of(site: Site) -> dict[str, dict[str, Any]]:
    (table,) = site.ec2.describe_route_tables(RouteTableIds=[site.account.private_route_table_id])["RouteTables"]
    assert {"Key": "owner", "Value": "somebody"} in table["Tags"]
    assert [route for route in table["Routes"] if "DestinationPrefixListId" in route]  # the endpoint's
    return {route["DestinationCidrBlock"]: route for route in table["Routes"] if "DestinationCidrBlock" in route}


def test_check_mode_on_an_empty_account_names_what_is_missing_and_writes_nothing(site: Site) -> None:
    mark = site.aws.calls.mark()
    run = site.provision("--check", "--diff")
    assert site.writes(mark) == []
    for what in ("start the instance nat-a", "start the instance nat-b", "create the floating ENI with 10.0.1.100"):
        assert f"nat: would {what}" in run.output
    assert run.changed > 0


def end_at_launch(site: Site) -> None:
    """What EC2 does with instances whose volumes' key the caller may not use."""
    deadline = time.monotonic() + 600
    while time.monotonic() < deadline:
        made = [host["InstanceId"] for host in site.hosts()]
        if len(made) == 2:
            time.sleep(10)  # the module looks at what it has made
            site.ec2.terminate_instances(InstanceIds=made)
            return
        time.sleep(0.5)


def test_hosts_that_ec2_ends_at_launch_are_named_with_its_reason_and_torn_down(site: Site) -> None:
    pending = site.aws.settings.pending_delay
    site.aws.settings.pending_delay = 600.0
    thread = threading.Thread(target=end_at_launch, args=(site,), daemon=True)
    thread.start()
    try:
        run = site.provision(check=False)
    finally:
        site.aws.settings.pending_delay = pending
    thread.join()
    assert run.rc != 0
    assert "before it ran (Client.UserInitiatedShutdown" in " ".join(run.output.split())
    assert site.left_of_pair() != []
    site.play("evernat.aws.teardown")
    assert site.left_of_pair() == []


def test_the_first_run_makes_it(site: Site) -> None:
    assert site.provision().changed > 0

    hosts = site.hosts()
    assert sorted(tag["Value"] for host in hosts for tag in host["Tags"] if tag["Key"] == "Name") == ["nat-a", "nat-b"]
    for host in hosts:
        assert host["PublicIpAddress"]
        assert host["MetadataOptions"]["HttpTokens"] == "required"
        assert host["MetadataOptions"]["HttpPutResponseHopLimit"] == 1
        assert [item["SourceDestCheck"] for item in host["NetworkInterfaces"]] == [False]

    volumes = site.ec2.describe_volumes()["Volumes"]
    assert [volume["Encrypted"] for volume in volumes] == [True, True]

    eni = site.eni()
    assert eni["PrivateIpAddress"] == "10.0.1.100"
    assert eni["SourceDestCheck"] is False
    (address,) = site.elastic_ips()
    assert address["NetworkInterfaceId"] == eni["NetworkInterfaceId"]
    assert routes_of(site)["0.0.0.0/0"]["NetworkInterfaceId"] == eni["NetworkInterfaceId"]
    assert OTHER_ROUTE in routes_of(site)


def test_the_role_may_move_this_interface_between_these_hosts_and_nothing_else(site: Site) -> None:
    ((name, document),) = [
        (policy, site.iam.get_role_policy(RoleName=role["RoleName"], PolicyName=policy)["PolicyDocument"])
        for role in site.iam.list_roles()["Roles"]
        for policy in site.iam.list_role_policies(RoleName=role["RoleName"])["PolicyNames"]
    ]
    statements = document["Statement"] if isinstance(document, dict) else json.loads(document)["Statement"]
    look, move, stay, on_hosts = statements
    prefix = f"arn:aws:ec2:{site.aws.settings.region}:{ACCOUNT_ID}:"
    assert name == "move-the-interface"
    around = ("RouteTables", "NetworkAcls", "SecurityGroups", "Subnets", "VpcBlockPublicAccessExclusions")
    shown = ("NetworkInterfaces", "InstanceStatus", *around)
    assert look["Action"] == [*(f"ec2:Describe{each}" for each in shown), "autoscaling:DescribeAutoScalingInstances"]
    assert move["Action"] == ["ec2:AttachNetworkInterface", "ec2:DetachNetworkInterface"]
    assert move["Resource"] == [f"{prefix}network-interface/{site.eni()['NetworkInterfaceId']}"]
    # A host says so itself when it is stopped, or AWS would replace it.
    assert stay["Action"] == ["autoscaling:EnterStandby", "autoscaling:ExitStandby"]
    assert [each.rpartition(":")[2] for each in stay["Resource"]] == [
        "autoScalingGroupName/nat-a",
        "autoScalingGroupName/nat-b",
    ]
    # Whoever takes a lost host's place has another id.
    assert (on_hosts["Action"], on_hosts["Resource"]) == (move["Action"], f"{prefix}instance/*")
    assert on_hosts["Condition"] == {
        "StringEquals": {"aws:ResourceTag/evernat:pair": "nat"},
        "Null": {"aws:ResourceTag/evernat:owner": "true"},  # excludes a Terraform cluster of the same name
    }


def test_the_groups_let_in_what_is_needed_and_no_more(site: Site) -> None:
    groups = groups_of(site)
    hosts, nat = groups["nat-hosts"], groups["nat-nat"]
    assert rules(hosts) == {
        ("tcp", 22, 22, "192.0.2.50/32"),
        ("udp", 5405, 5405, hosts["GroupId"]),
        ("udp", 3780, 3780, hosts["GroupId"]),
        ("icmp", 8, -1, hosts["GroupId"]),
    }
    assert rules(nat) == {
        ("-1", None, None, "10.0.2.0/24"),
        ("icmp", 8, -1, hosts["GroupId"]),
        ("tcp", 0, 65535, "0.0.0.0/0"),  # so that AWS does not track these flows
        ("udp", 0, 65535, "0.0.0.0/0"),
        ("icmp", 3, -1, "0.0.0.0/0"),
        ("icmp", 11, -1, "0.0.0.0/0"),
    }
    assert [group["GroupId"] for group in site.eni()["Groups"]] == [nat["GroupId"]]


def test_the_second_run_changes_nothing_also_while_the_interface_is_held(site: Site) -> None:
    """With a second link of the hosts, the cluster's business alone; and with texts, as from `-e name=value`."""
    site.ec2.attach_network_interface(
        NetworkInterfaceId=site.eni()["NetworkInterfaceId"], InstanceId=site.hosts()[0]["InstanceId"], DeviceIndex=1
    )
    second = {"a": "10.0.3.10", "b": "10.0.3.11"}
    mark = site.aws.calls.mark()
    texts = {
        "provision_client_cidrs": PRIVATE_CIDR,
        "provision_route_table_ids": f"[{site.account.private_route_table_id}]",
        "provision_eni_ip_count": "1",
        "provision_untracked_flows": "yes",
        "provision_public_addresses": "True",
        "provision_use_key": "on",
        "provision_timeout": "600",
        "provision_system": "Debian 13",
    }
    hosts = [{"name": name, "second_address": second[name]} for name in second]
    run = site.provision(provision_hosts=json.dumps(hosts), **texts)
    assert run.changed == 0, run.changed_tasks()
    assert site.writes(mark) == []
    told = run.output.replace("\\", "")
    for name, address in second.items():
        assert re.search(rf'"name": "nat-{name}", "address": "10.0.1.[0-9]+", "second_address": "{address}"', told)


def test_drift_is_reported_in_check_mode_and_repaired_without_touching_the_attachment(site: Site) -> None:
    eni, host = site.eni(), site.hosts()[0]
    for interface in (eni["NetworkInterfaceId"], *(item["NetworkInterfaceId"] for item in host["NetworkInterfaces"])):
        site.ec2.modify_network_interface_attribute(NetworkInterfaceId=interface, SourceDestCheck={"Value": True})
    site.ec2.modify_instance_metadata_options(InstanceId=host["InstanceId"], HttpTokens="optional")
    site.ec2.delete_route(RouteTableId=site.account.private_route_table_id, DestinationCidrBlock="0.0.0.0/0")
    (address,) = site.elastic_ips()
    site.ec2.disassociate_address(AssociationId=address["AssociationId"])

    mark = site.aws.calls.mark()
    told = site.provision("--check", "--diff").changed_tasks()
    assert site.writes(mark) == []
    run = site.provision()
    assert run.changed_tasks() == told != []
    assert {"AttachNetworkInterface", "DetachNetworkInterface"}.isdisjoint(site.writes(mark))
    assert site.eni()["SourceDestCheck"] is False
    assert {item["SourceDestCheck"] for host in site.hosts() for item in host["NetworkInterfaces"]} == {False}
    assert {host["MetadataOptions"]["HttpTokens"] for host in site.hosts()} == {"required"}
    assert routes_of(site)["0.0.0.0/0"]["NetworkInterfaceId"] == eni["NetworkInterfaceId"]
    (again,) = site.elastic_ips()
    assert (again["PublicIp"], again["NetworkInterfaceId"]) == (address["PublicIp"], eni["NetworkInterfaceId"])


def test_site_puts_no_route_before_a_host_serves(site: Site) -> None:
    """With --limit it has come to no host."""
    site.ec2.delete_route(RouteTableId=site.account.private_route_table_id, DestinationCidrBlock="0.0.0.0/0")
    mark = site.aws.calls.mark()
    run = site.play("evernat.aws.site", "--limit", "localhost", check=False, provision_put_routes=True)
    assert "--limit localhost leaves out nat-a and nat-b" in " ".join(run.output.split())
    assert site.writes(mark) == []
    assert site.provision().changed_tasks() != []


def test_a_host_that_was_stopped_with_the_interface_keeps_its_address(site: Site) -> None:
    """EC2 gives an instance that starts with two interfaces no public address. So its own is an Elastic IP."""
    host = site.eni()["Attachment"]["InstanceId"]
    before = {each["InstanceId"]: each["PublicIpAddress"] for each in site.hosts()}
    site.ec2.stop_instances(InstanceIds=[host])
    site.provision()
    assert {each["InstanceId"]: each["PublicIpAddress"] for each in site.hosts()} == before


def test_one_without_an_elastic_ip_comes_back_once_the_interface_is_detached(site: Site) -> None:
    """Its owner wants no replacement, and has taken the address off."""
    host = site.eni()["Attachment"]["InstanceId"]
    for address in site.ec2.describe_addresses()["Addresses"]:
        if address["InstanceId"] == host and address["NetworkInterfaceId"] != site.eni()["NetworkInterfaceId"]:
            site.ec2.disassociate_address(AssociationId=address["AssociationId"])
    site.ec2.stop_instances(InstanceIds=[host])
    run = site.provision(check=False, provision_timeout=10, provision_replace_hosts=False)
    assert run.rc != 0
    (name,) = (
        tag["Value"] for each in site.hosts() for tag in each["Tags"]
        if (each["InstanceId"], tag["Key"]) == (host, "Name")
    )  # fmt: skip
    assert f"detach the second one of {name}, stop the instance" in " ".join(run.output.split())
    site.ec2.detach_network_interface(AttachmentId=site.eni()["Attachment"]["AttachmentId"])
    site.ec2.stop_instances(InstanceIds=[host])
    site.provision(provision_replace_hosts=False)
    assert all(found["PublicIpAddress"] for found in site.hosts())
    site.provision()  # as the others have it


def test_a_host_that_is_starting_is_waited_for_and_configured(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    """It has no public address yet as the run begins, and no step of the run starts it."""
    instance = {"InstanceIds": [site.hosts()[0]["InstanceId"]]}
    site.ec2.stop_instances(**instance)
    site.ec2.get_waiter("instance_stopped").wait(**instance, WaiterConfig={"Delay": 1, "MaxAttempts": 60})
    monkeypatch.setattr(site.aws.settings, "pending_delay", 10.0)
    site.ec2.start_instances(**instance)
    run = site.provision()
    assert run.changed == 0, run.changed_tasks()
    assert re.search(r"reached at [0-9.]+ [0-9.]+", run.output)


def test_the_hosts_get_another_type_one_after_the_other(site: Site) -> None:
    """Also one of another architecture, for which there is another image."""
    refused = site.provision(check=False, provision_instance_type="t4g.small")
    assert refused.rc != 0
    assert "is a t3.small, not a t4g.small" in refused.output
    site.ec2.terminate_instances(InstanceIds=[site.hosts()[0]["InstanceId"]])
    site.provision(provision_instance_type="t4g.small")
    images = {host["InstanceType"]: host["ImageId"] for host in site.hosts()}
    assert images == {"t3.small": DEBIAN_13_AMI, "t4g.small": DEBIAN_13_ARM_AMI}
    # Until the other one's turn comes, the pair can be run as ever.
    assert site.provision("--check", provision_instance_type="t4g.small").changed == 0


def test_a_host_that_is_protected_keeps_the_pair(site: Site) -> None:
    host = site.hosts()[0]["InstanceId"]
    site.ec2.modify_instance_attribute(InstanceId=host, DisableApiTermination={"Value": True})
    mark = site.aws.calls.mark()
    run = site.play("evernat.aws.teardown", check=False)
    site.ec2.modify_instance_attribute(InstanceId=host, DisableApiTermination={"Value": False})
    assert run.rc != 0
    assert f"({host}) is protected by disableApiTermination" in " ".join(run.output.split())
    assert site.writes(mark) == ["ModifyInstanceAttribute"]


def test_check_mode_lists_the_resources_to_delete(site: Site) -> None:
    (address,) = site.elastic_ips()
    mark = site.aws.calls.mark()
    run = site.play("evernat.aws.teardown", "--check")
    assert run.changed == 1
    assert f"default route of {site.account.private_route_table_id}" in run.output
    assert re.search(rf"egress IP {address['PublicIp']}, permanently", run.output)
    assert site.writes(mark) == []


def test_teardown_removes_the_pair_and_nothing_else(site: Site) -> None:
    mark = site.aws.calls.mark()
    run = site.play("evernat.aws.teardown")
    assert run.changed == 1
    assert run.output.index(", permanently") < run.output.index("To cancel") < run.output.index("Pausing for 10 s")
    assert site.writes(mark)[-1] == "ReleaseAddress"
    assert site.left_of_pair() == []
    assert "0.0.0.0/0" not in routes_of(site)
    assert OTHER_ROUTE in routes_of(site)
    key_names = [item["KeyName"] for item in site.ec2.describe_key_pairs()["KeyPairs"]]
    assert key_names == [site.account.key_name]


def test_a_second_teardown_changes_nothing(site: Site) -> None:
    mark = site.aws.calls.mark()
    assert site.play("evernat.aws.teardown").changed == 0
    assert site.writes(mark) == []


def test_the_guides_policy_has_every_right_that_it_took(site: Site) -> None:
    assert site.rights_that_no_guide_names() == []
    assert "ec2:RunInstances" in site.rights

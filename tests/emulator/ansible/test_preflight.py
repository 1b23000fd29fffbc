# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that account, network and owner restrictions are reported in one sentence before the first write."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from lab.account import PRIVATE_CIDR
from tests.support.emulator.emulated_site import Site, groups_of, rules
from tests.support.emulator.refusals import assert_refused

OWNER = "111122223333"
PROFILES = """
[profile me]
region = eu-west-1
[sso-session corp]
sso_region = eu-west-1
sso_start_url = https://corp.example.com/start
[profile ops]
region = eu-west-1
"""
WITH_CODE = """
role_arn = arn:aws:iam::123456789012:role/ops
source_profile = me
mfa_serial = arn:aws:iam::123456789012:mfa/me
"""
SINGLE_SIGN_ON = """
sso_session = corp
sso_account_id = 123456789012
sso_role_name = ops
"""
KEYS = "[me]\naws_access_key_id = AKIAEVERNATOPERATOR0\naws_secret_access_key = x\n"


@pytest.fixture(autouse=True)
def _anew(emulated: Site) -> None:
    emulated.fill()


def many_clients(site: Site) -> dict[str, Any]:
    return {"provision_client_cidrs": [PRIVATE_CIDR, *(f"10.0.{n}.0/24" for n in range(21, 200, 2))]}


def block_public_access(site: Site) -> None:
    site.ec2.modify_vpc_block_public_access_options(InternetGatewayBlockMode="block-ingress")


def close_public_subnet(site: Site) -> None:
    """By a network ACL without rules."""
    closed = site.ec2.create_network_acl(VpcId=site.account.vpc_id)["NetworkAcl"]["NetworkAclId"]
    wanted = [{"Name": "association.subnet-id", "Values": [site.account.public_subnet_id]}]
    (acl,) = site.ec2.describe_network_acls(Filters=wanted)["NetworkAcls"]
    (own,) = (each for each in acl["Associations"] if each["SubnetId"] == site.account.public_subnet_id)
    site.ec2.replace_network_acl_association(AssociationId=own["NetworkAclAssociationId"], NetworkAclId=closed)


def add_databases(site: Site) -> None:
    """A subnet beside the clients, with the same route table."""
    made = site.ec2.create_subnet(
        VpcId=site.account.vpc_id, CidrBlock="10.0.3.0/24", AvailabilityZone=site.aws.settings.zone
    )
    site.ec2.associate_route_table(
        SubnetId=made["Subnet"]["SubnetId"], RouteTableId=site.account.private_route_table_id
    )


def bad_network(site: Site) -> dict[str, Any]:
    """And clients behind a transit gateway to which no route leads."""
    block_public_access(site)
    close_public_subnet(site)
    add_databases(site)
    gateway = site.ec2.describe_internet_gateways()["InternetGateways"][0]["InternetGatewayId"]
    site.ec2.create_route(
        RouteTableId=site.account.private_route_table_id, DestinationCidrBlock="0.0.0.0/0", GatewayId=gateway
    )
    return {"provision_replace_default_routes": True, "provision_client_cidrs": [PRIVATE_CIDR, "10.8.0.0/16"]}


def hidden_images(site: Site) -> dict[str, Any]:
    site.ec2.enable_allowed_images_settings(AllowedImagesSettingsState="enabled")
    return {}


def encryption(site: Site) -> dict[str, Any]:
    made = site.ec2.create_vpc_encryption_control(VpcId=site.account.vpc_id)["VpcEncryptionControl"]
    site.ec2.modify_vpc_encryption_control(VpcEncryptionControlId=made["VpcEncryptionControlId"], Mode="enforce")
    return {}


REFUSED: dict[str, tuple[Any, ...]] = {
    "a network without the internet": (
        bad_network,
        "has no route back to them: they would get no replies.",
        "VPC Block Public Access (block-ingress) blocks internet access for NAT instances in subnet-",
        " blocks outbound TCP to the internet. The network ACL ",
        "(10.0.3.0/24) gets its default route from rtb-",
    ),
    "more clients than a group takes": (
        many_clients,
        "There are 91 client networks after merging adjacent ones (provision_client_cidrs), and the security group",
        "of the ENI has room for 55 besides its own rules. A group holds 60 rules, by AWS's quota",
    ),
    "Allowed AMIs": (hidden_images, "the account's settings for Allowed AMIs hide it"),
    "encryption in transit": (encryption, "enforces encryption in transit, which t3.small"),
}


@pytest.mark.parametrize("case", REFUSED)
def test_is_refused_without_a_write(emulated: Site, case: str) -> None:
    change, *sentences = REFUSED[case]
    wanted = change(emulated)
    mark = emulated.aws.calls.mark()
    assert_refused(emulated, emulated.provision(check=False, **wanted), mark, *sentences)


@pytest.mark.parametrize(
    ("more", "sentence"),
    [
        (WITH_CODE, '(mfa_serial). Get a session first: eval \\"$(aws configure export-credentials --profile ops'),
        (SINGLE_SIGN_ON, "Token for corp does not exist. Log in first: aws sso login --profile ops"),
    ],
    ids=["a code", "single sign-on"],
)
def test_a_profile_that_wants_more_is_named(
    emulated: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, more: str, sentence: str
) -> None:
    (tmp_path / "config").write_text(PROFILES + more)
    (tmp_path / "credentials").write_text(KEYS)
    environment = emulated.operator.environment
    for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"):
        monkeypatch.delitem(environment, name, raising=False)
    monkeypatch.setitem(environment, "AWS_PROFILE", "ops")
    monkeypatch.setitem(environment, "AWS_CONFIG_FILE", str(tmp_path / "config"))
    monkeypatch.setitem(environment, "AWS_SHARED_CREDENTIALS_FILE", str(tmp_path / "credentials"))
    mark = emulated.aws.calls.mark()
    assert_refused(emulated, emulated.provision(check=False), mark, sentence)


@contextlib.contextmanager
def demanding(site: Site, *kinds: str) -> Iterator[None]:
    """Whoever runs a playbook may start nothing whose new objects of these kinds have no tag CostCenter."""
    demand = {"Null": {"aws:RequestTag/CostCenter": "true"}}
    resources = [f"arn:aws:ec2:*:*:{kind}/*" for kind in kinds]
    allow = {"Effect": "Allow", "Action": "*", "Resource": "*"}
    deny = {"Effect": "Deny", "Action": "ec2:RunInstances", "Resource": resources, "Condition": demand}
    with site.user_with({"Version": "2012-10-17", "Statement": [allow, deny]}):
        yield


def attach(site: Site) -> str:
    """What the cluster does with the interface."""
    eni = site.eni()["NetworkInterfaceId"]
    site.ec2.attach_network_interface(NetworkInterfaceId=eni, InstanceId=site.hosts()[0]["InstanceId"], DeviceIndex=1)
    return eni


def test_tags_that_a_policy_demands_and_clients_that_are_neighbours(emulated: Site) -> None:
    """And a subnet beside the clients, which never had the internet, is told and no more: now and afterwards."""
    add_databases(emulated)
    clients = [PRIVATE_CIDR, *(f"10.0.{number}.0/24" for number in range(64, 128))]
    with demanding(emulated, "instance", "network-interface", "volume"):
        mark = emulated.aws.calls.mark()
        refused = emulated.provision(check=False)
        assert_refused(emulated, refused, mark, "EC2 refuses to start nat-a: UnauthorizedOperation", "provision_tags")
        pair = {"provision_client_cidrs": clients, "provision_tags": {"CostCenter": 4711}}
        run = emulated.provision(**pair)
    assert "(10.0.3.0/24) gets its default route from rtb-" in " ".join(run.output.split())
    for host in emulated.hosts():
        own = [each["NetworkInterfaceId"] for each in host["NetworkInterfaces"]]
        (found,) = emulated.ec2.describe_network_interfaces(NetworkInterfaceIds=own)["NetworkInterfaces"]
        assert {"Key": "CostCenter", "Value": "4711"} in found["TagSet"]
    admitted = {source for protocol, _first, _last, source in rules(groups_of(emulated)["nat-nat"]) if protocol == "-1"}
    assert admitted == {PRIVATE_CIDR, "10.0.64.0/18"}
    attach(emulated)
    told = emulated.provision(entry_point="verify", **pair)
    assert "[WARNING]: subnet-" in told.output
    # What comes later, `verify` tells.
    block_public_access(emulated)
    told = emulated.play("evernat.aws.verify", "--limit", "localhost", check=False, **pair)
    assert told.rc != 0
    assert "VPC Block Public Access (block-ingress)" in " ".join(told.output.split())


def test_a_control_node_that_may_not_log_in_is_reported(
    emulated: Site, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(emulated.egress, "seen", "198.51.100.9")
    mark = emulated.aws.calls.mark()
    run = emulated.play("evernat.aws.site", check=False)
    assert_refused(emulated, run, mark, "control node's public IP is 198.51.100.9", "Add 198.51.100.9/32 to it.")
    # Where a bastion is described, it is only told.
    (tmp_path / "hosts.yml").write_text(
        json.dumps({"evernat_hosts": {"vars": {"ansible_ssh_common_args": "-o ProxyJump=ops@192.0.2.1"}}})
    )
    run = emulated.play("evernat.aws.site", "--check", "-i", str(tmp_path / "hosts.yml"))
    assert "Ignore this if you reach the hosts through a bastion or a VPN." in " ".join(run.output.split())


def test_a_vpc_of_another_account_gets_all_but_its_routes(emulated: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(emulated.aws.settings, "vpc_owner", OWNER)
    run = emulated.provision()
    eni = attach(emulated)
    asked = f"Ask its owner to route 0.0.0.0/0 of {emulated.account.private_route_table_id} to {eni}."
    assert f"belongs to account {OWNER}" in run.output
    assert asked in " ".join(run.output.split())
    told = emulated.play("evernat.aws.verify", "--limit", "localhost", check=False)
    assert "0.0.0.0/0 of rtb-" in told.output  # the clients have no NAT yet
    assert told.rc != 0
    monkeypatch.setattr(emulated.aws.settings, "vpc_owner", None)
    emulated.ec2.create_route(
        RouteTableId=emulated.account.private_route_table_id, DestinationCidrBlock="0.0.0.0/0", NetworkInterfaceId=eni
    )
    monkeypatch.setattr(emulated.aws.settings, "vpc_owner", OWNER)
    again = emulated.provision()
    assert again.changed == 0
    assert asked not in " ".join(again.output.split())


def test_an_elastic_ip_that_is_left_behind_is_reported(emulated: Site) -> None:
    allow = {"Effect": "Allow", "Action": "*", "Resource": "*"}
    deny = {"Effect": "Deny", "Action": "iam:CreateRole", "Resource": "*"}
    with emulated.user_with({"Version": "2012-10-17", "Statement": [allow, deny]}):
        run = emulated.provision(check=False)
    (address,) = emulated.elastic_ips()
    printed = " ".join(run.output.split())
    assert run.rc != 0
    assert "iam:CreateRole" in printed
    assert f"This run allocated the Elastic IP {address['PublicIp']}" in printed
    assert "which AWS charges for." in printed

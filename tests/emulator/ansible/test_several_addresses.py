# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test an ENI with several private IPs, each with an Elastic IP: adding, removing, and reusing an existing one."""

from __future__ import annotations

import pytest

from tests.support.emulator.emulated_site import TAG, Site

pytestmark = pytest.mark.slow


def elastic_ips(site: Site) -> dict[str, str]:
    """By the private address that each is for; '' is for none."""
    return {each.get("PrivateIpAddress", ""): each["PublicIp"] for each in site.elastic_ips()}


def private_ips(site: Site) -> list[str]:
    return sorted(each["PrivateIpAddress"] for each in site.eni()["PrivateIpAddresses"])


def test_addresses_come_and_go_and_the_first_stays(site: Site) -> None:
    # There amazon.aws asks for an interface that it changes in a way that EC2 refuses.
    site.aws.settings.large_account = False
    site.provision()
    (first,) = elastic_ips(site).items()

    assert site.provision(provision_eni_ip_count=3).changed > 0
    assert private_ips(site) == ["10.0.1.100", "10.0.1.101", "10.0.1.102"]
    three = elastic_ips(site)
    assert sorted(three) == private_ips(site)
    assert first in three.items()
    assert len(set(three.values())) == 3

    mark = site.aws.calls.mark()
    again = site.provision(provision_eni_ip_count=3)
    assert again.changed == 0, again.changed_tasks()

    # The first release could get an address twice.
    (used,) = site.ec2.describe_addresses(PublicIps=[three["10.0.1.100"]])["Addresses"]
    tags = [{"ResourceType": "elastic-ip", "Tags": used["Tags"]}]
    unseen, site.aws.settings.unseen = site.aws.settings.unseen, ()  # it is no new one
    site.ec2.allocate_address(Domain="vpc", TagSpecifications=tags)
    site.provision(provision_eni_ip_count=3)
    assert elastic_ips(site) == three
    site.aws.settings.unseen = unseen

    # Fewer, and the first one is the one that partners know.
    known = site.ec2.allocate_address(Domain="vpc")
    wanted = {"provision_eni_ip_count": 2, "provision_elastic_ips": known["PublicIp"]}
    mark = site.aws.calls.mark()
    told = site.provision("--check", **wanted).changed_tasks()
    assert site.writes(mark) == []
    fewer = site.provision(**wanted)
    assert fewer.changed_tasks() == told != []
    assert private_ips(site) == ["10.0.1.100", "10.0.1.101"]
    assert elastic_ips(site) == {"10.0.1.100": known["PublicIp"], "10.0.1.101": three["10.0.1.101"]}
    refused = site.provision("--check", check=False, provision_eni_ip_count=2)
    assert f"has the Elastic IP {known['PublicIp']}, which was not allocated for the cluster" in " ".join(
        refused.output.split()
    )

    # Somebody has given the second one to a gateway meanwhile.
    (second,) = site.ec2.describe_addresses(PublicIps=[three["10.0.1.101"]])["Addresses"]
    gateway = site.ec2.create_network_interface(SubnetId=site.account.public_subnet_id)["NetworkInterface"]
    site.ec2.associate_address(
        AllocationId=second["AllocationId"], NetworkInterfaceId=gateway["NetworkInterfaceId"], AllowReassociation=True
    )
    site.play("evernat.aws.teardown")
    assert elastic_ips(site) == {"": known["PublicIp"], gateway["PrivateIpAddress"]: second["PublicIp"]}
    assert site.left_of_pair() == sorted([known["AllocationId"], second["AllocationId"]])
    assert all(
        TAG not in [tag["Key"] for tag in each.get("Tags", [])] for each in site.ec2.describe_addresses()["Addresses"]
    )


def test_they_must_fit_into_the_subnet(site: Site) -> None:
    refused = site.provision(check=False, provision_eni_ip="10.0.1.253", provision_eni_ip_count=3)
    assert refused.rc != 0
    assert "10.0.1.255 is reserved by AWS" in refused.output

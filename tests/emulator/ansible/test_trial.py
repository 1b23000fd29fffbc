# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a trial's EC2 calls on an emulated account. tests/e2e/cluster covers a full trial with real packets."""

from __future__ import annotations

import json
import sys
from pathlib import Path

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import instances_in, tags_of

from lab.aws.settings import DEBIAN_12_AMI, DEBIAN_13_AMI
from tests.support.emulator.emulated_site import Site

pytestmark = pytest.mark.slow
DISCOVERY = "karpenter.sh/discovery"


def test_ec2_answers_what_a_trial_asks(site: Site) -> None:
    site.aws.settings.stale_reads = 1.0
    tags = {"evernat:trial": "nat"}
    arguments = {
        "subnet_id": site.account.public_subnet_id,
        "tags": tags,
        "region": site.aws.settings.region,
        "wait_timeout": 180,
    }
    ansible = str(Path(sys.executable).parent / "ansible")
    module = ["-m", "evernat.aws.trial_questions", "-a", json.dumps(arguments)]
    done = site.operator.run([ansible, "localhost", *module], timeout=240, check=False)
    site.aws.settings.stale_reads = 0.0
    assert done.returncode == 0, done.stdout
    found = json.loads(done.stdout.partition("=>")[2])
    seen = {answer["question"].partition("?")[0]: answer["seen"] for answer in found["answers"]}
    assert seen["Is an Elastic IP taken from its owner without AllowReassociation"] == "no: Resource.AlreadyAssociated"
    assert seen["Does an old association ID still disassociate the address"] == "no: InvalidAssociationID.NotFound"
    assert len(seen) == 5
    ages = {age["what"]: age for age in found["ages"]}
    assert ages.keys() == {"a new tag on an Elastic IP", "an Elastic IP that has moved", "a changed route"}
    for age in ages.values():
        assert (age["n"], age["not_shown"]) == (5, 0)
        assert 1.0 <= age["longest_until_shown_s"] < 10.0
        assert age["longest_old_after_new_s"] == 0.0


@pytest.mark.parametrize(
    ("image", "chosen"),
    [(DEBIAN_12_AMI, DEBIAN_12_AMI), ("ami-0123456789abcdef0", DEBIAN_13_AMI)],
    ids=["there", "gone"],
)
def test_client_and_server_have_an_image_that_can_be_started(site: Site, image: str, chosen: str) -> None:
    """That of the hosts, unless it was deregistered or is hidden: then the one that a new host would get."""
    assert chosen_for(site, image) == chosen


def test_client_and_server_are_no_copies_of_a_host(site: Site) -> None:
    """A replaced host was started from an image of itself, with the cluster's key."""
    ec2, place = site.ec2, {"SubnetId": site.account.public_subnet_id}
    host = ec2.run_instances(ImageId=DEBIAN_12_AMI, MinCount=1, MaxCount=1, **place)["Instances"][0]["InstanceId"]
    tags = [{"ResourceType": "image", "Tags": [{"Key": "evernat:pair", "Value": "nat"}]}]
    image = ec2.create_image(InstanceId=host, Name="nat-a 1", NoReboot=True, TagSpecifications=tags)["ImageId"]
    ec2.get_waiter("image_available").wait(ImageIds=[image])
    assert chosen_for(site, image) == DEBIAN_13_AMI


@pytest.mark.parametrize(
    ("node_type", "tags", "of_group", "credit_option"),
    [
        ("t8i.small", {DISCOVERY: "shop", "Cost Center": "7"}, {DISCOVERY: "evernat:excluded"}, "unlimited"),
        ("c6a.large", {"Team": "a", "Stage": "b"}, {}, "standard"),
    ],
    ids=["special", "plain"],
)
def test_the_launches_depend_on_no_default_and_karpenter_finds_no_group(
    site: Site,
    monkeypatch: pytest.MonkeyPatch,
    node_type: str,
    tags: dict[str, str],
    of_group: dict[str, str],
    credit_option: str,
) -> None:
    monkeypatch.setattr(site.aws.settings, "default_metadata_tags", "enabled")
    monkeypatch.setattr(site.aws.settings, "default_cpu_credits", "standard")
    place = {"vpc_id": site.account.vpc_id, "subnet_id": site.account.public_subnet_id}
    cluster = node_type.replace(".", "-")  # the cases share an account
    variables = {"cluster": cluster, "node_type": node_type, "user_tags": tags, "image_id": DEBIAN_13_AMI, **place}
    site.play(str(Path(__file__).parent / "trial_launch.yml"), "-e", json.dumps(variables))
    of_trial = [{"Name": "tag:evernat:trial", "Values": [cluster]}]
    instances = instances_in(site.ec2.describe_instances(Filters=of_trial))
    [group] = site.ec2.describe_security_groups(Filters=of_trial)["SecurityGroups"]
    assert tags_of(group) == {**tags, **of_group, "evernat:trial": cluster}
    assert [tags.items() <= tags_of(each).items() for each in instances] == [True, True]
    found = site.ec2.describe_instance_credit_specifications(InstanceIds=[each["InstanceId"] for each in instances])
    assert [each["CpuCredits"] for each in found["InstanceCreditSpecifications"]] == [credit_option] * 2


def chosen_for(site: Site, hosts_image: str) -> str:
    """The image of client and server, for hosts that were started from this one."""
    run = site.play(str(Path(__file__).parent / "trial_image.yml"), "-e", f"hosts_image={hosts_image}")
    return run.output.partition("client and server start from ")[2].split('"')[0]

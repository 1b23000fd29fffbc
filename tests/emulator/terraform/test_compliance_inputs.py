# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the compliance inputs with two clusters of the same name: `nat` sets them all, and `plain` sets none.

The tests run in order.
"""

from __future__ import annotations

import email
import gzip
import json
from collections.abc import Iterator
from typing import Any

import pytest
from botocore.exceptions import ClientError

from lab.aws.access import client
from lab.aws.settings import DEBIAN_12_AMI
from tests.support.terraform.deployment import Deployment, Expression, Network, deployment

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]
DEFAULT_TAGS = {f"Company{number}": str(number) for number in range(12)}  # an S3 object takes ten
PROVIDER = f'provider "aws" {{\n  default_tags {{\n    tags = {json.dumps(DEFAULT_TAGS)}\n  }}\n}}\n'
KEY = "arn:aws:kms:eu-west-1:123456789012:key/11111111-2222-3333-4444-555555555555"
BOUNDARY, POLICY = (f"arn:aws:iam::123456789012:policy/{name}" for name in ("boundary", "company"))
TOKEN = "token-of-the-webhook"
WEBHOOK = {"monitoring_webhook": "https://alerts.example.com/", "monitoring_webhook_token": TOKEN}
CLOUD_INIT = '#cloud-config\nruncmd:\n  - echo "${HOME} %{x} Zürich"\n  - |\n    --evernat-part\n    END_OF_FILE\n'


@pytest.fixture(scope="module")
def root(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Deployment]:
    with deployment(tmp_path_factory.mktemp("company")) as root:
        yield root


@pytest.fixture(scope="module")
def net(root: Deployment) -> Network:
    return root.create_network()


def write(root: Deployment, net: Network, plain: dict[str, Any] | None = None, **changes: Any) -> None:
    strict = {
        "zones": net.zones("a"), "instance_types": ["t3.small", "t3a.small"], "image_id": DEBIAN_12_AMI,
        "kms_key_id": KEY, "iam_permissions_boundary": BOUNDARY, "iam_policy_arns": {"company": POLICY},
        "iam_path": "network", "untracked_flows": False, "cloud_init": CLOUD_INIT, "settings": WEBHOOK,
        "tags": {"Company0": "own", "Empty": ""},
    }  # fmt: skip
    root.write(PROVIDER, nat={**strict, **changes}, plain={"zones": net.zones("b"), **(plain or {})})


@pytest.fixture(scope="module", autouse=True)
def output(installed: None, root: Deployment, net: Network) -> str:
    """Apply both clusters, and return what `apply` printed."""
    for name, action in {"boundary": "*", "company": "ssmmessages:*"}.items():
        document = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": action, "Resource": "*"}]}
        root.client("iam").create_policy(PolicyName=name, PolicyDocument=json.dumps(document))
    write(root, net)
    return root.apply()


def volumes(root: Deployment, label: str) -> list[dict[str, Any]]:
    instances = [each.id for each in root.instances(label).values()]
    found = root.ec2.describe_volumes(Filters=[{"Name": "attachment.instance-id", "Values": instances}])["Volumes"]
    assert len(found) == 2
    return list(found)


def test_root_volumes_are_encrypted(root: Deployment) -> None:
    assert [volume["Encrypted"] for volume in volumes(root, "plain")] == [True, True]
    assert [(volume["Encrypted"], volume["KmsKeyId"]) for volume in volumes(root, "nat")] == [(True, KEY)] * 2


def test_default_tags_reach_instances_volumes_and_groups(root: Deployment) -> None:
    names = [*root.configuration()["rollout"]["groups"].values()]
    groups = root.client("autoscaling").describe_auto_scaling_groups(AutoScalingGroupNames=names)["AutoScalingGroups"]
    tagged = [each.tags for each in root.instances().values()]
    tagged += [{tag["Key"]: tag["Value"] for tag in each["Tags"]} for each in (*groups, *volumes(root, "nat"))]
    expected = {**DEFAULT_TAGS, "Company0": "own"}
    assert [{key: tags.get(key) for key in expected} for tags in tagged] == [expected] * 6


def test_the_role_has_the_boundary_the_path_and_the_policies(root: Deployment) -> None:
    iam, state = root.client("iam"), root.state()
    role = iam.get_role(RoleName=state["aws_iam_role.hosts"]["name"])["Role"]
    assert (role["Path"], role["PermissionsBoundary"]["PermissionsBoundaryArn"]) == ("/network/", BOUNDARY)
    assert state["aws_iam_instance_profile.hosts"]["path"] == "/network/"
    attached = iam.list_attached_role_policies(RoleName=role["RoleName"])["AttachedPolicies"]
    assert [each["PolicyArn"] for each in attached] == [POLICY]


def test_instances_use_the_given_image(root: Deployment) -> None:
    assert {each.image_id for each in root.instances().values()} == {DEBIAN_12_AMI}


def test_without_untracked_flows_nothing_is_open_to_the_world(root: Deployment) -> None:
    groups = root.aws.snapshot().security_groups
    rules = [
        rule for name in ("hosts", "nat") for rule in groups[root.state()[f"aws_security_group.{name}"]["id"]].ingress
    ]
    assert [rule for rule in rules if "0.0.0.0/0" in rule.cidrs] == []


def test_a_mixed_instances_policy_is_used_only_for_several_types(root: Deployment) -> None:
    plain, mixed = (root.state(label)['aws_autoscaling_group.host["nat-a"]'] for label in ("plain", "nat"))
    assert ([each["version"] for each in plain["launch_template"]], plain["mixed_instances_policy"]) == (["1"], [])
    assert (mixed["launch_template"], len(mixed["mixed_instances_policy"])) == ([], 1)


@pytest.mark.parametrize(("label", "own"), [("plain", []), ("nat", [CLOUD_INIT])])
def test_user_data_is_mime_with_cloud_init_unchanged(root: Deployment, label: str, own: list[str]) -> None:
    message = email.message_from_bytes(gzip.decompress(root.instances(label)["nat-a"].user_data))
    assert (message.is_multipart(), message.defects) == (True, [])
    *parts, script = (part.get_payload(decode=True).decode() for part in message.get_payload())
    assert parts == own
    assert script.startswith("#!/bin/sh\n")


def as_instance(root: Deployment, label: str, service: str) -> Any:
    credentials = root.aws.credentials(root.instances(label)["nat-a"].id)
    return client(service, root.endpoint, root.aws.settings.region, credentials)


def outcome(call: Any, **parameters: Any) -> str:
    try:
        call(**parameters)
    except ClientError as error:
        return "denied" if error.response["Error"]["Code"] in ("AccessDenied", "UnauthorizedOperation") else "allowed"
    return "allowed"


def test_the_bucket_requires_tls(root: Deployment, monkeypatch: pytest.MonkeyPatch) -> None:
    s3, bucket = as_instance(root, "plain", "s3"), root.state("plain")["aws_s3_bucket.pair"]["id"]
    assert outcome(s3.get_object, Bucket=bucket, Key="pair.json") == "allowed"
    monkeypatch.setattr(root.aws.settings, "loopback_is_secure", False)
    assert outcome(s3.get_object, Bucket=bucket, Key="pair.json") == "denied"


def test_an_instance_uses_no_bucket_of_another_account(root: Deployment, monkeypatch: pytest.MonkeyPatch) -> None:
    s3, bucket = as_instance(root, "plain", "s3"), root.state("plain")["aws_s3_bucket.pair"]["id"]
    monkeypatch.setattr(root.aws.settings, "bucket_owner", "210987654321")
    assert outcome(s3.get_object, Bucket=bucket, Key="collection.json.gz") == "denied"
    assert outcome(s3.put_object, Bucket=bucket, Key="hosts/nat-a.json", Body=b"") == "denied"


def test_an_instance_can_overwrite_neither_code_nor_settings_nor_the_cluster_key(root: Deployment) -> None:
    s3, bucket = as_instance(root, "plain", "s3"), root.state("plain")["aws_s3_bucket.pair"]["id"]
    s3.put_object(Bucket=bucket, Key="hosts/authkey", Body=b"first", IfNoneMatch="*")
    for key in ("pair.json", "collection.json.gz", "hosts/authkey"):
        assert outcome(s3.put_object, Bucket=bucket, Key=key, Body=b"second") == "denied", key


def test_no_plan_shows_the_webhook_token(root: Deployment, net: Network, output: str) -> None:
    assert root.configuration()["evernat_hosts"]["vars"]["monitoring_webhook_token"] == TOKEN
    write(root, net, settings={}, plain={"settings": Expression(f"sensitive({json.dumps(WEBHOOK)})")})
    changes = root.tofu.changes()
    assert changes.count("aws_s3_object.pair will be updated") == 2
    assert TOKEN not in output + changes


def test_another_spelling_of_the_path_changes_nothing(root: Deployment, net: Network) -> None:
    write(root, net, iam_path="/network/", plain={"iam_path": ""})
    plan = root.plan(refresh=True)
    assert (plan.errors, plan.actions) == ([], {})


def test_a_new_name_and_the_modules_own_elastic_ip_are_refused(root: Deployment, net: Network) -> None:
    own = root.state()['aws_eip.nat["nat"]']["id"]
    write(root, net, zones={"a": net.zone(0, eip_allocation_ids=[own])}, plain={"name": "egress"})
    address, name = sorted(root.plan().errors, key=lambda error: "Renaming" in error)
    assert "is the module's own Elastic IP" in address
    assert "This cluster is named nat" in name


def test_a_new_path_and_a_new_topology_are_refused(root: Deployment, net: Network) -> None:
    write(root, net, iam_path="/other/", plain={"zones": net.zones("bc")})
    topology, path = sorted(root.plan().errors, key=lambda error: "iam_path" in error)
    assert "was created with a floating ENI" in topology
    assert "Keep iam_path" in path


def test_a_new_image_or_architecture_replaces_no_group(root: Deployment, net: Network) -> None:
    write(root, net, image_id=None, plain={"instance_types": ["t3.small"]})
    plan = root.plan()
    assert plan.destructive() == {
        f"{module}terraform_data.{name}" for module in ("", "module.plain.") for name in ("image", "root_device")
    }
    assert {*plan.of("aws_autoscaling_group", "aws_launch_template").values()} == {"update"}


@pytest.mark.parametrize("caller", ["plain", "nat"])
def test_a_role_acts_only_on_its_own_cluster(root: Deployment, caller: str) -> None:
    ec2, scaling, s3 = (as_instance(root, caller, service) for service in ("ec2", "autoscaling", "s3"))
    own_interface = root.interface("nat", caller).id
    for label in ("plain", "nat"):
        instance, group = root.instances(label)["nat-b"].id, root.configuration(label)["rollout"]["groups"]["nat-b"]
        # The instance is InService, so the calls for its group have no effect if they are allowed.
        outcomes = [
            outcome(
                ec2.attach_network_interface,
                NetworkInterfaceId=own_interface,
                InstanceId=instance,
                DeviceIndex=1,
                DryRun=True,
            ),
            outcome(scaling.exit_standby, AutoScalingGroupName=group, InstanceIds=[instance]),
            outcome(
                scaling.complete_lifecycle_action,
                AutoScalingGroupName=group,
                InstanceId=instance,
                LifecycleHookName="evernat-ready",
                LifecycleActionResult="CONTINUE",
            ),
            outcome(s3.get_object, Bucket=root.state(label)["aws_s3_bucket.pair"]["id"], Key="pair.json"),
        ]
        if label != caller:
            outcomes.append(
                outcome(
                    scaling.terminate_instance_in_auto_scaling_group,
                    InstanceId=instance,
                    ShouldDecrementDesiredCapacity=False,
                )
            )
        assert {*outcomes} == {"allowed" if label == caller else "denied"}, outcomes

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the emulator's fault injection, call log, stale reads, TLS and standalone mode."""

from __future__ import annotations

import json
import os
import signal
import socket
import ssl
import subprocess
import sys
import time
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import boto3
import pytest
from botocore.config import Config
from botocore.exceptions import BotoCoreError, ConnectionClosedError, ReadTimeoutError
from botocore.parsers import ResponseParserError

from lab import ROOT
from lab.aws import Call, CallLog, Fault
from lab.aws.tls import make_ca, make_cert, server_context
from tests.support.emulator.conformance import Account, refused, until


@pytest.mark.parametrize(
    ("kind", "status", "code"),
    [
        ("throttle", 503, "RequestLimitExceeded"),
        ("unavailable", 503, "Unavailable"),
        ("internal", 500, "InternalError"),
        ("error", 400, "IncorrectState"),
    ],
)
def test_answers_with_an_error(aws: Account, kind: str, status: int, code: str) -> None:
    """The call has no effect and EC2's code. Source: EC2's error codes, but for `error`, whose code is chosen."""
    aws.aws.faults.add(Fault(kind, action="CreateNetworkInterface", count=1, code="IncorrectState"))
    with pytest.raises(aws.ec2.exceptions.ClientError) as caught:
        aws.new_interface()
    assert caught.value.response["Error"]["Code"] == code
    assert caught.value.response["ResponseMetadata"]["HTTPStatusCode"] == status
    assert aws.ec2.describe_network_interfaces()["NetworkInterfaces"] == []
    aws.new_interface()


def test_an_interface_that_is_not_there_for_a_while(aws: Account) -> None:
    """Aws.without(): as if it were deleted. A filter finds nothing, an id is not found. Source: EC2's error codes."""
    eni, (instance,) = aws.new_interface(), aws.launch()
    filters = [{"Name": "network-interface-id", "Values": [eni]}]
    before = aws.interface(eni)
    with aws.aws.without(eni):
        assert aws.ec2.describe_network_interfaces(Filters=filters)["NetworkInterfaces"] == []
        with refused("InvalidNetworkInterfaceID.NotFound"):
            aws.attach(eni, instance)
    assert aws.interface(eni) == before
    aws.attach(eni, instance)
    with pytest.raises(ValueError, match="attached to an instance"), aws.aws.without(eni):
        pass


def test_a_lost_reply(aws: Account) -> None:
    """drop-after: the attach has taken effect, its reply is lost; botocore's own retry gets InUse."""
    eni, (instance,) = aws.new_interface(), aws.launch()
    aws.aws.faults.add(Fault("drop-after", action="AttachNetworkInterface", count=1))
    mark = aws.aws.calls.mark()
    with pytest.raises(ConnectionClosedError):
        aws.attach(eni, instance)
    assert aws.status(eni) == ("in-use", "attached")
    assert [call.outcome for call in aws.aws.calls.mutating(mark)] == ["dropped-after"]


def test_a_lost_request(aws: Account) -> None:
    """drop-before: no effect, no answer."""
    eni, (instance,) = aws.new_interface(), aws.launch()
    aws.aws.faults.add(Fault("drop-before", action="AttachNetworkInterface", count=1))
    mark = aws.aws.calls.mark()
    with pytest.raises(ConnectionClosedError):
        aws.attach(eni, instance)
    assert aws.status(eni) == ("available", None)
    assert aws.aws.calls.mutating(mark) == []


def test_hanging(aws: Account) -> None:
    """hang: no answer; the client's own timeout ends it, and other calls go on."""
    aws.aws.faults.add(Fault("hang", action="DescribeVpcs"))
    with pytest.raises(ReadTimeoutError):
        aws.client("ec2", read_timeout=0.5).describe_vpcs()
    assert aws.ec2.describe_subnets()["Subnets"]


def test_latency(aws: Account) -> None:
    """latency: the call takes so much longer."""
    aws.aws.faults.add(Fault("latency", seconds=0.4, count=1))
    began = time.monotonic()
    aws.ec2.describe_vpcs()
    assert time.monotonic() - began >= 0.4


def test_garbage(aws: Account) -> None:
    """garbage: 200 and no XML."""
    aws.aws.faults.add(Fault("garbage", action="DescribeVpcs", count=1))
    with pytest.raises((ResponseParserError, BotoCoreError)):
        aws.ec2.describe_vpcs()


def test_garbage_after_an_attach(aws: Account) -> None:
    """It has taken effect, and counts as a change; one that was refused does not."""
    eni, (instance,) = aws.new_interface(), aws.launch()
    aws.aws.faults.add(Fault("garbage", action="AttachNetworkInterface", count=2))
    mark = aws.aws.calls.mark()
    for _ in range(2):
        with pytest.raises((ResponseParserError, BotoCoreError)):
            aws.attach(eni, instance)
    assert aws.status(eni) == ("in-use", "attached")
    assert [call.outcome for call in aws.aws.calls.mutating(mark)] == ["garbage"]


def test_a_fault_matches_by_caller_and_count(aws: Account) -> None:
    """By host, by action, by count, by probability; clear ends all of them."""
    aws.new_profile("node")
    (instance,) = aws.launch(IamInstanceProfile={"Name": "node"})
    aws.allow({"Effect": "Allow", "Action": "*", "Resource": "*"})
    node = aws.client("ec2", aws.aws.credentials(instance))
    aws.aws.faults.add(Fault("throttle", host=instance, count=2))
    for _ in range(2):
        aws.ec2.describe_vpcs()
        with refused("RequestLimitExceeded"):
            node.describe_vpcs()
    node.describe_vpcs()
    aws.aws.faults.add(Fault("throttle", action="DescribeVpcs", host="operator"))
    node.describe_vpcs()
    aws.ec2.describe_subnets()
    with refused("RequestLimitExceeded"):
        aws.ec2.describe_vpcs()
    aws.aws.faults.clear()
    aws.ec2.describe_vpcs()
    aws.aws.faults.add(Fault("throttle", probability=0.0))
    aws.ec2.describe_vpcs()
    aws.aws.faults.clear()


def test_bad_rules_are_refused() -> None:
    with pytest.raises(ValueError, match="thunder"):
        Fault("thunder")
    with pytest.raises(ValueError, match="probability"):
        Fault("hang", probability=2)


def test_the_log(aws: Account) -> None:
    """Every call with caller, action, parameters, outcome and duration; secrets are not in it."""
    mark = aws.aws.calls.mark()
    aws.launch(UserData="my-secret-data")
    with refused("InvalidVpcID.NotFound"):
        aws.ec2.delete_vpc(VpcId="vpc-0123456789abcdef0")
    launch, deletion = aws.aws.calls.since(mark)
    assert (launch.caller, launch.host, launch.service) == ("operator", "operator", "ec2")
    assert (launch.action, launch.outcome, launch.mutates) == ("RunInstances", "ok", True)
    assert launch.params["SubnetId"] == aws.subnet
    assert launch.params["UserData"] == "..."
    assert 0 < launch.duration < 5
    assert (deletion.outcome, deletion.mutates) == ("InvalidVpcID.NotFound", False)


def test_the_log_as_a_file(tmp_path: Path) -> None:
    """With a path, each call is a line of JSON."""
    path = tmp_path / "calls.jsonl"
    log = CallLog(path)
    log.add(Call(1.0, 2.0, "operator", "operator", "ec2", "CreateVpc", {"CidrBlock": "10.0.0.0/16"}, "ok", 0.01))
    log.close()
    (line,) = [json.loads(line) for line in path.read_text().splitlines()]
    assert (line["action"], line["params"], line["outcome"]) == ("CreateVpc", {"CidrBlock": "10.0.0.0/16"}, "ok")


def test_a_dry_run_need_not_use_up_a_fault(aws: Account) -> None:
    number = aws.aws.faults.add(Fault("error", "AllocateAddress", count=1, code="Refused", spares_dry_runs=True))
    try:
        with refused("DryRunOperation"):
            aws.ec2.allocate_address(DryRun=True)
        with refused("Refused"):
            aws.ec2.allocate_address()
    finally:
        aws.aws.faults.remove(number)


def test_stale_reads(aws: Account) -> None:
    """stale_reads: a Describe made before tells the old state for so long, writes see the true one.

    Source: EC2 developer guide (eventual consistency).
    """
    eni, (instance,) = aws.new_interface(), aws.launch()
    aws.aws.settings.stale_reads = 2.0
    try:
        assert aws.status(eni) == ("available", None)
        aws.attach(eni, instance)
        began = time.monotonic()
        assert aws.status(eni) == ("available", None)
        with refused("InvalidNetworkInterface.InUse"):
            aws.attach(eni, instance)
        while aws.status(eni)[0] == "available":
            assert time.monotonic() - began < 5
            time.sleep(0.05)
        assert time.monotonic() - began >= 1.5
    finally:
        aws.aws.settings.stale_reads = 0.0
    assert aws.status(eni) == ("in-use", "attached")


def test_a_read_long_after_a_write_is_not_stale(aws: Account, monkeypatch: pytest.MonkeyPatch) -> None:
    """Terraform's provider waits ten seconds before it reads a stack that it has deleted."""
    eni, (instance,) = aws.new_interface(), aws.launch()
    monkeypatch.setattr(aws.aws.settings, "stale_reads", 0.5)
    assert aws.status(eni) == ("available", None)
    aws.attach(eni, instance)
    time.sleep(2)
    assert aws.status(eni) == ("in-use", "attached")


def test_a_first_read_is_stale_too(aws: Account, monkeypatch: pytest.MonkeyPatch) -> None:
    """Source: boto/boto3#4386."""
    (instance,) = aws.launch()

    def state() -> str:
        found = aws.ec2.describe_instance_status(InstanceIds=[instance], IncludeAllInstances=True)
        return found["InstanceStatuses"][0]["InstanceState"]["Name"]

    monkeypatch.setattr(aws.aws.settings, "stale_reads", 600.0)
    aws.ec2.terminate_instances(InstanceIds=[instance])
    eni = aws.new_interface()
    assert state() == "running"
    with refused("InvalidNetworkInterfaceID.NotFound"):
        aws.ec2.describe_network_interfaces(NetworkInterfaceIds=[eni])
    assert eni in aws.aws.snapshot().interfaces
    aws.aws.settings.stale_reads = 0.0
    assert state() == "terminated"


def test_ec2_indents_and_chunks_its_responses(aws: Account) -> None:
    """Source: hashicorp/terraform-provider-aws#46011."""
    ec2, raw = aws.client("ec2"), []
    ec2.meta.events.register("after-call", lambda http_response, **_more: raw.append(http_response))
    tags = [{"Key": "empty", "Value": ""}, {"Key": "markup", "Value": "<a> <b/>"}]
    ec2.create_tags(Resources=[aws.subnet], Tags=tags)
    [subnet] = ec2.describe_subnets(SubnetIds=[aws.subnet])["Subnets"]
    assert [tag for tag in tags if tag not in subnet["Tags"]] == []
    assert b"\n    <subnetSet>\n        <item>\n" in raw[-1].content
    assert (raw[-1].headers["Transfer-Encoding"], raw[-1].headers.get("Connection")) == ("chunked", None)


def another_subnet(aws: Account) -> str:
    return aws.new_subnet(f"10.0.{10 + len(aws.aws.snapshot().subnets)}.0/24")


# how one is made, how it is asked for, what EC2 says of an id that it does not know
UNSEEN = {
    "elastic-ip": (
        lambda aws: aws.ec2.allocate_address()["AllocationId"],
        ("describe_addresses", "AllocationIds"),
        "InvalidAllocationID.NotFound",
    ),
    "instance": (
        lambda aws: aws.launch()[0],
        ("describe_instances", "InstanceIds"),
        "InvalidInstanceID.NotFound",
    ),
    "network-interface": (
        lambda aws: aws.new_interface(),
        ("describe_network_interfaces", "NetworkInterfaceIds"),
        "InvalidNetworkInterfaceID.NotFound",
    ),
    "subnet": (another_subnet, ("describe_subnets", "SubnetIds"), "InvalidSubnetID.NotFound"),
}


@pytest.mark.parametrize("kind", UNSEEN)
def test_a_new_resource_is_not_visible_at_once(aws: Account, kind: str) -> None:
    """unseen: the first read that would show it does not, the second one does. A write finds it at once.

    Sources: EC2 developer guide (eventual consistency); hashicorp/terraform#6970 for addresses.
    """
    make, (call, name), code = UNSEEN[kind]
    describe = getattr(aws.ec2, call)
    aws.aws.settings.unseen = [kind]
    try:
        first = make(aws)
        assert first not in str(describe())
        assert first in str(describe())
        second = make(aws)
        aws.ec2.create_tags(Resources=[second], Tags=[{"Key": "Name", "Value": "new"}])
        with refused(code):
            describe(**{name: [second]})
        assert second in str(describe(**{name: [second]}))
    finally:
        aws.aws.settings.unseen = ()


def test_an_object_that_is_not_new_is_shown(aws: Account, monkeypatch: pytest.MonkeyPatch) -> None:
    """A host may ask for its Elastic IP for the first time long after it was made, when EC2 has it everywhere."""
    monkeypatch.setattr(aws.aws.settings, "unseen_for", 0.2)
    aws.aws.settings.unseen = ["elastic-ip"]
    try:
        allocation = aws.ec2.allocate_address()["AllocationId"]
        time.sleep(0.2)
        assert allocation in str(aws.ec2.describe_addresses(AllocationIds=[allocation]))
    finally:
        aws.aws.settings.unseen = ()


def test_an_instance_profile_that_was_just_made(aws: Account) -> None:
    """unseen: GetInstanceProfile answers NoSuchEntity once. Source: botocore's waiter InstanceProfileExists."""
    aws.aws.settings.unseen = ["instance-profile"]
    try:
        aws.new_profile("node")
        with refused("NoSuchEntity"):
            aws.iam.get_instance_profile(InstanceProfileName="node")
        aws.iam.get_instance_profile(InstanceProfileName="node")
    finally:
        aws.aws.settings.unseen = ()


def test_changes_of_iam_take_time(aws: Account) -> None:
    """iam_delay: neither a new profile nor a new right is known to EC2 at once. Source: IAM user guide."""
    aws.new_profile("node")
    (instance,) = aws.launch(IamInstanceProfile={"Name": "node"})
    node = aws.client("ec2", aws.aws.credentials(instance))

    def may_describe() -> bool:
        try:
            return bool(node.describe_vpcs()["Vpcs"])
        except node.exceptions.ClientError:
            return False

    aws.aws.settings.iam_delay = 1.0
    try:
        began = time.monotonic()
        aws.allow({"Effect": "Allow", "Action": "*", "Resource": "*"})
        with refused("UnauthorizedOperation"):
            node.describe_vpcs()
        until(may_describe, "the right is in force")
        assert time.monotonic() - began >= 1.0
        aws.new_profile("other")
        with refused("InvalidParameterValue", "Invalid IAM Instance Profile name"):
            aws.launch(IamInstanceProfile={"Name": "other"})
    finally:
        aws.aws.settings.iam_delay = 0.0
    aws.launch(IamInstanceProfile={"Name": "other"})


def test_tls(aws: Account, tmp_path: Path) -> None:
    """Under a certificate of the lab's own CA: checked by name, refused without the CA; a silent peer blocks no one."""
    authority = make_ca(tmp_path)
    assert make_ca(tmp_path).certificate.read_bytes() == authority.certificate.read_bytes()
    pair = make_cert(authority, ["localhost", "ec2.eu-west-1.amazonaws.com"], ["127.0.0.1"])
    assert pair.key.stat().st_mode & 0o077 == 0
    host, port = aws.aws.listen("127.0.0.1", 0, tls=server_context(pair))

    def client(verify: Any) -> Any:
        return boto3.client(
            "ec2",
            region_name="eu-west-1",
            endpoint_url=f"https://{host}:{port}",
            aws_access_key_id="AKIAIOSFODNN7EXAMPLE",
            aws_secret_access_key="x" * 40,
            verify=verify,
            config=Config(retries={"total_max_attempts": 1}),
        )

    with socket.create_connection((host, port)):  # says nothing
        assert client(str(authority.certificate)).describe_vpcs()["Vpcs"]
    with pytest.raises(BotoCoreError, match="SSL"):
        client(True).describe_vpcs()
    trusting = ssl.create_default_context(cafile=str(authority.certificate))
    with (
        socket.create_connection((host, port)) as sock,
        trusting.wrap_socket(sock, server_hostname="ec2.eu-west-1.amazonaws.com") as wrapped,
    ):
        assert wrapped.version() in ("TLSv1.2", "TLSv1.3")


class Lab:
    """lab/ec2's program as a child process."""

    def __init__(self) -> None:
        environment = {**os.environ, "PYTHONPATH": str(ROOT), "AWS_REGION": "eu-west-1"}
        self.process = subprocess.Popen(
            [sys.executable, "-m", "lab.aws.main", "--port", "0"],
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            env=environment,
        )
        assert self.process.stdout
        assert self.process.stderr
        first = self.process.stderr.readline()
        assert first.startswith("export AWS_ENDPOINT_URL="), first
        self.url = first.strip().split("=", 1)[1]
        assert self.process.stdout.readline() == "ready\n"

    def ask(self, path: str, method: str = "GET", body: Any = None) -> Any:
        data = None if body is None else json.dumps(body).encode()
        with urllib.request.urlopen(urllib.request.Request(self.url + path, data, method=method), timeout=5) as answer:
            return json.load(answer)


@pytest.fixture
def lab() -> Iterator[Lab]:
    made = Lab()
    yield made
    made.process.send_signal(signal.SIGTERM)
    out, err = made.process.communicate(timeout=120)
    assert (made.process.returncode, out) == (0, ""), err


def test_the_api_alone(lab: Lab) -> None:
    """lab/ec2: any static key is the operator's; faults, calls and reset over HTTP."""
    ec2 = boto3.client(
        "ec2",
        region_name="eu-west-1",
        endpoint_url=lab.url,
        aws_access_key_id="any",
        aws_secret_access_key="any",
        config=Config(retries={"total_max_attempts": 1}),
    )
    vpc = ec2.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
    assert lab.ask("/_lab/faults", "POST", {"kind": "throttle", "action": "DescribeVpcs", "count": 1}) == {"ids": [1]}
    with refused("RequestLimitExceeded"):
        ec2.describe_vpcs()
    assert lab.ask("/_lab/faults")[0]["left"] == 0
    assert lab.ask("/_lab/faults", "DELETE") == []
    assert [item["VpcId"] for item in ec2.describe_vpcs()["Vpcs"]] == [vpc]
    told = lab.ask("/_lab/calls?since=1")
    assert [call["outcome"] for call in told["calls"]] == ["RequestLimitExceeded", "ok"]
    assert told["mark"] == 3
    assert lab.ask("/_lab/settings", "POST", {"attach_delay": 1.5})["attach_delay"] == 1.5
    lab.ask("/_lab/reset", "POST")
    assert ec2.describe_vpcs()["Vpcs"] == []

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how the programs on an instance use the cluster's bucket, against the emulated S3."""

from __future__ import annotations

import gzip
import json
import socket
import ssl
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import apply
import bucket as store
import pytest
from bucket import Bucket
from rollout import migrations
from rollout.store import LOCK_TTL_SECONDS, Store

from lab.aws import DEBIAN_13_AMI, Aws, tls
from lab.aws.access import client

TRUST = {"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "ec2.amazonaws.com"}}]}


def allow(iam: Any, role: str, *actions: str) -> None:
    """A role for instances, which may do this with every object."""
    iam.create_role(RoleName=role, AssumeRolePolicyDocument=json.dumps({"Version": "2012-10-17", **TRUST}))
    iam.create_instance_profile(InstanceProfileName=role)
    iam.add_role_to_instance_profile(InstanceProfileName=role, RoleName=role)
    allowed = {"Effect": "Allow", "Action": [*actions], "Resource": "*"}
    document = json.dumps({"Version": "2012-10-17", "Statement": [allowed]})
    iam.put_role_policy(RoleName=role, PolicyName="s3", PolicyDocument=document)


@pytest.fixture(scope="module")
def account() -> Iterator[tuple[Aws, str]]:
    """With a bucket `pair`, and an instance for each of two roles. Their metadata services are at the addresses."""
    with Aws() as aws:
        host, port = aws.listen("127.0.0.1", 0)
        endpoint, region = f"http://{host}:{port}", aws.settings.region
        s3, iam, ec2 = (client(name, endpoint, region) for name in ("s3", "iam", "ec2"))
        s3.create_bucket(Bucket="pair", CreateBucketConfiguration={"LocationConstraint": region})
        s3.put_bucket_versioning(Bucket="pair", VersioningConfiguration={"Status": "Enabled"})
        allow(iam, "hosts", "s3:GetObject", "s3:GetObjectVersion", "s3:PutObject", "s3:ListBucket")
        allow(iam, "readers", "s3:Get*", "s3:List*")
        vpc = ec2.create_vpc(CidrBlock="10.0.0.0/16")["Vpc"]["VpcId"]
        subnet = ec2.create_subnet(VpcId=vpc, CidrBlock="10.0.1.0/24")["Subnet"]["SubnetId"]
        for role in ("hosts", "readers"):
            made = ec2.run_instances(
                ImageId=DEBIAN_13_AMI, InstanceType="t3.small", SubnetId=subnet, MinCount=1, MaxCount=1,
                IamInstanceProfile={"Name": role},
            )  # fmt: skip
            metadata = aws.listen_imds("127.0.0.1", 0, instance_id=made["Instances"][0]["InstanceId"])
            METADATA[role] = "http://{}:{}/latest".format(*metadata)
        deny = {
            "Effect": "Deny",
            "Principal": "*",
            "Action": ["s3:GetObject"],
            "Resource": "arn:aws:s3:::pair/hosts/authkey",
            "Condition": {"ArnNotEquals": {"aws:PrincipalArn": iam.get_role(RoleName="hosts")["Role"]["Arn"]}},
        }
        s3.put_bucket_policy(Bucket="pair", Policy=json.dumps({"Version": "2012-10-17", "Statement": [deny]}))
        yield aws, f"{endpoint}/pair"


METADATA: dict[str, str] = {}


@pytest.fixture
def bucket(account: tuple[Aws, str], monkeypatch: pytest.MonkeyPatch) -> Bucket:
    monkeypatch.setattr(store, "METADATA", METADATA["hosts"])
    return Bucket(account[1], account[0].settings.region)


def test_an_object_that_is_not_there(bucket: Bucket) -> None:
    assert bucket.get("nothing") is None


@pytest.mark.usefixtures("bucket")
def test_dead_addresses_of_s3_cost_seconds(
    account: tuple[Aws, str], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """DNS64's address and one IPv4 address are silent, and another one never completes the TLS handshake."""
    aws, resolve, connect, waits = account[0], socket.getaddrinfo, socket.create_connection, []
    _, port = aws.listen("127.0.0.1", 0, tls=tls.server_context(tls.make_cert(tls.make_ca(tmp_path), ["s3.test"], [])))
    found = [(0, 0, 0, "", (each, port)) for each in ("64:ff9b::c000:201", "192.0.2.1", "127.0.0.2", "127.0.0.1")]

    def create(server: tuple[str, int], timeout: float, *more: Any) -> socket.socket:
        if server[0].startswith("127."):
            return connect(server, timeout, *more)
        waits.append((server[0], timeout))
        raise TimeoutError

    monkeypatch.setattr(store, "TLS", ssl.create_default_context(cafile=tmp_path / "ca.crt"))
    monkeypatch.setattr(store.random, "random", lambda: 0.0)
    monkeypatch.setenv("no_proxy", "*")
    monkeypatch.setattr(socket, "create_connection", create)
    monkeypatch.setattr(socket, "getaddrinfo", lambda *a, **k: found if a[0] == "s3.test" else resolve(*a, **k))
    with socket.create_server(("127.0.0.2", port)):
        assert Bucket(f"https://s3.test:{port}/pair", aws.settings.region).get("nothing") is None
    assert waits[0] == ("192.0.2.1", 1.5)


def test_only_an_earlier_bootstrap_is_replaced(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    installed, current = tmp_path / "bucket.py", Path(store.__file__).read_text()
    monkeypatch.setattr(migrations, "BOOTSTRAP_FILE", installed)
    for before, after in (("from urllib.request import urlopen\n", current), (f"{current}# other\n",) * 2):
        installed.write_text(before)
        migrations.replace_bootstrap()
        assert installed.read_text() == after


def test_a_bucket_of_another_account_is_refused(
    account: tuple[Aws, str], bucket: Bucket, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(account[0].settings, "bucket_owner", "999999999999")
    with pytest.raises(OSError, match="403"):
        bucket.get("collection.json.gz")


def test_only_the_first_host_writes(bucket: Bucket) -> None:
    assert bucket.put_first("once", b"a")
    assert not bucket.put_first("once", b"b")
    found = bucket.get("once")
    assert found is not None
    assert found.body == b"a"
    assert not bucket.is_new("once", found.etag)
    assert bucket.put_first("once", b"c", found.etag)
    assert bucket.is_new("once", found.etag)
    assert not bucket.put_first("once", b"d", found.etag)


def test_all_hosts_have_one_key_and_readers_have_none(bucket: Bucket, monkeypatch: pytest.MonkeyPatch) -> None:
    key = Store(bucket, "nat-a").authkey()
    assert len(key) == 256
    assert Store(bucket, "nat-a").authkey() == key
    monkeypatch.setattr(store, "METADATA", METADATA["readers"])
    assert bucket.get("nothing") is None
    with pytest.raises(OSError, match="403"):
        bucket.get("hosts/authkey")


def test_a_planted_key_is_refused(bucket: Bucket) -> None:
    key = Store(bucket, "nat-a").authkey()
    bucket.put("hosts/authkey", b"{{ 6 * 7 }}".ljust(256))
    with pytest.raises(ValueError, match="not 256 hex digits"):
        Store(bucket, "nat-b").authkey()
    bucket.put("hosts/authkey", key.encode())


def test_an_earlier_version_can_be_read(bucket: Bucket) -> None:
    bucket.put("changing", b"good")
    good = bucket.get("changing")
    bucket.put("changing", b"bad")
    assert (bucket.get("changing").body, bucket.get("changing", good.version).body) == (b"bad", b"good")


def test_one_instance_at_a_time_has_its_turn(bucket: Bucket) -> None:
    first, second = Store(bucket, "nat-a"), Store(bucket, "nat-b")
    assert first.take_turn(now=1000)
    second.end_turn()
    assert not second.take_turn(now=1001)
    assert second.take_turn(now=1001 + LOCK_TTL_SECONDS), "the instance that had it is lost"
    second.end_turn()
    assert first.take_turn(now=1002)


def test_an_unpacked_collection_replaces_the_last_one(tmp_path: Path) -> None:
    folder = tmp_path / "aws"
    for files in ({"a/old": "1"}, {"a/new": "2"}):
        store.unpack(gzip.compress(json.dumps(files).encode()), folder)
    assert [str(each.relative_to(folder)) for each in folder.rglob("*") if each.is_file()] == ["a/new"]


def test_the_rollout_imports_with_the_standard_library_alone() -> None:
    """On an instance it runs before Ansible is installed, so `ansible_collections` cannot be imported."""
    command = [sys.executable, "-E", "-S", "-c", "import apply, rollout.loop"]
    done = subprocess.run(command, cwd=Path(apply.__file__).parent, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stderr


def test_metadata_requests_bypass_a_proxy(account: tuple[Aws, str]) -> None:
    script = f"import bucket; bucket.METADATA = {METADATA['hosts']!r}; print(bucket.account_id())"
    environment = {"PYTHONPATH": ":".join(sys.path), "http_proxy": "http://127.0.0.1:9"}
    done = subprocess.run([sys.executable, "-c", script], env=environment, capture_output=True, text=True, timeout=120)
    assert done.stdout == "123456789012\n", done.stderr

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that provision_public_key takes effect or is refused."""

from __future__ import annotations

import re
import shlex

import pytest
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from lab import ROOT
from tests.support.snapshots.gateways import Gateways, account, aws
from tests.support.snapshots.pairs import KEY, OF_SITE, instance

__all__ = ["account", "aws"]

NEW_KEY = Ed25519PrivateKey.generate().public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH).decode()
KIND, BODY, _COMMENT = KEY.split()


@pytest.fixture
def cluster(account: Gateways) -> Gateways:
    account.set(nat64=False, public_key=KEY)
    account.build("elastic_ip")
    return account


def stored_key(account: Gateways) -> str:
    return account.ec2.describe_key_pairs(KeyNames=["nat"], IncludePublicKey=True)["KeyPairs"][0]["PublicKey"]


def test_another_key_is_refused_until_the_procedure_is_followed(cluster: Gateways) -> None:
    cluster.limit_to("operator-policy")
    message = cluster.refusal(public_key=NEW_KEY, tags={"team": "net"})
    assert message.startswith("provision_public_key is not the key of the key pair nat")
    heading, page = re.findall(r'"(.+)" in (docs/\S+\.md)', message)[0]
    assert f"\n## {heading}\n" in (ROOT / page).read_text()

    command = shlex.split(message.split("`")[1])
    assert command[:-1] == ["aws", "ec2", "delete-key-pair", "--region", "eu-west-1", "--key-name"]
    cluster.ec2.delete_key_pair(KeyName=command[-1])
    cluster.set(public_key=NEW_KEY)
    assert cluster.site()["steps"] == ["create the key pair nat"]
    assert cluster.site()["steps"] == []

    # A colleague with the default, and another key on the control node, rebuilds an instance.
    cluster.set(public_key="")
    earlier = [instance(cluster, name) for name in ("nat-a", "nat-b")]
    cluster.ec2.terminate_instances(InstanceIds=earlier[1:])
    waiter = cluster.ec2.get_waiter("instance_terminated")
    waiter.wait(InstanceIds=earlier[1:], WaiterConfig={"Delay": 0.1, "MaxAttempts": 300})
    cluster.site()
    [rebuilt] = (each for each in cluster.aws.snapshot().instances.values() if each.id not in earlier)
    assert rebuilt.public_key == stored_key(cluster) == NEW_KEY


def test_the_same_key_in_another_form_is_accepted(cluster: Gateways) -> None:
    for form in (f"{KIND} {BODY}", f"{KIND} {BODY} nat\n", f" {KIND}  {BODY}\tme at home\r\n", f"{KIND}\t{BODY}"):
        cluster.set(public_key=form)
        assert cluster.site()["steps"] == []


def test_the_control_nodes_key_is_not_compared(cluster: Gateways) -> None:
    cluster.set(public_key="")
    result = cluster.run("nat_pair", **{**OF_SITE, "public_key": NEW_KEY})
    assert (result.get("msg"), result["steps"], stored_key(cluster)) == (None, [], KEY)


def test_the_users_key_pair_is_compared_too(cluster: Gateways) -> None:
    cluster.ec2.import_key_pair(KeyName="mine", PublicKeyMaterial=f"{KIND} {BODY} mine\n".encode())
    cluster.set(key_name="mine")
    assert cluster.site()["steps"] == []
    assert "leave provision_public_key empty" in cluster.refusal(public_key=NEW_KEY)

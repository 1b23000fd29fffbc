# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `evernat status`, metrics and thus alerts promptly report outages that nodes see only as missing traffic.

The nodes are not modified. A client opens a connection every half second, and stops after a period without replies.
"""

from __future__ import annotations

import json
import socket
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress
from typing import Any

import pytest

from lab import netns
from lab.account import VPC_CIDR
from lab.cluster import wait_for
from lab.vpc.fabric import SERVER_ADDRESSES
from tests.support.e2e.pair_under_test import PairUnderTest

EVERYWHERE = "0.0.0.0/0"
SECONDS = 120.0  # within which it is told
STEADY_SECONDS = 60.0  # for which clients have talked before
SERVER = (SERVER_ADDRESSES[0], 8081)


@contextmanager
def closed_group(pair: PairUnderTest) -> Iterator[None]:
    """A security tool revokes what is open to everybody, and the rule for the clients' traffic with it."""
    ec2 = pair.lab.ec2
    (group,) = ec2.describe_security_groups(Filters=[{"Name": "group-name", "Values": ["nat-nat"]}])["SecurityGroups"]
    gone = [
        {key: each[key] for key in ("IpProtocol", "FromPort", "ToPort", "IpRanges") if key in each}
        for each in group["IpPermissions"]
        if each["IpProtocol"] in ("-1", "tcp", "udp")
    ]
    ec2.revoke_security_group_ingress(GroupId=group["GroupId"], IpPermissions=gone)
    try:
        yield
    finally:
        ec2.authorize_security_group_ingress(GroupId=group["GroupId"], IpPermissions=gone)


def network_acl(
    is_of_pair: bool, *answers: tuple[str, int, int]
) -> Callable[[PairUnderTest], AbstractContextManager[None]]:
    """One that lets all out, and from outside of the VPC in what `answers` says: protocols and ports."""

    @contextmanager
    def replaced(pair: PairUnderTest) -> Iterator[None]:
        ec2, account = pair.lab.ec2, pair.lab.account
        subnet = account.public_subnet_id if is_of_pair else account.private_subnet_id
        wanted = [{"Name": "association.subnet-id", "Values": [subnet]}]
        (old,) = ec2.describe_network_acls(Filters=wanted)["NetworkAcls"]
        acl = ec2.create_network_acl(VpcId=old["VpcId"])["NetworkAcl"]["NetworkAclId"]
        rules: list[dict[str, Any]] = [
            {"Egress": True, "Protocol": "-1", "CidrBlock": EVERYWHERE},
            {"Egress": False, "Protocol": "-1", "CidrBlock": VPC_CIDR},
            {"Egress": False, "Protocol": "6", "CidrBlock": EVERYWHERE, "PortRange": {"From": 22, "To": 22}},
            *(
                {"Egress": False, "Protocol": kind, "CidrBlock": EVERYWHERE, "PortRange": {"From": first, "To": last}}
                for kind, first, last in answers
            ),
        ]
        for number, rule in enumerate(rules, 100):
            ec2.create_network_acl_entry(NetworkAclId=acl, RuleNumber=number, RuleAction="allow", **rule)
        (own,) = [each for each in old["Associations"] if each["SubnetId"] == subnet]
        new = ec2.replace_network_acl_association(AssociationId=own["NetworkAclAssociationId"], NetworkAclId=acl)
        try:
            yield
        finally:
            back = {"AssociationId": new["NewAssociationId"], "NetworkAclId": old["NetworkAclId"]}
            ec2.replace_network_acl_association(**back)
            ec2.delete_network_acl(NetworkAclId=acl)

    return replaced


@contextmanager
def no_way_out(pair: PairUnderTest) -> Iterator[None]:
    """Somebody takes the internet gateway's route off the pair's public subnet."""
    ec2, subnet = pair.lab.ec2, pair.lab.account.public_subnet_id
    wanted = [{"Name": "association.subnet-id", "Values": [subnet]}]
    (table,) = ec2.describe_route_tables(Filters=wanted)["RouteTables"]
    (route,) = [each for each in table["Routes"] if each.get("DestinationCidrBlock") == EVERYWHERE]
    which = {"RouteTableId": table["RouteTableId"], "DestinationCidrBlock": EVERYWHERE}
    ec2.delete_route(**which)
    try:
        yield
    finally:
        ec2.create_route(**which, GatewayId=route["GatewayId"])


# How the clients are cut off, and what must be told.
CUTS: dict[str, tuple[Callable[[PairUnderTest], AbstractContextManager[None]], str]] = {
    "an ACL for Linux's own ports": (
        network_acl(True, ("6", 32768, 65535), ("17", 32768, 65535)), "UDP replies to the ports 1024-32767",
    ),
    "a security tool": (closed_group, "blocks inbound traffic from the clients"),
    "the clients' own ACL": (network_acl(False), "blocks TCP and UDP replies from the internet"),
    # EC2 can't be asked then, either: that no answer comes back is what the host sees.
    "no route to the internet gateway": (no_way_out, "its route to the internet gateway"),
}  # fmt: skip


@contextmanager
def server(namespace: str) -> Iterator[None]:
    """One on the internet that takes each connection, and ends it."""
    with netns.enter(namespace, lambda: socket.create_server(SERVER)) as listener:

        def serve() -> None:
            with suppress(OSError):  # the listener was shut down
                while True:
                    listener.accept()[0].close()

        thread = threading.Thread(target=serve, daemon=True)
        thread.start()
        yield
        listener.shutdown(socket.SHUT_RDWR)
        thread.join(5)


class Client:
    """Opens a connection every half second, as a busy program does, and counts those without an answer."""

    def __init__(self, pair: PairUnderTest) -> None:
        self.failed = self.tried = 0
        self._fabric = pair.lab.fabric
        self._is_over = threading.Event()
        self._thread = threading.Thread(target=self._ask, daemon=True)
        self._server = server(self._fabric.internet_netns)

    def __enter__(self) -> Client:
        self._server.__enter__()
        self._thread.start()
        return self

    def __exit__(self, *_unused: object) -> None:
        self._is_over.set()
        self._thread.join(5)
        self._server.__exit__(None, None, None)

    def _ask(self) -> None:
        while not self._is_over.wait(0.5):
            with netns.enter(self._fabric.namespace("client"), socket.socket) as client:
                client.settimeout(1.5)
                self.tried += 1
                self.failed += client.connect_ex(SERVER) != 0


def told(pair: PairUnderTest, host: str) -> list[dict[str, Any]]:
    status = json.loads(pair.run(host, "evernat", "status", "--json", check=False))
    return [each for each in status["troubles"] if each["kind"] in ("cut-off", "not-forwarding")]


@pytest.mark.parametrize("name", CUTS)
def test_an_outage_is_reported_within_two_minutes(pair: PairUnderTest, name: str) -> None:
    cut, words = CUTS[name]
    host = pair.holder
    with Client(pair) as client, pair.moves() as moves:
        time.sleep(STEADY_SECONDS)
        assert client.failed <= client.tried / 10, f"{client.failed} of {client.tried}"
        assert told(pair, host) == []
        with cut(pair):
            began, before = time.monotonic(), client.failed
            wait_for(
                "its cause is told", lambda: words in str(told(pair, host)), SECONDS, lambda: str(told(pair, host))
            )
            failed = client.failed - before
            print(f"{name}: told after {time.monotonic() - began:.0f} s, {failed} connections had no answer")
            assert failed > 0
            metrics = pair.run(host, "evernat", "metrics")
            kind = "not-forwarding" if cut is no_way_out else "cut-off"
            assert f'evernat_trouble{{{pair.labels},kind="{kind}",level="critical"}} 1\n' in metrics
        wait_for("it is over", lambda: not told(pair, host), SECONDS, lambda: str(told(pair, host)))
    assert moves == [], "a move would not help"


def test_clients_that_sleep_are_no_outage(pair: PairUnderTest) -> None:
    with Client(pair):
        time.sleep(STEADY_SECONDS)
    end = time.monotonic() + SECONDS
    while time.monotonic() < end:
        assert told(pair, pair.holder) == []
        time.sleep(5)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that every health report detects clients blocked by an external change while the cluster appears healthy."""

from __future__ import annotations

import json
import socket
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import Any

import pytest

from lab import netns
from lab.account import PRIVATE_CIDR, VPC_CIDR
from lab.cluster import wait_for
from lab.topologies import ENI
from lab.vpc.fabric import SERVER_ADDRESSES
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.problems import INSTALL, failures, on_holder
from tests.support.e2e.topologies import BOTH

KIND = "not-forwarding"
SECONDS = 60.0  # within which it is to be named
SILENT_SECONDS, INTERVAL = 10.0, 5.0  # of the watcher: clients without an answer, and between two looks
CLOSED_PORT = 81


def table(hook: str, priority: int, policy: str, rule: str = "") -> Callable[..., AbstractContextManager[None]]:
    """A table as a hardened image, firewalld or an agent has it."""
    chain = f"{{ type filter hook {hook} priority {priority}; policy {policy}; }}"
    added = f"add table inet other; add chain inet other {hook} {chain}"
    rules = f"{added}; add rule inet other {hook} {rule}" if rule else added
    return on_holder(f"{INSTALL}; nft '{rules}'", "nft delete table inet other")


@contextmanager
def network_acl(pair: PairUnderTest) -> Iterator[None]:
    """It lets everything out of the hosts' subnet, and forgets that answers come in."""
    ec2, subnet = pair.lab.ec2, pair.lab.account.public_subnet_id
    (old,) = ec2.describe_network_acls(Filters=[{"Name": "association.subnet-id", "Values": [subnet]}])["NetworkAcls"]
    acl = ec2.create_network_acl(VpcId=old["VpcId"])["NetworkAcl"]["NetworkAclId"]

    def allow(number: int, cidr: str, **which: Any) -> None:
        rule = {"Protocol": "-1", "Egress": False, **which}
        ec2.create_network_acl_entry(NetworkAclId=acl, RuleNumber=number, RuleAction="allow", CidrBlock=cidr, **rule)

    allow(100, "0.0.0.0/0", Egress=True)
    allow(100, VPC_CIDR)
    allow(110, "0.0.0.0/0", Protocol="6", PortRange={"From": 22, "To": 443})
    (association,) = [each for each in old["Associations"] if each["SubnetId"] == subnet]
    new = ec2.replace_network_acl_association(AssociationId=association["NetworkAclAssociationId"], NetworkAclId=acl)
    try:
        yield
    finally:
        ec2.replace_network_acl_association(AssociationId=new["NewAssociationId"], NetworkAclId=old["NetworkAclId"])
        ec2.delete_network_acl(NetworkAclId=acl)


# How the clients are cut off, and what must be named.
WAYS: dict[str, tuple[Callable[[PairUnderTest], AbstractContextManager[None]], str]] = {
    "a table that forwards nothing": (table("forward", 0, "drop"), "'inet other forward'"),
    "a rule that drops what leaves": (
        table("postrouting", 300, "accept", f"ct original ip saddr {PRIVATE_CIDR} drop"), "'inet other postrouting'",
    ),
    "a routing rule": (
        on_holder(
            f"ip route add blackhole default table 77; ip rule add priority 7 from {PRIVATE_CIDR} lookup 77",
            "ip rule delete priority 7; ip route flush table 77",
        ),
        f"'7: from {PRIVATE_CIDR} lookup 77'",
    ),
    "a network ACL": (network_acl, "but get no replies"),
}  # fmt: skip


@contextmanager
def opted_out(pair: PairUnderTest) -> Iterator[None]:
    """Set the parameter that `cluster_path_failover: false` sets, in the role's own set of attributes."""

    def change(*options: str) -> None:
        pair.run(
            pair.holder, "crm_resource", f"--resource={pair.watcher}", f"--set-name={pair.watcher}-params", *options
        )
        pair.run(pair.holder, "crm_resource", "--wait")

    change("--set-parameter=path_failover", "--parameter-value=false")
    try:
        yield
    finally:
        change("--delete-parameter=path_failover")


def named(pair: PairUnderTest, host: str, kind: str = KIND) -> list[dict[str, Any]]:
    told = json.loads(pair.run(host, "evernat", "status", "--json", check=False))
    return [each for each in told["troubles"] if each["kind"] == kind]


@pytest.mark.parametrize("way", WAYS)
def test_clients_that_are_cut_off_are_noticed(pair: PairUnderTest, way: str) -> None:
    cut, words = WAYS[way]
    holder = pair.holder
    with nullcontext() if cut is network_acl else opted_out(pair), pair.traffic(), pair.moves() as moves:
        with cut(pair):
            began = time.monotonic()
            wait_for("it is named", lambda: bool(named(pair, holder)), SECONDS, lambda: "nothing is")
            print(f"{way}: named after {time.monotonic() - began:.0f} s")
            (trouble,) = named(pair, holder)
            assert words in trouble["text"] + trouble["remedy"], trouble
            assert trouble["level"] == "critical"
            metrics = pair.run(holder, "evernat", "metrics")
            assert f'evernat_trouble{{{pair.labels},kind="{KIND}",level="critical"}} 1\n' in metrics
            wait_for("the standby says it", lambda: bool(named(pair, pair.standby)), SECONDS, lambda: "it does not")
            run = pair.playbook("verify", check=False)
            assert run.rc != 0
            # What AWS shows ends `verify` before it asks the hosts.
            seen = "blocks TCP and UDP replies" if cut is network_acl else words
            assert any(seen in line for line in failures(run.output)), run.tail(60)
        wait_for("it is over", lambda: not named(pair, holder), SECONDS, lambda: str(named(pair, holder)))
    assert moves == [], "the fault is shared, or the failover is turned off"

    def links() -> str:
        return pair.run(holder, "ip", "-brief", "link")

    # The watcher runs another trace now, before it clears the record of the failure.
    wait_for("no probe has left its device behind", lambda: "nat-try" not in links(), SECONDS, links)


@BOTH
def test_a_fault_of_the_active_node_causes_a_failover(pair: PairUnderTest) -> None:
    old, new = pair.holder, pair.standby
    with pair.traffic() as traffic, WAYS["a table that forwards nothing"][0](pair):
        began = time.monotonic()
        traffic.wait_until_flowing(began + SECONDS, since=began + 1, probes=5)
        print(f"downtime: {time.monotonic() - began:.0f} s")
        assert pair.holder == new
        wait_for("it is reported", lambda: bool(named(pair, new, "path-failed")), SECONDS, lambda: "it is not")
    pair.run(old, "evernat", "move", timeout=2 * SECONDS)

    def attributes() -> str:
        return pair.run(old, "crm_mon", "-1A")

    wait_for("traffic clears the record", lambda: "path-failed" not in attributes(), SECONDS, attributes)
    assert pair.holder == old


@BOTH
def test_in_a_partial_outage_the_standbys_old_failure_is_logged_and_needs_a_switchover(pair: PairUnderTest) -> None:
    old, new = pair.holder, pair.standby
    partial = table("forward", 0, "accept", f"ct state new ip daddr != {SERVER_ADDRESSES[0]} drop")

    def warnings() -> int:
        return pair.lab.hosts[new].journal(f"--since=@{began:.0f}").count("the standby has an earlier path failure")

    def is_logged_while_most_connections_fail() -> bool:
        for _attempt in range(100):
            with netns.enter(pair.lab.fabric.namespace("client"), socket.socket) as client:
                client.settimeout(0.01)
                client.connect_ex((SERVER_ADDRESSES[1], CLOSED_PORT))
        return warnings() > 0

    def attributes() -> str:
        return pair.run(old, "crm_mon", "-1A")

    with pair.traffic() as traffic:
        with WAYS["a table that forwards nothing"][0](pair):
            wait_for("it has failed over", lambda: bool(named(pair, new, "path-failed")), 2 * SECONDS, attributes)
        began = time.time()
        traffic.wait_until_flowing(time.monotonic() + SECONDS, since=time.monotonic(), probes=5)
        time.sleep(8 * INTERVAL)  # for the watcher's baseline of replies
        with partial(pair):
            wait_for("the reason is logged", is_logged_while_most_connections_fail, 4 * SECONDS, attributes)
            refusal = pair.playbook("switchover", "-e", f"switchover_from={pair.name(new)}", check=False)
            assert any("'inet other forward'" in line for line in failures(refusal.output)), refusal.tail(60)
            assert pair.holder == new
            pair.run(new, "evernat", "move", "--from", pair.name(new), timeout=2 * SECONDS)  # as the manual advises
            assert (pair.holder, warnings()) == (old, 1)
            assert "reaches the internet" in pair.run(old, "evernat", "trace")
    pair.run(new, "evernat", "move", "--from", pair.name(old), timeout=2 * SECONDS)
    wait_for("traffic clears the records", lambda: "path-failed" not in attributes(), SECONDS, attributes)


@BOTH
def test_without_any_client_verify_and_site_find_it(pair: PairUnderTest) -> None:
    """Before the clients' routes lead to the pair, nobody asks."""
    client = "A client" if pair.topology == ENI else "A client of nat-a"
    assert pair.run(pair.holder, "evernat", "trace") == f"{client} reaches the internet.\n"
    table_id = pair.lab.account.private_route_table_id
    route = {"RouteTableId": table_id, "DestinationCidrBlock": "0.0.0.0/0"}
    pair.lab.ec2.delete_route(**route)
    with WAYS["a table that forwards nothing"][0](pair):
        run = pair.playbook("site", check=False)
        assert run.rc != 0
        told = [line for line in failures(run.output) if "'inet other forward'" in line]
        assert told, run.tail(60)
        assert all("routes were not changed" in line for line in told), told
        (found,) = pair.lab.ec2.describe_route_tables(RouteTableIds=[table_id])["RouteTables"]
        assert [each for each in found["Routes"] if each["DestinationCidrBlock"] == "0.0.0.0/0"] == []
    pair.playbook("site")


def test_clients_that_ask_dead_servers_alone_raise_nothing(pair: PairUnderTest) -> None:
    """Counters can't tell that from a way that is cut. So the host asks a server that is known to answer."""
    end = time.monotonic() + SILENT_SECONDS + 10 * INTERVAL
    while time.monotonic() < end:
        with netns.enter(pair.lab.fabric.namespace("client"), socket.socket) as client:
            client.settimeout(1.0)
            assert client.connect_ex((SERVER_ADDRESSES[1], CLOSED_PORT)) != 0
        assert named(pair, pair.holder) == []
        time.sleep(1.0)

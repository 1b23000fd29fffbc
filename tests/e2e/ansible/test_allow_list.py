# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the allow list of docs/configuration.md while the client networks change. The tests run in order."""

from __future__ import annotations

import re
from collections.abc import Iterator

import pytest

from lab import ROOT
from lab.lab import QUICK_DELAYS, Lab, LabSettings
from tests.support.e2e.names import lab_name
from tests.support.e2e.pair_under_test import PairUnderTest

pytestmark = pytest.mark.slow

LOWER = "10.0.0.128/25"
DEFAULT_CLIENTS = {"provision_client_cidrs": [], "provision_replace_hosts": False}
FORGET = "rm /etc/evernat/test-networks.json /usr/local/sbin/evernat-router"


def allow_list() -> str:
    """Return the manual's rules, without the one that admits a destination."""
    [rules] = re.findall(
        r"```text\n(iptables -A FORWARD -m conntrack.*?)```", (ROOT / "docs/configuration.md").read_text(), re.S
    )
    return "\n".join(rule for rule in rules.splitlines() if " -d " not in rule)


@pytest.fixture(scope="module")
def pair() -> Iterator[PairUnderTest]:
    with Lab(LabSettings(name=lab_name("allowlist"), delays=QUICK_DELAYS)) as lab:
        built = PairUnderTest(lab)
        built.install()
        built.set_variables(DEFAULT_CLIENTS)
        built.playbook("site")
        for host in lab.pair():
            built.run(host, "sh", "-ec", f"{allow_list()}\nevernat-router apply")
        yield built


def first_networks(pair: PairUnderTest) -> list[str]:
    return [pair.run(host, "evernat-router", "clients").split()[0] for host in pair.lab.pair()]


def test_a_lower_subnet_leaves_the_cluster_healthy(pair: PairUnderTest) -> None:
    account = pair.lab.account
    zone = account.zones[0]
    subnet = pair.lab.ec2.create_subnet(VpcId=account.vpc_id, CidrBlock=LOWER, AvailabilityZone=zone.name)["Subnet"]
    pair.lab.ec2.associate_route_table(SubnetId=subnet["SubnetId"], RouteTableId=zone.private_route_table_id)
    with pair.moves() as moves:
        pair.playbook("site")
    assert (moves, first_networks(pair)) == ([], ["10.0.2.0/24"] * 2)
    assert pair.playbook("site").changed == 0


def test_a_node_without_a_record_takes_its_peers(pair: PairUnderTest) -> None:
    pair.run(pair.standby, "sh", "-ec", FORGET)
    pair.playbook("site")
    assert first_networks(pair) == ["10.0.2.0/24"] * 2


def test_after_its_network_is_removed_the_message_names_the_new_test_client(pair: PairUnderTest) -> None:
    pair.set_variables({**DEFAULT_CLIENTS, "provision_client_cidrs": [LOWER]})
    refused = pair.playbook("site", check=False)
    [address] = {*re.findall(r"admit the test client ([0-9.]+) instead", " ".join(refused.output.split()))}
    assert (refused.rc != 0, address) == (True, "10.0.0.129")
    for host in pair.lab.pair():
        pair.run(host, "sh", "-ec", f"iptables -I FORWARD -s {address} -j ACCEPT; evernat-router apply")
    assert "reaches the internet" in pair.run(pair.holder, "evernat", "trace")


def test_a_rule_that_blocks_all_clients_is_found(pair: PairUnderTest) -> None:
    holder = pair.holder
    pair.run(holder, "sh", "-ec", "iptables -I FORWARD -j REJECT; evernat-router apply")
    assert "the chain 'ip filter FORWARD' drops them" in pair.run(holder, "evernat", "trace", check=False)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test an upgrade from a release whose clients skipped the user's rules in FORWARD."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from lab.account import CLIENT_ADDRESS
from lab.lab import QUICK_DELAYS, Lab, LabSettings
from lab.released import also_typed
from tests.support.e2e.names import lab_name
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.released_cluster import build
from tests.support.terraform.cluster import Clients, cluster_on_lab
from tests.support.terraform.tofu import Failed

ALLOW_LIST = """
iptables -P FORWARD DROP
iptables -A FORWARD -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
iptables -A FORWARD -s {client} -j ACCEPT
iptables -A FORWARD -j REJECT
"""
STATE = "iptables -S; cat /etc/evernat/iptables.chains /usr/local/sbin/evernat-router; find /run/evernat-deployment"


def test_site_refuses_an_allow_list_until_it_admits_the_test_client(tmp_path: Path) -> None:
    with Lab(LabSettings(name=lab_name("releaseforward"), delays=QUICK_DELAYS)) as lab:
        pair = PairUnderTest(lab)
        pair.set_variables(also_typed(lab.account))
        build("04dfcc98", pair, tmp_path)
        for host in lab.pair():
            pair.run(host, "sh", "-ec", ALLOW_LIST.format(client=CLIENT_ADDRESS))

        def states() -> list[str]:
            return [pair.run(host, "sh", "-c", STATE, check=False) for host in lab.pair()]

        before = states()
        with pair.moves() as moves, pair.traffic() as traffic:
            refused = pair.playbook("site", check=False)
            assert "The upgrade is refused" in refused.output
            assert states() == before
            command = re.findall(r"`(iptables -I [^`]*)`", refused.output)[0]
            for host in lab.pair():
                pair.run(host, *command.split())
            pair.playbook("site")
            record = traffic.stop()
        assert (moves, record.lost, record.connects_failed) == ([], 0, 0)
        for host in lab.pair():
            rules = pair.run(host, "iptables", "-S", "FORWARD").splitlines()
            assert [rule.split(" -j ")[1].split()[0] for rule in rules[1:]] == [
                "evernat-forward", "ACCEPT", "ACCEPT", "ACCEPT", "REJECT", "evernat-accept",
            ]  # fmt: skip


@pytest.mark.usefixtures("installed")
def test_terraform_refuses_a_catch_all_until_it_is_removed(tmp_path: Path) -> None:
    with cluster_on_lab(lab_name("tfforward"), tmp_path) as cluster:

        def on_nodes(script: str) -> list[str]:
            return [cluster.run(host, "sh", "-c", script, check=False) for host in cluster.lab.pair()]

        cluster.use_module("04dfcc98")
        cluster.apply(zones={"a": cluster.zone(0)}, failover="floating_eni")
        on_nodes("iptables -P FORWARD DROP; iptables -A FORWARD -j REJECT")
        written = f"{STATE}; stat --format=%Y /usr/local/sbin/evernat-router"
        identity, before = cluster.identity(), on_nodes(written)
        with Clients(cluster.lab) as clients:
            clients.add("client")
            cluster.use_module()
            with pytest.raises(Failed, match=r"upgrade\W+is\W+refused"):
                cluster.apply()
            assert on_nodes(written) == before

            on_nodes("iptables -D FORWARD -j REJECT")
            cluster.apply()
            assert all(rules.endswith("-j evernat-accept\n") for rules in on_nodes("iptables -S FORWARD"))

            cluster.use_module("04dfcc98")
            cluster.apply()
            [record] = clients.stop().values()
        assert (record.died(), record.outages) == ([], ())
        assert cluster.identity() == identity

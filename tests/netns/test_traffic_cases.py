# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the table of traffic_cases.py on every data path."""

from __future__ import annotations

import copy
import functools
import os
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from evernat.kernel import netconfig
from tests.support.debian_files import unpacked
from tests.support.netns.small_clusters import CLUSTERS, render
from tests.support.netns.small_vpc import PUBLIC_IPS, SPOKE_CIDR, Vpc, small_vpc
from tests.support.netns.traffic_cases import CASES, TCP, UDP, Flow, exchange

LIBRARIES = ("libnetfilter-cthelper0", "libnetfilter-queue1")  # of conntrackd
# Multi-AZ clusters have the data path of `elastic_ip`, so they run only the cases that involve a second egress IP.
IN_MULTI_AZ = ("a_spoke_network_in_every_az", "clients_that_are_routed_to_another_node")
SELECTED = {"two_azs": (*IN_MULTI_AZ, "hairpinning", "a_new_egress_ip"), "three_azs": IN_MULTI_AZ}
RUNS = [(cluster, case) for cluster in CLUSTERS for case in SELECTED.get(cluster, CASES)]


@pytest.fixture(scope="module")
def folder_of(tmp_path_factory: pytest.TempPathFactory) -> Callable[[str], Path]:
    return functools.cache(lambda cluster: render(CLUSTERS[cluster], tmp_path_factory.mktemp("files")))


@pytest.fixture
def vpc(folder_of: Callable[[str], Path], cluster: str, monkeypatch: pytest.MonkeyPatch) -> Iterator[Vpc]:
    """conntrackd is only unpacked, because installing it would start a daemon on this machine."""
    monkeypatch.setenv("PATH", str(unpacked("conntrackd") / "usr/sbin"), prepend=":")
    for package in LIBRARIES:
        monkeypatch.setenv("LD_LIBRARY_PATH", str(next(unpacked(package).glob("usr/lib/*-linux-*"))), prepend=":")
    with small_vpc(f"traffic-{os.getpid()}", folder_of(cluster)) as built:
        yield built


@pytest.mark.parametrize(("cluster", "case"), RUNS)
def test_traffic(vpc: Vpc, case: str) -> None:
    CASES[case](vpc)


def test_a_network_has_nat_while_the_nodes_disagree_about_its_zone(tmp_path: Path) -> None:
    """A network that moves from zone a to b is listed in both meanwhile. Node b has yet to get that change."""
    earlier = copy.deepcopy(CLUSTERS["two_azs"])
    earlier["nodes"][1]["client_cidrs"].remove(SPOKE_CIDR)
    with small_vpc(f"traffic-{os.getpid()}", render(CLUSTERS["two_azs"], tmp_path, b=earlier)) as vpc:
        flows = exchange(Flow(vpc, protocol, zone=zone, is_spoke=True) for zone in "ab" for protocol in (TCP, UDP))
        assert {flow.source[0] for flow in flows} == {PUBLIC_IPS["a"]}


def faults(vpc: Vpc) -> str:
    config = vpc.config("a", "a")
    return "; ".join(netconfig.faults(vpc.on("a", netconfig.read_view, config), config))


@pytest.mark.parametrize("cluster", ["elastic_ip"])
def test_the_monitor_reports_only_rules_that_divert_all_clients(vpc: Vpc) -> None:
    diverting = {
        "lookup 101": "routed to evernat",
        **dict.fromkeys(("blackhole", "prohibit", "unreachable"), "dropped"),
    }
    for rule, result in diverting.items():
        vpc.ip("a", f"rule add priority 7 {rule}")
        assert f"client packets (fwmark 0x46) are {result} instead" in faults(vpc)
        vpc.ip("a", "rule delete priority 7")
    for rule in ("to 11.0.0.0/8", "from 198.18.0.0/15", "iif lo", "fwmark 0x100/0x100"):
        vpc.ip("a", f"rule add priority 7 {rule} blackhole")
        assert faults(vpc) == "", rule
        vpc.ip("a", "rule delete priority 7")


@pytest.mark.parametrize("cluster", ["elastic_ip"])
def test_a_repair_restores_nat_after_the_tunnels_rule_has_moved_up(vpc: Vpc) -> None:
    """A deployment changes router_rule_priority before cluster_rule_priority."""
    config = vpc.config("a", "a")
    vpc.ip("a", "rule add priority 52 fwmark 0x46/0xff lookup 101")
    assert "routed to evernat" in faults(vpc)
    vpc.on("a", netconfig.configure, config)
    assert faults(vpc) == ""
    assert Flow(vpc, UDP).exchange().source[0] == PUBLIC_IPS["a"]
    vpc.on("a", netconfig.tear_down, config)
    assert "0x46/0xff lookup 100" not in vpc.shell("a", "ip rule").stdout

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test two instances in one subnet that move an Elastic IP and a route, and the trial's fault `hang`."""

from __future__ import annotations

import os
import socket
import time
from collections.abc import Iterator
from dataclasses import replace

import pytest

from lab import netns
from lab.aws import IMDS, Fault
from lab.cluster import wait_for
from lab.lab import Delays, Lab, LabSettings
from lab.pair import Pair
from lab.services import SETTLED_LIMIT, Services, harmed
from lab.vpc.fabric import SERVER_ADDRESSES
from tests.support.e2e.dead_addresses import add_dead_addresses, assert_dead_address_is_first
from tests.support.e2e.names import lab_name
from tests.support.e2e.trials import Killed, beyond_the_policy, left_of_trial, tried

HANG = ("-e", "trial_faults=hang", "-e", "trial_hang_seconds=30")


def udp() -> socket.socket:
    made = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    made.settimeout(10.0)
    return made


@pytest.fixture(scope="module")
def built() -> Iterator[Services]:
    with Lab(LabSettings(name=lab_name("eip"), delays=Delays(api=0.05, reassign=1.0), ipv6=True)) as lab:
        add_dead_addresses(lab)
        # Without NAT64, the IPv6-only client sends no traffic.
        lab.account = replace(lab.account, zones=(replace(lab.account.zones[0], ipv6=None),))
        pair = Pair(lab)
        pair.install()
        pair.set_variables({"provision_failover": "elastic_ip"})
        pair.playbook("site")
        yield Services(pair)


@pytest.fixture
def services(built: Services) -> Services:
    built.bring_home()
    return built


def test_a_switchover_loses_no_packet(services: Services) -> None:
    assert harmed(services.play(lambda: services.move("nat-a", "nat-b"))) == {}
    assert services.holders() == {"nat-a": "nat-b"}


def test_connections_survive_a_power_cut_despite_dead_addresses(services: Services) -> None:
    lab = services.lab
    assert_dead_address_is_first(lab)
    seen = services.play(lambda: lab.power_cut(lab.pair()[0]))["client"]
    print(seen)
    assert seen.outage_ms > 0
    assert seen.has_all_connections()


def test_a_standby_without_imds_reports_that_and_takes_over(services: Services) -> None:
    lab = services.lab
    active, standby = lab.pair()

    def kinds() -> set[str]:
        return {trouble["kind"] for trouble in services.said(standby).get("troubles", [])}

    lab.aws.faults.add(Fault("hang", IMDS, standby))
    wait_for("the standby reports IMDS", lambda: "metadata" in kinds(), SETTLED_LIMIT, services.told)
    assert "ec2" not in kinds()
    seen = services.play(lambda: lab.power_cut(active))["client"]
    print(seen)
    assert seen.outage_ms > 0
    assert seen.has_all_connections()
    lab.aws.faults.clear()
    wait_for("the warning has cleared", lambda: "metadata" not in kinds(), SETTLED_LIMIT, services.told)


def test_a_single_udp_exchange_survives_a_power_cut(services: Services) -> None:
    lab = services.lab
    with (
        netns.enter(lab.fabric.internet_netns, udp) as server,
        netns.enter(lab.fabric.namespace("client"), udp) as client,
    ):
        server.bind((SERVER_ADDRESSES[0], 5060))
        client.sendto(b"register", server.getsockname())
        _, mapping = server.recvfrom(16)
        server.sendto(b"ok", mapping)
        assert client.recv(16) == b"ok"
        services.play(lambda: lab.power_cut(lab.pair()[0]))
        server.sendto(b"call", mapping)
        assert client.recv(16) == b"call"


def test_a_hung_node_recovers_although_the_trial_is_killed(services: Services) -> None:
    def kill(line: str) -> None:
        if "Fetch the client measurements" in line:
            raise Killed

    pair, active = services.pair, services.lab.pair()[0]
    boot = pair.boot_id(active)
    with pytest.raises(Killed):
        pair.playbook("trial", "-e", "trial_confirm=false", *HANG, on_line=kill)
    wait_for("the hung node has rejoined", services.is_settled, SETTLED_LIMIT, services.told)
    assert pair.boot_id(active) != boot


def test_connections_survive_a_hang(services: Services) -> None:
    lab = services.lab
    instances, mark = lab.pair(), lab.aws.calls.mark()
    run, record = tried(services.pair, *HANG)
    (hang,) = record["runs"]
    assert (hang["fault"], hang["from"], hang["to"]) == ("hang", "nat-a", "nat-b")
    assert hang["traffic"]["outage_ms"] > 0
    assert record["harm"] == [], run.output[-3000:]
    assert lab.pair() == instances
    assert beyond_the_policy(lab, mark) == set()
    assert left_of_trial(lab) == []


def test_a_change_after_a_refresh_does_not_restart_nat(services: Services) -> None:
    """A refused switchover also refreshes the active resource."""
    pair, active = services.pair, services.lab.pair()[0]
    pair.run(active, "crm_resource", "--refresh", "--resource", "eip-nat-a")
    services.wait_settled()
    pair.set_variables({"cluster_repair": False})
    began = time.monotonic()
    assert harmed(services.play(lambda: pair.playbook("site"))) == {}
    assert [line for line in pair.journal(active, began) if "action=stop" in line and "eipalloc-" in line] == []
    resource = pair.run(active, "cibadmin", "--query", "--xpath", "//primitive[@id='eip-nat-a']")
    assert 'name="repair" value="false"' in resource
    assert "is-managed" not in resource
    services.wait_settled()


def test_conntrackd_has_real_time_priority_only_with_a_spare_vcpu(services: Services) -> None:
    standby = services.lab.pair()[1]
    host, cores = services.lab.hosts[standby], os.sched_getaffinity(0)
    for allowed in ({min(cores)}, cores):
        os.sched_setaffinity(host.init_pid(), allowed)
        services.pair.run(standby, "systemctl", "restart", "conntrackd")
        expected = os.SCHED_RR if len(allowed) > 1 else os.SCHED_OTHER
        assert os.sched_getscheduler(host.daemon_pid("conntrackd")) == expected

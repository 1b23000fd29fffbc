# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test what both nodes report about an unfit standby, a failed stop and a partition, and that Corosync recovers."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator

import pytest

from lab.cluster import wait_for
from lab.hosts.errors import HostError
from lab.lab import Delays, Lab, LabSettings
from lab.pair import Pair
from lab.services import Services, harmed
from tests.support.e2e.names import lab_name

LIMIT = 60.0  # seconds


@pytest.fixture(scope="module", params=[1, 2], ids=["single_az", "multi_az"])
def built(request: pytest.FixtureRequest) -> Iterator[Services]:
    with Lab(LabSettings(name=lab_name("standby"), zones=request.param, delays=Delays(api=0.05))) as lab:
        pair = Pair(lab)
        pair.install()
        pair.set_variables({"provision_failover": "elastic_ip", "cluster_check_interval": 20})
        pair.playbook("site")
        yield Services(pair)


@pytest.fixture
def services(built: Services) -> Services:
    built.bring_home()
    return built


def status(services: Services, host: str) -> str:
    return "; ".join(f"{each['level']} {each['kind']}: {each['text']}" for each in services.said(host)["troubles"])


def wait_reported(services: Services, host: str, text: str) -> None:
    wait_for(f"{host} reports '{text}'", lambda: text in status(services, host), LIMIT, services.told)


@contextlib.contextmanager
def dropped(services: Services, longer_than: int) -> Iterator[None]:
    """Drop Corosync's packets above a size on both nodes."""
    table = f"longer{longer_than}"
    chain = f"type filter hook input priority -10; udp dport 5405 udp length > {longer_than} drop;"
    for host in services.lab.pair():
        services.pair.run(host, "nft", f"table ip {table} {{ chain input {{ {chain} }}; }}")
    try:
        yield
    finally:
        for host in services.lab.pair():
            services.pair.run(host, "nft", f"delete table ip {table}")


@contextlib.contextmanager
def source_dest_check(lab: Lab, host: str) -> Iterator[None]:
    attached = lab.ec2.describe_network_interfaces(Filters=[{"Name": "vpc-id", "Values": [lab.account.vpc_id]}])
    (interface,) = [
        each["NetworkInterfaceId"]
        for each in attached["NetworkInterfaces"]
        if each.get("Attachment", {}).get("InstanceId") == host and each["Attachment"]["DeviceIndex"]
    ]
    lab.ec2.modify_network_interface_attribute(NetworkInterfaceId=interface, SourceDestCheck={"Value": True})
    try:
        yield
    finally:
        lab.ec2.modify_network_interface_attribute(NetworkInterfaceId=interface, SourceDestCheck={"Value": False})


def refusal(services: Services, host: str) -> str:
    with pytest.raises(HostError) as error:
        services.pair.run(host, "evernat", "move", "--from=nat-a", timeout=2 * LIMIT)
    return str(error.value)


def test_both_nodes_report_an_unfit_standby_and_refuse_a_switchover(services: Services) -> None:
    with source_dest_check(services.lab, services.lab.pair()[1]):
        for host in services.lab.pair():
            wait_reported(services, host, "warning unready: nat-b could not carry client traffic")
            assert "Nothing was changed" in refusal(services, host)


def test_a_switchover_right_after_the_change_harms_no_client(services: Services) -> None:
    lab = services.lab

    def change_and_move() -> None:
        with source_dest_check(lab, lab.pair()[1]):
            assert "source/destination check" in refusal(services, lab.pair()[0])

    assert harmed(services.play(change_and_move, lab.account.zones[:1])) == {}
    assert services.holders()["nat-a"] == "nat-a"


def test_a_gray_failure_moves_the_traffic_and_suspends_failback(services: Services) -> None:
    lab = services.lab

    def lose_internet() -> None:
        lab.fabric.isolate(lab.pair()[0], ["internet", "api"], 100.0, "secondary")
        wait_reported(services, lab.pair()[1], "failback is suspended")

    seen = services.play(lose_internet, lab.account.zones[:1])
    print(seen)
    assert harmed(seen, 60_000) == {}
    assert services.holders()["nat-a"] == "nat-b"
    services.bring_home()

    def attributes() -> str:
        return services.pair.run(lab.pair()[0], "crm_mon", "-1A")

    wait_for("traffic clears the record", lambda: "path-failed" not in attributes(), LIMIT, attributes)


def test_both_nodes_report_a_partition(services: Services) -> None:
    first, second = services.lab.pair()
    with dropped(services, 0):
        wait_reported(services, first, "warning host-lost: nat-b is running, but Corosync cannot reach it")
        wait_reported(services, second, "the nodes cannot reach each other")
        assert "AWS is replacing" not in services.told()


def test_corosync_gives_up_a_message_that_never_arrives(services: Services) -> None:
    """The token still passes, so both nodes keep their membership while nothing is delivered."""
    pair, (first, second) = services.pair, services.lab.pair()

    def has_given_up() -> bool:
        return "FAILED TO RECEIVE" in pair.run(second, "journalctl", "--unit=corosync")

    with dropped(services, 1000):
        pair.run(first, "attrd_updater", "--private", "--name=filler", f"--update={'x' * 2000}")
        wait_for("Corosync gives up", has_given_up, LIMIT, services.told)
    services.wait_settled()


def test_corosync_sends_no_mtu_probes(services: Services) -> None:
    """While knet waits for a lost probe, it can leave a restored link unused. That race cannot be forced."""
    for host in services.lab.pair():
        statistics = services.pair.run(host, "corosync-cmapctl", "-m", "stats")
        assert set(re.findall(r"\.tx_pmtu_packets \(u\d+\) = (\d+)", statistics)) == {"0"}


def test_a_failed_stop_is_not_reported_as_maintenance_mode(services: Services) -> None:
    pair, (first, second) = services.pair, services.lab.pair()
    agent = "/usr/lib/ocf/resource.d/evernat/eip"
    broken = f"#!/bin/sh\ncase $1 in stop|migrate_from) exit 1;; esac\nexec {agent}.real $1"
    pair.run(second, "sh", "-ec", f"cp -p {agent} {agent}.real; echo '{broken}' >{agent}")
    request = ("attrd_updater", "--name=wanted-nat-a")
    try:
        pair.run(second, *request, "--update=1")
        for host in (first, second):
            wait_reported(services, host, "Pacemaker could not stop the Elastic IP of nat-a on nat-b")
            assert "maintenance" not in status(services, host)
    finally:
        pair.run(second, *request, "--delete")
        pair.run(second, "mv", f"{agent}.real", agent)
    services.wait_settled()

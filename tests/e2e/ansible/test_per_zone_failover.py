# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how faults affect the clients of both AZs in a two-node active-active cluster."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from typing import Any

import pytest

from lab.benchmark.replacements import terminate
from lab.cluster import wait_for
from lab.lab import Delays, Lab, LabSettings
from lab.pair import Pair
from lab.services import Services, harmed
from tests.support.e2e.names import lab_name
from tests.support.e2e.trials import left_of_trial, tried

DELAYS = Delays(api=0.05, association=1.0, route=1.0)
FORGOTTEN_LIMIT = 30.0  # seconds
BOOT_LIMIT = 120.0


@pytest.fixture(scope="module")
def built() -> Iterator[Services]:
    with Lab(LabSettings(name=lab_name("zones"), zones=2, delays=DELAYS)) as lab:
        pair = Pair(lab)
        pair.install()
        pair.playbook("site")
        yield Services(pair)


@pytest.fixture
def services(built: Services) -> Services:
    """Each at home, and both hosts well."""
    built.bring_home()
    return built


def test_a_second_run_changes_nothing(services: Services) -> None:
    assert services.pair.playbook("site").changed == 0


def test_both_hosts_serve_and_no_alert_fires(services: Services) -> None:
    """Each metric of a trouble is 0, and each service is at home."""
    for instance_id in services.lab.pair():
        told = services.pair.run(instance_id, "evernat", "metrics").splitlines()
        assert [line for line in told if line.startswith("evernat_trouble{") and not line.endswith(" 0")] == []
        assert sum(line.startswith("evernat_at_home{") and line.endswith(" 1") for line in told) == 2
        assert sum(line.startswith("evernat_holder{") and line.endswith(" 1") for line in told) == 1


@pytest.mark.parametrize("place", [0, 1])
def test_a_lost_hosts_clients_keep_address_and_connections(services: Services, place: int) -> None:
    lab = services.lab
    seen = services.play(lambda: lab.power_cut(lab.pair()[place]))
    own, others = (seen[lab.account.zones[each].client] for each in (place, 1 - place))
    assert 0 < own.outage_ms < 10_000
    assert own.is_unharmed(10_000)
    assert others.is_unharmed()


def test_all_hosts_are_terminated_and_each_service_comes_back_with_its_address(services: Services) -> None:
    def addresses() -> dict[str, str]:
        told = services.said(services.lab.pair()[0])["services"]
        return {each["name"]: each["elastic_ip"] for each in told}

    before = addresses()
    terminate(services, services.lab.pair())
    services.bring_home()
    assert addresses() == before
    seen = services.play(lambda: None)
    assert {each.addresses for each in seen.values()} == {(address,) for address in before.values()}


def test_zones_that_are_cut_from_each_other_move_nothing(services: Services) -> None:
    lab = services.lab

    def cut() -> None:
        fault = lab.fabric.cut_zones(*(zone.name for zone in lab.account.zones))
        time.sleep(20)
        lab.fabric.heal(fault)
        time.sleep(5)

    mark = lab.aws.calls.mark()
    assert harmed(services.play(cut)) == {}
    assert {call.action for call in lab.aws.calls.mutating(mark)} <= {"CreateTags"}


def test_a_host_whose_programs_stand_still_goes_on_serving(services: Services) -> None:
    lab = services.lab
    first = lab.pair()[0]

    def freeze() -> None:
        lab.freeze(first)
        time.sleep(8)
        lab.thaw(first)

    assert harmed(services.play(freeze)) == {}


def test_a_host_that_reboots_hands_over_first(services: Services) -> None:
    first = services.lab.pair()[0]
    boot_id = services.lab.hosts[first].state / "boot_id"

    def reboot() -> None:
        before = boot_id.read_text()
        services.lab.ec2.reboot_instances(InstanceIds=[first])
        wait_for("it boots", lambda: boot_id.read_text() != before, BOOT_LIMIT, services.told)
        services.wait_settled()

    assert harmed(services.play(reboot), 100) == {}


def remembers_a_move(services: Services) -> bool:
    return 'operation="migrate_to"' in services.pair.run(services.lab.pair()[0], "cibadmin", "--query")


def clean_up(services: Services, resource: str, host: str) -> None:
    """What somebody does who has mended a fault there. Pacemaker looks at the resource anew, and has it as it is."""
    for command in (("--refresh", "--resource", resource, "--node", host), ("--wait", "--timeout", "60")):
        services.pair.run(services.lab.pair()[0], "crm_resource", *command)


def test_the_playbook_frees_a_host_and_brings_its_service_home(services: Services) -> None:
    def switch_over() -> None:
        services.pair.playbook("switchover", "-e", "switchover_from=nat-a")

    assert harmed(services.play(switch_over), 100) == {}
    assert services.holders() == {"nat-a": "nat-b", "nat-b": "nat-b"}
    wait_for("Pacemaker has forgotten the move", lambda: not remembers_a_move(services), FORGOTTEN_LIMIT, services.told)
    assert harmed(services.play(lambda: clean_up(services, "eip-nat-a", "nat-b"))) == {}
    services.pair.playbook("switchover")
    assert services.holders() == {"nat-a": "nat-a", "nat-b": "nat-b"}


def test_a_route_to_the_peer_causes_no_downtime(services: Services) -> None:
    lab = services.lab
    table = lab.account.zones[0].private_route_table_id
    own, other = (
        lab.ec2.describe_network_interfaces(Filters=[{"Name": "tag:Name", "Values": [name]}])["NetworkInterfaces"][0]
        for name in ("nat-a", "nat-b")
    )

    def lead_to(interface: dict[str, Any]) -> None:
        lab.ec2.replace_route(
            RouteTableId=table,
            DestinationCidrBlock="0.0.0.0/0",
            NetworkInterfaceId=interface["NetworkInterfaceId"],
        )
        time.sleep(5)

    assert harmed(services.play(lambda: lead_to(other))) == {}
    lead_to(own)  # by default the hosts only tell it


def test_a_host_without_pacemaker_still_knows_its_services(services: Services) -> None:
    second = services.lab.pair()[1]
    known = [(each["name"], each["elastic_ip"]) for each in services.said(second)["services"]]
    services.pair.run(second, "systemctl", "stop", "pacemaker")
    try:
        said = services.said(second)
    finally:
        services.pair.run(second, "systemctl", "start", "pacemaker")
    assert [(each["name"], each["elastic_ip"]) for each in said["services"]] == known
    assert said["served"] is None
    assert "no-cluster" in [trouble["kind"] for trouble in said["troubles"]]


def test_ec2s_times_are_measured(services: Services) -> None:
    """The lab's packets follow an Elastic IP a second after EC2's answer."""
    first = services.lab.pair()[0]
    measure = ("evernat", "measure", "--interrupt", "--runs", "1", "--out", "/run/measured.json")
    services.pair.run(first, *measure, timeout=120)
    (run,) = json.loads(services.pair.run(first, "cat", "/run/measured.json"))["runs"]
    assert run["off"] == pytest.approx(DELAYS.association, abs=0.3)
    assert run["on"] == pytest.approx(DELAYS.association, abs=0.3)


def test_a_trial_shows_what_the_clients_of_both_zones_see(services: Services) -> None:
    run, record = tried(services.pair, "-e", "trial_faults=planned_move,stop")
    rows = record["faults"]
    assert list(rows) == ["planned move", "planned move, other zone", "stop", "stop, other zone"]
    assert record["harm"] == [], run.output[-3000:]
    assert rows["stop"]["worst_ms"] < 1_000  # the host hands over before it stops
    assert rows["stop, other zone"]["worst_ms"] == 0
    assert all(each["connections_alive"] == each["connections"] == 22 for each in rows.values())
    assert left_of_trial(services.lab) == []


def test_a_teardown_leaves_nothing(services: Services) -> None:
    services.pair.playbook("teardown", "-e", "teardown_wait=0")
    assert services.lab.pair() == []
    assert services.lab.ec2.describe_addresses()["Addresses"] == []

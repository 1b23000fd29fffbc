# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test client connectivity with three nodes in three AZs, where each node is the standby for another."""

from __future__ import annotations

import json
import time
from collections.abc import Iterator

import pytest

from lab.lab import Delays, Lab, LabSettings
from lab.pair import Pair
from lab.services import Services, harmed
from tests.support.e2e.names import lab_name

DELAYS = Delays(api=0.05, association=0.5, route=0.5)
HOSTS = ["nat-a", "nat-b", "nat-c"]


@pytest.fixture(scope="module")
def built() -> Iterator[Services]:
    """Two hosts at first."""
    with Lab(LabSettings(name=lab_name("ring"), zones=3, delays=DELAYS)) as lab:
        pair = Pair(lab)
        pair.install()
        hosts = json.loads(lab.pair_file.read_text())["provision_hosts"]
        pair.set_variables({"provision_hosts": hosts[:2]})
        pair.playbook("site")
        pair.set_variables({"provision_hosts": hosts})
        yield Services(pair)


@pytest.fixture
def services(built: Services) -> Services:
    """Each at home, and all hosts well."""
    built.bring_home()
    return built


def test_a_third_host_joins_and_no_packet_is_lost(built: Services) -> None:
    """Its own clients have no way yet, so those of the first two zones alone are heard."""
    lab = built.lab
    seen = built.play(lambda: built.pair.playbook("site"), lab.account.zones[:2])
    assert (len(seen), harmed(seen)) == (2, {})
    assert len(built.holders()) == 3


def test_a_second_run_changes_nothing(services: Services) -> None:
    assert services.pair.playbook("site").changed == 0


@pytest.mark.parametrize("place", [0, 1, 2])
def test_the_next_host_takes_over_from_a_lost_one(services: Services, place: int) -> None:
    lab = services.lab
    seen = services.play(lambda: lab.power_cut(lab.pair()[place]))
    clients = [seen[zone.client] for zone in lab.account.zones]
    assert clients[place].outage_ms > 0
    assert [each.is_unharmed(10_000 if each is clients[place] else 0) for each in clients] == [True] * 3
    said = services.said(lab.pair()[(place + 1) % 3])
    assert {each["name"]: each["holder"] for each in said["services"]}[HOSTS[place]] == HOSTS[(place + 1) % 3]


def test_a_cut_between_two_of_the_zones_moves_nothing_and_is_named(services: Services) -> None:
    lab = services.lab
    first, _second, third = lab.pair()
    told: list[list[str]] = []

    def cut() -> None:
        fault = lab.fabric.cut_zones(*(zone.name for zone in lab.account.zones[:2]))
        time.sleep(30)
        for instance_id in (first, third):
            told.append([trouble["kind"] for trouble in services.said(instance_id)["troubles"]])
        lab.fabric.heal(fault)
        time.sleep(5)

    mark = lab.aws.calls.mark()
    assert harmed(services.play(cut)) == {}
    assert services.node_writes_since(mark) <= {"CreateTags"}
    assert "cut" in told[0]
    assert "cut" not in told[1]


def test_the_last_node_serves_its_own_clients_and_those_it_is_the_standby_for(services: Services) -> None:
    lab = services.lab
    first, second, _third = lab.pair()

    def lose_two() -> None:
        lab.power_cut(first)
        lab.power_cut(second)
        time.sleep(15)
        lab.power_on(first)  # its clients have nobody meanwhile

    seen = services.play(lose_two)
    assert seen[lab.account.zones[2].client].is_unharmed()
    assert seen[lab.account.zones[1].client].is_unharmed(10_000)


@pytest.mark.parametrize("asked", [0, 2])
def test_a_planned_move_can_be_had_on_any_host(services: Services, asked: int) -> None:
    """Also on one that is neither the old nor the new one."""
    lab = services.lab

    def move() -> None:
        services.pair.run(lab.pair()[asked], "evernat", "move", "--from=nat-a")

    assert harmed(services.play(move), 100) == {}
    assert services.holders() == {"nat-a": "nat-b", "nat-b": "nat-b", "nat-c": "nat-c"}


def test_all_hosts_boot_in_turns_and_no_connection_dies(services: Services) -> None:
    """Of three hosts no two that are neighbours may boot at once, so there are three turns."""
    hosts = services.lab.pair()
    boots = {services.pair.boot_id(host) for host in hosts}
    seen = services.play(lambda: services.pair.playbook("upgrade", "-e", "cluster_boot=always"))
    assert (len(seen), harmed(seen, 100)) == (3, {})
    assert boots.isdisjoint(services.pair.boot_id(host) for host in hosts)
    assert services.holders() == dict(zip(HOSTS, HOSTS, strict=True))


def test_a_host_leaves_and_no_connection_dies(services: Services) -> None:
    """The next host serves its clients, with their address. Then it comes back."""
    lab, pair = services.lab, services.pair
    hosts = json.loads(lab.pair_file.read_text())["provision_hosts"]
    pair.set_variables({"provision_hosts": [*hosts[:2], {**hosts[2], "state": "absent"}]})
    seen = services.play(lambda: pair.playbook("site"))
    assert (len(seen), harmed(seen, 100)) == (3, {})
    assert services.holders() == {"nat-a": "nat-a", "nat-b": "nat-b", "nat-c": "nat-a"}
    assert pair.playbook("site").changed == 0
    pair.set_variables({"provision_hosts": hosts})
    seen = services.play(lambda: pair.playbook("site"))
    assert (len(seen), harmed(seen, 100)) == (3, {})
    services.bring_home()
    assert services.holders() == dict(zip(HOSTS, HOSTS, strict=True))

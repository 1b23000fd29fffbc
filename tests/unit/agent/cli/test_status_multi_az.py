# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat status` in two AZs, where each egress IP has a preferred node and both nodes are active."""

from __future__ import annotations

import json
import re

import pytest

from evernat.cli import status
from evernat.events import delivery
from evernat.health import metrics, saved_config, troubles
from evernat.health.saved_config import parse_saved_cib
from evernat.health.snapshot import Snapshot
from evernat.pacemaker import cluster, commands
from evernat.replication import conntrackd
from tests.support.node.recorded import CIB, ZONES_CIB, ZONES_MONITOR, seen, seen_in_zones

NOW = 1797720400.0
OF_NAT_B = "02:00:00:aa:f9:38"
STANDBY_ONLINE = 'name="nat-b" id="2" online="true"'


def samples(snapshots: list[Snapshot]) -> dict[str, float]:
    """Each sample without the pair's label, and its value."""
    lines = "".join(metrics.lines(snapshots)).splitlines()
    found = [line.rpartition(" ") for line in lines if not line.startswith("#")]
    assert len({name for name, _space, _value in found}) == len(found)
    return {name.replace('pair="nat"', "").replace("{,", "{"): float(value) for name, _space, value in found}


def kinds(snapshots: list[Snapshot]) -> list[tuple[str, str]]:
    return [(trouble.kind, trouble.service) for trouble in troubles.find_all(snapshots)]


def lost(text: str = ZONES_MONITOR) -> str:
    """nat-b is off, and nat-a serves its clients."""
    assert STANDBY_ONLINE in text
    text = text.replace(STANDBY_ONLINE, STANDBY_ONLINE.replace("true", "false"))
    taken = re.sub(r'(<resource id="eip-nat-b".*?<node name=")nat-b(" id=")2', r"\1nat-a\g<2>1", text, flags=re.S)
    assert taken != text
    return taken.replace('name="barred-nat-b" value="1"', 'name="barred-nat-b" value="0"')


@pytest.mark.parametrize("here", ["nat-a", "nat-b"])
def test_both_hosts_serve_and_that_is_no_trouble(here: str) -> None:
    snapshots = seen_in_zones(here)
    assert kinds(snapshots) == []
    told = samples(snapshots)
    assert [name for name, value in told.items() if name.startswith("evernat_trouble") and value] == []
    for home in ("nat-a", "nat-b"):
        assert told[f'evernat_served_since_timestamp_seconds{{home="{home}"}}'] > 0
        assert told[f'evernat_holder{{home="{home}"}}'] == (home == here)
        assert told[f'evernat_at_home{{home="{home}"}}'] == 1
        assert told[f'evernat_home_ready{{home="{home}"}}'] == 1
        assert told[f'evernat_clients_without_nat{{home="{home}"}}'] == 0
        assert told[f'evernat_host_ready{{home="{home}",name="nat-a"}}'] == 1
    assert told["evernat_connections{}"] == 120  # the host's, once


def test_a_lost_host_is_one_trouble_and_its_service_is_away_from_home() -> None:
    snapshots = seen_in_zones("nat-a", lost())
    snapshots[1].here = True
    assert kinds(snapshots) == [("host-lost", "")]
    told = samples(snapshots)
    assert told['evernat_trouble{kind="host-lost",level="warning"}'] == 1
    assert told['evernat_trouble{home="nat-b",kind="host-lost",level="warning"}'] == 0
    assert told['evernat_holder{home="nat-b"}'] == 1
    assert told['evernat_at_home{home="nat-a"}'] == 1
    assert told['evernat_at_home{home="nat-b"}'] == 0
    assert told['evernat_home_ready{home="nat-b"}'] == 0
    assert told['evernat_clients_without_nat{home="nat-b"}'] == 0


def by_plan(status: str) -> tuple[str, str]:
    """nat-a's service is on the way from nat-b to nat-a by a planned move, or has ended it."""
    started = re.search(r'<lrm_rsc_op id="eip-nat-a_last_0" operation_key="eip-nat-a_start_0"[^>]*>', ZONES_CIB)
    assert started
    moved = (
        f'<lrm_rsc_op id="eip-nat-a_migrate_from_0" operation="migrate_from" op-status="{status}"'
        f' last-rc-change="{NOW - 5:.0f}" exec-time="3820"/>'
    )
    role = "Migrating" if status == cluster.PENDING_STATUS else "Started"
    monitor = re.sub(r'(<resource id="eip-nat-a"[^>]*role=")Started', rf"\1{role}", ZONES_MONITOR)
    return monitor, ZONES_CIB.replace(started[0], moved)


def test_a_service_is_served_while_it_moves_by_plan() -> None:
    """By both hosts. The watchers may differ from Pacemaker in these seconds, and that is no trouble."""
    snapshots = seen_in_zones("nat-b", *by_plan(cluster.PENDING_STATUS))
    pair = snapshots[0].cluster
    assert pair
    assert pair.step
    assert (pair.holder, pair.step.task, pair.step.host) == ("nat-a", "start", "nat-a")
    pair.hosts["nat-a"].attributes["barred"] = "1"
    assert kinds(snapshots) == []


def test_a_service_is_served_while_the_old_host_stops_it() -> None:
    """The end of a planned move, as crm_mon has it: both hosts have the service, and its role is Stopping."""
    both = re.sub(
        r'(<resource id="eip-nat-a"[^>]*role=")Started("[^>]*>)', r'\1Stopping\2<node name="nat-b"/>', ZONES_MONITOR
    )
    history = '<resource_history id="eip-nat-a"><operation_history call="-1" task="stop" rc="193"/></resource_history>'
    old = re.sub(r'(<node_history>.*?<node name="nat-b">)', rf"\1{history}", both, flags=re.S)
    assert history in old
    pair = seen_in_zones("nat-b", old)[0].cluster
    assert pair
    assert pair.holder == "nat-a"
    assert kinds(seen_in_zones("nat-b", old)) == []


def test_after_a_planned_move_in_vain_the_old_host_serves() -> None:
    """Pacemaker says that the service failed there, until it is refreshed. `status` said that no node serves."""
    failed = re.sub(r'(<resource id="eip-nat-a"[^>]*) failed="false"', r'\1 failed="true"', ZONES_MONITOR)
    assert failed != ZONES_MONITOR
    assert kinds(seen_in_zones("nat-b", failed)) == []
    broken = re.sub(
        r'(<resource_history id="eip-nat-a".*? task="monitor" rc=")0', r"\g<1>1", failed, count=1, flags=re.S
    )
    pair = seen_in_zones("nat-b", broken)[0].cluster
    assert pair
    assert not pair.holder


def test_a_planned_move_is_when_a_host_began_to_serve() -> None:
    pair = seen_in_zones("nat-b", *by_plan("0"))[0].cluster
    assert pair
    assert pair.since == NOW - 5 + 3.82


def test_an_egress_ip_without_an_active_node_is_named() -> None:
    stopped = re.sub(r'(<resource id="eip-nat-b"[^>]*role=")Started', r"\1Stopped", ZONES_MONITOR)
    snapshots = seen_in_zones("nat-a", stopped)
    snapshots[1].barred_code = "released"
    assert kinds(snapshots) == [("unserved", "nat-b")]
    told = samples(snapshots)
    assert told['evernat_trouble{home="nat-b",kind="unserved",level="critical"}'] == 1
    assert told['evernat_clients_without_nat{home="nat-a"}'] == 0
    assert told['evernat_clients_without_nat{home="nat-b"}'] == 1
    assert told['evernat_home_ready{home="nat-b"}'] == 1  # it could
    data = status.as_data(snapshots, troubles.find_all(snapshots))
    assert data["served"] is False
    assert [trouble["service"] for trouble in data["troubles"]] == ["nat-b"]


def test_a_ban_is_from_a_services_elastic_ip() -> None:
    snapshots = seen_in_zones()
    snapshots[0].cluster.banned = {"nat-b": "cli-ban-eip-nat-a-on-nat-b"}
    assert troubles.find_all(snapshots)[0].message == "nat-b is banned from the Elastic IP of nat-a, by crm_resource"


def test_a_remedy_names_the_service_and_does_not_restart_it() -> None:
    """As Pacemaker does for a cleanup after a planned move."""
    stopped = re.sub(r'(<resource id="watch-nat-b"[^>]*role=")Started', r"\1Stopped", ZONES_MONITOR)
    (trouble, *_others) = troubles.find_all(seen_in_zones("nat-a", stopped))
    assert trouble.kind == "watcher"
    assert "crm_resource --resource watch-nat-b-clone --refresh" in trouble.remedy


def test_failovers_are_counted_by_node_and_listed_by_egress_ip() -> None:
    snapshots = seen_in_zones()
    snapshots[0].moves = [{"number": 3, "at": 50.0, "phases": {"routes": 0.5}}]
    snapshots[1].moves = [{"number": 4, "at": 60.0, "phases": {}, "seconds": 0.7, "why": "a planned move"}]
    told = samples(snapshots)
    assert told["evernat_moves_total{}"] == 4
    assert told['evernat_last_move_timestamp_seconds{home="nat-a"}'] == 50
    assert told['evernat_last_move_timestamp_seconds{home="nat-b"}'] == 60
    assert told['evernat_last_move_phase_seconds{home="nat-a",phase="routes"}'] == 0.5
    text = list(status.format_lines(snapshots, [], NOW))
    assert text[text.index("Recent failovers of the Elastic IP of nat-b to this node:") + 1].endswith(
        "  0.7 s: a planned move"
    )


def without_pacemaker(here: str) -> list[Snapshot]:
    snapshots = seen_in_zones(here)
    for found in snapshots:
        found.cluster, found.no_cluster = None, "Connection refused"
    return snapshots


def test_without_pacemaker_all_known_facts_are_reported() -> None:
    snapshots = without_pacemaker("nat-b")
    (trouble,) = troubles.find_all(snapshots)
    assert (trouble.kind, trouble.service) == ("no-cluster", "")
    assert (
        "It could not take over the Elastic IP of nat-a."
        " It is active for the Elastic IP of nat-b, but nothing monitors that." in trouble.text
    )
    data = json.loads(json.dumps(status.as_data(snapshots, [trouble])))
    assert data["served"] is None
    assert [(each["name"], each["elastic_ip"], each["holder"]) for each in data["services"]] == [
        ("nat-a", "198.51.100.1", None),
        ("nat-b", "198.51.100.2", None),
    ]
    text = "\n".join(status.format_lines(snapshots, [trouble], NOW))
    assert (
        "The active node for the clients of nat-a (Elastic IP 198.51.100.1) is unknown:"
        " Pacemaker does not respond here." in text
    )
    assert status.exit_code(snapshots[0], [trouble]) == 3
    told = samples(snapshots)
    assert told['evernat_trouble{kind="no-cluster",level="warning"}'] == 1
    assert 'evernat_at_home{home="nat-a"}' not in told


@pytest.mark.parametrize(
    ("snapshots", "lines"),
    [
        (
            seen_in_zones("nat-a"),
            [
                "nat: nat-a, this node, is active for the clients of nat-a (Elastic IP 198.51.100.1) since ",
                "nat: nat-b is active for the clients of nat-b (Elastic IP 198.51.100.2) since ",
                "  nat-a        active for its own clients, ready to take over the clients of nat-b",
            ],
        ),
        (
            seen_in_zones("nat-a", lost()),
            [
                "nat: nat-a, this node, is active for the clients of nat-b (Elastic IP 198.51.100.2)",
                "  nat-a        active for its own clients and the clients of nat-b",
                "  nat-b        could NOT take over the clients of nat-a and its own clients",
            ],
        ),
    ],
    ids=["sound", "lost"],
)
def test_each_node_is_listed_with_its_clients(snapshots: list[Snapshot], lines: list[str]) -> None:
    """`nat-a serves nat-a` was not understood."""
    text = list(status.format_lines(snapshots, [], NOW))
    assert [line for line in lines if not any(each.startswith(line) for each in text)] == [], text


def test_the_stored_cib_gives_a_node_its_own_parameters() -> None:
    """By its MAC: without Pacemaker it does not know its name."""
    stored = re.sub(r"<status>.*</status>", "", ZONES_CIB, flags=re.S)
    for service in cluster.services(stored):
        pair, name, parameters = parse_saved_cib(stored, service, ["02:00:00:00:00:01", OF_NAT_B])
        assert (pair, name) == ("nat", "nat-b")
        settings = saved_config.parse_settings(parameters, service)
        assert settings
        assert settings.mac_address == OF_NAT_B
    pair, name, parameters = parse_saved_cib(stored, service, [])
    assert (pair, name, parameters["public_ip"]) == ("nat", "", "198.51.100.2")


def test_the_stored_cib_of_a_floating_eni_cluster_has_no_egress_ip_name() -> None:
    found = seen()
    assert found.settings
    pair, name, parameters = parse_saved_cib(CIB, cluster.FLOATING_ENI, [str(found.settings.mac_address)])
    assert (pair, name) == ("nat", "")
    assert parameters["interface_id"] == found.settings.interface_id
    assert parse_saved_cib("", cluster.FLOATING_ENI, []) == ("", "", {})


def test_an_event_gets_the_reason_of_its_own_service(monkeypatch: pytest.MonkeyPatch) -> None:
    def complaining(cib: str, service: str) -> str:
        """Its monitor says on nat-a that something needs attention."""
        begin = cib.index('<node_state id="1"')
        begin = cib.index(f'<lrm_resource id="eip-{service}"', begin)
        said = f'<lrm_rsc_op id="m" operation="monitor" exit-reason="of {service}" rc-code="190" op-status="0"/>'
        end = cib.index(">", begin) + 1
        return cib[:end] + said + cib[end:]

    cib = complaining(complaining(ZONES_CIB, "nat-a"), "nat-b")
    told = {"crm_mon": ZONES_MONITOR, "cibadmin": cib}
    monkeypatch.setattr(commands, "begin", lambda argv: told[argv[0]])
    monkeypatch.setattr(commands, "end", lambda child, deadline: (0, child))
    assert delivery.query_failure_reason("degraded", "nat-a", "nat-b") == "of nat-b"
    assert delivery.query_failure_reason("degraded", "nat-a", "nat-a") == "of nat-a"


def test_a_node_that_is_the_standby_for_others_is_not_listed_for_an_egress_ip() -> None:
    """Of three hosts, each service has two: those for which Pacemaker has parameters."""
    third = '<node name="nat-c" id="3" online="true"/></nodes>'
    snapshots = seen_in_zones(monitor=ZONES_MONITOR.replace("</nodes>", third, 1))
    assert all(seen.cluster and [*seen.cluster.hosts] == ["nat-a", "nat-b"] for seen in snapshots)


LINKS = """Local node ID 1, transport knet
nodeid: 2 reachable
   LINK: 0 udp (10.0.1.6->10.0.101.6) enabled{} mtu: 1397
   LINK: 1 udp (169.254.70.1->169.254.70.2) enabled mtu: 8837

nodeid: 3 reachable
   LINK: 0 udp (10.0.1.6->10.0.201.6) enabled connected mtu: 1397
"""


def test_two_nodes_that_have_lost_a_link_are_reported() -> None:
    """The detour over a third host is lost with that host, which says nothing of these two."""
    assert cluster.lost_links(LINKS.format(" connected")) == []
    assert cluster.lost_links(LINKS.format("")) == ["2"]
    assert cluster.lost_links("Could not initialize corosync configuration API") == []
    snapshots = seen_in_zones()
    snapshots[0].cut_from = ["nat-b"]
    (found,) = troubles.find_all(snapshots)
    assert (found.kind, found.host) == ("cut", "nat-a")
    assert "a Corosync link to nat-b is down" in found.text


def test_each_conntrackd_is_asked_by_its_own_settings() -> None:
    assert conntrackd.command(1) == ["conntrackd"]
    assert conntrackd.command(2) == ["conntrackd", "-C", "/etc/conntrackd/conntrackd-2.conf"]


def test_of_three_nodes_each_is_evaluated_by_the_egress_ips_that_it_may_serve() -> None:
    snapshots = seen_in_zones()
    pair = snapshots[1].cluster
    pair.hosts["nat-c"], pair.takers = pair.hosts.pop("nat-a"), {"nat-c": True}
    assert [host["ready"] for host in status.as_data(snapshots, [])["hosts"]] == [True] * 3
    assert "  nat-c        ready to take over the clients of nat-b" in status.format_lines(snapshots, [], NOW)

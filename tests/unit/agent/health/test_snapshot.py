# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Each data source of `evernat status` fills its own field of the snapshot."""

from __future__ import annotations

import json
import os
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.health import collector, replacements, saved_config, snapshot
from evernat.kernel import data_path, foreign_rules
from evernat.pacemaker import commands
from evernat.state import api_errors, moves, throttling
from evernat.watcher.heartbeat import HEARTBEAT_FILE, Heartbeat
from tests.support.node.fake_host import LINKS, TAKES, ZONES, Host
from tests.support.node.fixtures import but
from tests.support.node.recorded import CIB, MONITOR, ZONES_CIB, ZONES_MONITOR

INTERFACE_ID = "eni-4a2eee8d5d4b30a4f"


@pytest.fixture
def here(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Host:
    monkeypatch.setattr(Heartbeat, "age", lambda beat: 0.0 if beat.at else 3.5)
    return Host(monkeypatch, tmp_path)


def test_each_source_has_its_field(here: Host) -> None:
    here.write("ELASTIC_IP_FILE", "198.51.100.7\n")
    here.write("PENDING_UPGRADES_FILE", "corosync\npacemaker\n")
    here.write("HOSTS_FILE", json.dumps([{"name": "nat-a", "zone": "eu-west-1a"}]))
    for kind in ("drift", "ec2", "metadata", "clock", "rights", "not-forwarding"):
        here.write(f"{INTERFACE_ID}.{kind}", f"of {kind}\n")
    api_errors.count("Timeout")
    moves.record({"at": 1.0, "eni": "eni-1"})
    moves.record({"at": 2.0, "eip": "eipalloc-of-another-service"})
    expected = {
        "cluster_name": "nat", "name": "nat-a", "elastic_ip": "198.51.100.7", "here": True, "no_cluster": "",
        "cut_from": [],
        "machines": {"nat-a": {"name": "nat-a", "zone": "eu-west-1a"}}, "updates": ["corosync", "pacemaker"],
        "drift": ["of drift"], "ec2": ["of ec2"], "clock": ["of clock"], "rights": ["of rights"],
        "metadata": ["of metadata"],
        "not_forwarding": ["of not-forwarding"], "faults": [], "check_error": "", "repeated": ["repaired 3 times"],
        "watcher": "", "barred": 0, "barred_code": "active", "barred_why": "this node is active",
        "fast_path": "it lost packets",
        "fast_path_yields_to": ["DOCKER-USER"], "connections": 120, "connections_max": 65536, "crowding": ["full"],
        "dropped": {"drop": 4}, "backlog": 3, "no_replication": "", "blocked_by": [], "unseen": [], "gone": {},
        "missing_daemons": ["pacemaker-fenced"], "outdated": ["a new kernel"], "restarts": ["corosync.service"],
    }  # fmt: skip
    (found,) = collector.take(True)
    assert {name: getattr(found, name) for name in expected} == expected
    assert [move["at"] for move in found.moves] == [1.0]
    assert found.cluster.takers == {"nat-b": True}
    assert vars(found.replication) == {"replicated": 21, "received": 79, "errors": 2}
    assert found.errors == {"Timeout": 1}


def test_a_host_is_as_old_as_its_first_process(here: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    stat = f"1 (systemd) {'0 ' * 19}{100 * os.sysconf('SC_CLK_TCK')} 0 0"
    here.write("stat", stat)
    monkeypatch.setattr(collector.uptime, "INIT_STAT_FILE", str(here.folder / "stat"))
    monkeypatch.setattr(time, "clock_gettime", lambda which: 112.0)
    assert here.seen("uptime") == (12.0,)


def test_without_root_the_skipped_checks_are_named_and_not_evaluated(here: Host) -> None:
    here.faults, here.watcher = ["link ens6 is down"], None
    here.write(f"{INTERFACE_ID}.drift", "of drift\n")
    *nothing, unseen = here.seen("faults", "watcher", "drift", "replication", "outdated", "unseen", is_root=False)
    assert not any(nothing)
    assert "because that needs root" in unseen[0]
    here.faults = ["unreadable"]
    assert here.seen("faults", is_root=False) == ([],)


@pytest.mark.parametrize(("serves", "faults"), [(True, ["link ens6 is down", "no SNAT"]), (False, ["no SNAT"])])
def test_the_standby_is_evaluated_by_its_data_path_alone(here: Host, serves: bool, faults: list[str]) -> None:
    here.serves, here.faults, here.missing = serves, ["link ens6 is down"], ["no SNAT"]
    here.write("PENDING_UPGRADES_FILE", "corosync\n")
    assert here.seen("here", "faults", "updates") == (serves, faults, ["corosync"] * serves)


def test_the_data_path_is_checked_by_its_command_unless_the_kernel_is_as_it_was(here: Host) -> None:
    (settings,) = here.seen("settings")
    here.is_unchanged, here.missing = True, ["no SNAT"]
    assert here.seen("faults") == ([],)
    assert here.paths == [(settings.data_path, data_path.STATE_FILE.format(INTERFACE_ID))]


def test_unreadable_state_does_not_count_as_healthy(here: Host) -> None:
    here.missing = ["unknown"]
    assert here.seen("check_error") == ("no answer within 5 s",)
    here.faults = ["unreadable"]
    assert here.seen("here", "faults") == (False, ["the kernel's state could not be read"])


@pytest.mark.parametrize(
    ("changes", "trouble", "barred"),
    [
        ({"watcher": None}, "its daemon is not running", None),
        ({"beat": None}, "its daemon hangs", None),
        ({"beat": Heartbeat(0.0, 1, 1, None)}, "its daemon hangs", None),
        ({"is_outdated": True}, "still runs the code of another release", 0),
    ],
)
def test_a_watcher_that_does_not_work(here: Host, changes: dict[str, Any], trouble: str, barred: int | None) -> None:
    vars(here).update(changes)
    told, value = here.seen("watcher", "barred")
    assert trouble in told
    assert value == barred


def test_without_pacemaker_the_settings_come_from_the_disk(here: Host) -> None:
    for command in (commands.CRM_MON_COMMAND, commands.CIB, commands.NODE_NAME_COMMAND):
        here.outputs[" ".join(command)] = (102, "<status><error>Connection refused</error></status>")
    assert here.seen("cluster", "no_cluster", "settings") == (None, "Connection refused", None)
    assert list(saved_config.settings_here()) == []
    here.write("CIB_FILE", CIB)
    pair, serves, settings = here.seen("cluster_name", "here", "settings")
    assert (pair, serves, settings.private_ip) == ("nat", True, "10.0.1.100")
    assert [settings.private_ip for _service, settings in saved_config.settings_here()] == ["10.0.1.100"]
    here.serves = False
    assert list(saved_config.settings_here()) == []


@pytest.mark.parametrize(("answer", "takers"), [((0, "<r/>"), {"nat-b": False}), ((1, TAKES), {}), ((0, "no XML"), {})])
def test_only_the_scheduler_decides_which_nodes_could_take_over(here: Host, answer: Any, takers: Any) -> None:
    here.outputs[" ".join(commands.SIMULATE_COMMAND)] = answer
    assert here.seen("cluster")[0].takers == takers


@pytest.mark.parametrize(
    ("command", "answer", "why"),
    [
        (commands.CRM_MON_COMMAND, (102, ""), "ended with 102"),
        (commands.CRM_MON_COMMAND, (0, "?"), "invalid XML"),
        (commands.CIB, (1, ""), "cibadmin ended with 1"),
        (commands.CIB, (124, "no answer within 5 s"), "no answer within 5 s"),
    ],
)
def test_half_an_answer_of_pacemaker_is_none(here: Host, command: Any, answer: Any, why: str) -> None:
    here.outputs[" ".join(command)] = answer
    found, told, name = here.seen("cluster", "no_cluster", "name")
    assert (found, why in told, name) == (None, True, "nat-a")


@pytest.mark.parametrize("answer", ['<status code="102" message="Not connected"/>', "Not connected\n"])
def test_pacemakers_error_is_quoted(here: Host, answer: str) -> None:
    here.outputs[" ".join(commands.CRM_MON_COMMAND)] = (102, answer)
    assert here.seen("no_cluster") == ("Not connected",)


def test_without_pacemaker_a_host_knows_its_name_by_its_mac(here: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    here.outputs.update(
        {" ".join(each): (102, "") for each in (commands.CRM_MON_COMMAND, commands.CIB, commands.NODE_NAME_COMMAND)}
    )
    here.write("CIB_FILE", ZONES_CIB)
    monkeypatch.setattr(saved_config, "own_macs", lambda: ["02:00:00:aa:f9:38"])
    assert [each.name for each in collector.take(True)] == ["nat-b", "nat-b"]
    served = [(service.name, settings.mac_address) for service, settings in saved_config.settings_here()]
    assert served == [("nat-a", "02:00:00:aa:f9:38"), ("nat-b", "02:00:00:aa:f9:38")]


def test_a_second_conntrackd_is_asked_itself(here: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(type(here.seen("settings")[0]), "link", 2)
    second = "conntrackd -C /etc/conntrackd/conntrackd-2.conf -s"
    here.outputs.update({second: (1, "it does not run"), f"{second} queue": (1, ""), f"{second} runtime": (1, "")})
    assert here.seen("no_replication") == ("it does not run",)


def test_a_member_that_a_link_does_not_reach(here: Host) -> None:
    here.outputs["corosync-cfgtool -n"] = (0, LINKS.format("disconnected"))
    assert here.seen("cut_from") == (["nat-b"],)
    here.outputs[" ".join(commands.CRM_MON_COMMAND)] = (
        0,
        MONITOR.replace('id="2" online="true"', 'id="2" online="false"'),
    )
    assert here.seen("cut_from") == ([],)  # it is lost altogether
    assert here.seen("gone") == ({},)  # and AWS does not replace it


@pytest.mark.parametrize(
    ("answer", "why"),
    [
        ((1, "can't connect\n"), "can't connect"),
        ((1, ""), "conntrackd ended with 1"),
        ((0, "?"), "conntrackd -s printed"),
    ],
)
def test_an_unresponsive_conntrackd(here: Host, answer: tuple[int, str], why: str) -> None:
    here.outputs["conntrackd -s"] = answer
    replication, told = here.seen("replication", "no_replication")
    assert (replication, told[: len(why)]) == (None, why)


def test_where_a_replica_lacks_connections_the_chains_of_others_are_named(
    here: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    here.outputs[" ".join(commands.CRM_MON_COMMAND)] = (
        0,
        MONITOR.replace('"replica" value="1"', '"replica" value="0"', 1),
    )
    assert here.seen("blocked_by") == (["a chain of others"],)
    monkeypatch.setattr(foreign_rules, "blocking_chains", Mock(side_effect=OSError("no nftables")))
    assert here.seen("blocked_by") == ([],)


@pytest.mark.parametrize(
    ("product", "told"), [("t4g.small\n", "t4g.small"), ("HVM domU 4.2", ""), ("KVM", ""), ("", "")]
)
def test_aws_network_limits_are_read(here: Host, monkeypatch: pytest.MonkeyPatch, product: str, told: str) -> None:
    throttled_packets = SimpleNamespace(totals={"pps": 7}, recent_limits=lambda now: ["pps"])
    monkeypatch.setattr(throttling, "load", lambda: throttled_packets)
    here.write("INSTANCE_TYPE_FILE", product)
    assert here.seen("throttled_packets", "limits", "instance_type") == ({"pps": 7}, ["pps"], told)


def test_hosts_that_aws_replaces(here: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(replacements, "uses_autoscaling", lambda: True)
    monkeypatch.setattr(replacements, "instances", lambda cib: {"nat-a": "i-new"})
    monkeypatch.setattr(replacements, "membership_events", lambda name: [(7.0, "host-lost")])
    here.outputs[" ".join(commands.CIB)] = (0, CIB.replace('"nat-b" in_ccm="1797547314"', '"nat-b" in_ccm="0"'))
    here.write("HOSTS_FILE", json.dumps([{"name": "nat-a", "instance_id": "i-old"}]))
    lost = MONITOR.replace('name="nat-b" id="2" online="true"', 'name="nat-b" id="2" online="false"')
    here.outputs[" ".join(commands.CRM_MON_COMMAND)] = (0, lost)
    assert here.seen("machines", "gone") == ({"nat-a": {"name": "nat-a", "instance_id": "i-new"}}, {"nat-b": 7.0})


def test_each_service_knows_all_new_instances_and_since_when_a_host_is_gone(
    here: Host, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(replacements, "uses_autoscaling", lambda: True)
    monkeypatch.setattr(replacements, "instances", lambda cib: {"nat-a": "i-1", "nat-b": "i-2"})
    monkeypatch.setattr(replacements, "membership_events", lambda name: [])
    monkeypatch.setattr(replacements, "lifecycle", lambda ids, region: {region: ("Standby", ids)})
    monkeypatch.setattr(collector.uptime, "seconds", lambda: 100.0)
    monkeypatch.setattr(time, "time", lambda: 5000.0)
    here.write("HOSTS_FILE", json.dumps([{"name": "nat-a"}, {"name": "nat-b"}]))
    here.outputs.update(ZONES)
    here.outputs[" ".join(commands.CRM_MON_COMMAND)] = (
        0,
        ZONES_MONITOR.replace('id="2" online="true"', 'id="2" online="false"'),
    )
    assert [(each.gone, each.without_pacemaker) for each in collector.take(True)] == [({}, ["nat-b"])] * 2
    here.outputs[" ".join(commands.CIB)] = (0, ZONES_CIB.replace('"nat-b" in_ccm="1797720095"', '"nat-b" in_ccm="0"'))
    assert [each.in_standby for each in collector.take(True)] == [{"eu-west-1": {"nat-b": "i-2"}}] * 2
    told = [(each.machines["nat-b"]["instance_id"], each.gone) for each in collector.take(True)]
    assert told == [("i-2", {"nat-b": 4900.0})] * 2
    here.outputs[" ".join(commands.CRM_MON_COMMAND)] = (102, "")  # then nobody knows who is there
    assert [each.gone for each in collector.take(True)] == [{}, {}]


def test_each_egress_ip_has_a_snapshot_and_each_conntrackd_is_reported_once(here: Host) -> None:
    here.outputs.update(ZONES)
    snapshots = collector.take(True)
    assert [each.service.name for each in snapshots] == ["nat-a", "nat-b"]
    assert [each.elastic_ip for each in snapshots] == [each.settings.public_ip for each in snapshots]
    assert here.files == [HEARTBEAT_FILE.format("barred-nat-a"), HEARTBEAT_FILE.format("barred-nat-b")]
    assert snapshot.by_link(snapshots) == snapshots[:1]
    snapshots[0].replication = snapshots[1].cluster = None
    assert snapshot.by_link(snapshots) == snapshots[1:]


def test_hosts_that_do_not_replicate_miss_no_conntrackd(here: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    settings = but(here.seen("settings")[0], replication=False)
    monkeypatch.setattr(saved_config, "parse_settings", lambda parameters, service: settings)
    here.outputs["conntrackd -s"] = (1, "it is not installed")
    assert here.seen("no_replication") == ("",)


def test_an_error_of_pacemakers_is_no_name_of_a_host(here: Host) -> None:
    here.outputs[" ".join(commands.NODE_NAME_COMMAND)] = (102, "Connection refused")
    assert here.seen("name") == ("",)


def test_a_host_that_hides_its_first_process_has_not_just_booted(here: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(collector.uptime, "INIT_STAT_FILE", str(here.folder / "stat"))
    assert here.seen("uptime") == (float("inf"),)


def test_corrupt_files_are_ignored(here: Host) -> None:
    here.outputs.update({" ".join(each): (102, "") for each in (commands.CRM_MON_COMMAND, commands.CIB)})
    for name in ("ELASTIC_IP_FILE", "HOSTS_FILE", "CIB_FILE"):
        (here.folder / name).write_bytes(b"\xff\xfe")
    assert here.seen("elastic_ip", "machines", "settings") == ("", {}, None)


def test_only_root_checks_the_events_including_pacemakers_alert(here: Host, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(collector.diagnosis, "find", lambda has_alert_agent: [has_alert_agent])
    assert [collector.take(is_root)[0].undelivered for is_root in (True, False)] == [[True], []]
    here.outputs[" ".join(commands.CIB)] = (0, CIB.replace('<alert id="evernat"', '<alert id="other"'))
    assert collector.take(True)[0].undelivered == [False]

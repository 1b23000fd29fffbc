# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Problems, text, JSON and metrics of `evernat status`, based on recordings of a healthy single-AZ cluster."""

from __future__ import annotations

import json
import os
import re
from pathlib import Path
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest

from _evernat_core import drift
from _evernat_core.problems import KINDS
from evernat.cli import collect, status
from evernat.health import catalog, collector, metrics, troubles
from evernat.health.snapshot import Snapshot
from evernat.pacemaker import cluster, daemons
from evernat.replication import conntrackd
from evernat.state import api_errors, moves
from tests.support.node.recorded import CIB, MONITOR, seen

NOW = 1797550000.0
STANDBY_ONLINE = 'name="nat-b" id="2" online="true"'


def replaced(text: str, *pairs: tuple[str, str]) -> str:
    for old, new in pairs:
        assert old in text, old
        text = text.replace(old, new)
    return text


def kinds(found: Snapshot) -> list[str]:
    return [trouble.kind for trouble in troubles.find(found)]


@pytest.mark.parametrize("here", ["nat-a", "nat-b"])
def test_a_healthy_cluster_has_no_problems(here: str) -> None:
    found = seen(here)
    assert troubles.find(found) == []
    assert status.exit_code(found, []) == 0
    text = "\n".join(status.format_lines([found], [], NOW))
    assert "nat-a, this node, is active" in text or "nat-a is active" in text
    assert "nat-b        ready to take over the floating ENI" in text
    assert text.endswith("Nothing needs attention.")


FAILED_START = (
    '<failures><failure op_key="eni_start_0" node="nat-b" exitstatus="error" exitreason="UnauthorizedOperation: no"'
    ' exitcode="1" call="9" status="complete" last-rc-change="x" task="start"/></failures>\n  <node_attributes>'
)
BANNED = '<ban id="cli-ban-eni-on-nat-b" resource="eni" node="nat-b" weight="-1000000"/>'
PREFERRED = '<rsc_location id="cli-prefer-eni" rsc="eni" role="Started" node="nat-b" score="INFINITY"/>'
OWN_RULE = '<ban id="location-eni-nat-b" resource="eni" node="nat-b" weight="-1000000"/>'
STARTED = 'resource_agent="ocf:evernat:eni" role="Started"'
OF_STANDBY = """<node name="nat-b">
      <attribute name="barred" value="1"/>
      <attribute name="replica" value="1"/>"""
CHANGES: dict[str, tuple[list[tuple[str, str]], list[tuple[str, str]], list[str]]] = {
    # what is otherwise in crm_mon's text, and in the CIB; the kinds, the worst first
    "the other host is off": ([(STANDBY_ONLINE, STANDBY_ONLINE.replace("true", "false"))], [], ["host-lost"]),
    "it is in standby": (
        [(f'{STANDBY_ONLINE} standby="false"', f'{STANDBY_ONLINE} standby="true"')], [], ["host-standby"],
    ),
    "maintenance": ([('maintenance-mode="false"', 'maintenance-mode="true"')], [], ["maintenance"]),
    "no quorum, and nobody has it": (
        [('with_quorum="true"', 'with_quorum="false"'), (STARTED, STARTED.replace("Started", "Stopped"))], [],
        ["no-quorum"],
    ),
    "a host without quorum that serves on": ([('with_quorum="true"', 'with_quorum="false"')], [], []),
    "nobody has it": ([(STARTED, STARTED.replace("Started", "Stopped"))], [], ["unserved"]),
    "a start failed": ([("<node_attributes>", FAILED_START)], [], ["failed"]),
    "a ban by hand": ([("<bans>", f"<bans>{BANNED}")], [], ["by-hand"]),
    "a rule of the user's own": ([("<bans>", f"<bans>{OWN_RULE}")], [], ["by-hand"]),
    "a host that shuts down": (
        [('shutdown="false" expected_up="true" is_dc="false"', 'shutdown="true"')], [], ["host-lost"],
    ),
    "a move by hand": ([], [("<constraints>", f"<constraints>{PREFERRED}")], ["by-hand"]),
    "a standby that a cut ring would not hold back": (
        [(OF_STANDBY, OF_STANDBY.replace('d" value="1', 'd" value="0'))], [], ["unguarded"],
    ),
    "not all connections": ([(OF_STANDBY, OF_STANDBY.replace('a" value="1', 'a" value="0'))], [], ["replication"]),
}  # fmt: skip


@pytest.mark.parametrize("name", CHANGES)
def test_problems_from_pacemaker_are_reported(name: str) -> None:
    in_monitor, in_cib, expected = CHANGES[name]
    found = seen("nat-a", replaced(MONITOR, *in_monitor), replaced(CIB, *in_cib))
    assert kinds(found) == expected


def test_pacemakers_scheduler_decides_which_nodes_could_take_over() -> None:
    """It is asked what it would do if the holder had lost the interface, and this host's watcher had seen that."""
    asked = ElementTree.fromstring(cluster.failover_cib(CIB, "nat-b"))
    barred = {
        node.get("uname"): node.find(".//nvpair[@name='barred']").get("value") for node in asked.iter("node_state")
    }
    assert barred == {"nat-a": "0", "nat-b": "0"}
    (added,) = [rule for rule in asked.iter("rsc_location") if rule.get("id").startswith("lost-")]
    assert (added.get("node"), added.get("score")) == ("nat-a", "-INFINITY")
    answer = '<pacemaker-result><actions><rsc_action action="{}" resource="{}" {}/></actions></pacemaker-result>'
    assert cluster.would_start_on(answer.format("move", "eni", 'source="nat-a" dest="nat-b"'), "nat-b")
    assert cluster.would_start_on(answer.format("start", "eni", 'node="nat-b"'), "nat-b")
    assert not cluster.would_start_on(answer.format("stop", "eni", 'node="nat-a"'), "nat-b")
    assert not cluster.would_start_on(answer.format("start", "watch", 'node="nat-b"'), "nat-b")
    assert not cluster.would_start_on("<pacemaker-result/>", "nat-b")


def test_a_host_that_could_not_take_over_is_not_called_ready() -> None:
    """The reason is named once: by what hinders it, or, where nothing else tells, by itself."""
    for name, kind in (("it is in standby", "host-standby"), ("a ban by hand", "by-hand"), ("", "unready")):
        in_monitor, in_cib, _unused = CHANGES[name] if name else ([], [], [])
        found = seen("nat-a", replaced(MONITOR, *in_monitor), replaced(CIB, *in_cib))
        assert found.cluster
        found.cluster.takers = {"nat-b": False}
        assert not troubles.is_ready(found, "nat-b"), name
        assert kinds(found) == [kind]
        assert "  nat-b        could NOT take over the floating ENI" in list(
            status.format_lines([found], troubles.find(found), NOW)
        )
    found.cluster.takers = {}
    assert "did not respond" in troubles.find(found)[0].text


def test_a_cut_ring_is_no_dead_nat() -> None:
    """The holder answers, whatever Pacemaker thinks of it."""
    lost = replaced(MONITOR, ('name="nat-a" id="1" online="true"', 'name="nat-a" id="1" online="false"'))
    found = seen("nat-b", lost)
    assert kinds(found) == ["host-lost"]
    assert "the other node, which Pacemaker cannot reach, is active" in next(status.format_lines([found], [], NOW))
    found.barred_code = "no-ec2"
    assert "no node is active for the floating ENI" in status.headline(found, NOW)
    assert kinds(found) == ["unserved", "ec2", "host-lost"]


def test_local_problems_are_reported_once_for_each_kind() -> None:
    found = seen("nat-b")
    found.faults = ["net.ipv4.ip_forward is 0", "no SNAT rule to 10.0.1.100"]
    found.watcher = "the watcher does not work: its daemon hangs"
    found.no_replication = "conntrackd: it is not installed"
    found.crowding = ["nearly full"]
    found.drift = ["DeleteOnTermination is on"]
    found.ec2 = ["this node could not take over: UnauthorizedOperation"]
    found.clock = ["this node's clock is 10 min behind EC2's"]
    found.repeated = ["repaired 3 times"]
    named = troubles.find(found)
    assert [each.kind for each in named] == [
        "unprepared", "watcher", "replication", "crowded", "drift", "ec2", "clock", "repairs",
    ]  # fmt: skip
    assert named[0].text == "nat-b: net.ipv4.ip_forward is 0; no SNAT rule to 10.0.1.100"
    assert all("\n" not in each.text for each in named)
    assert not troubles.is_ready(found, "nat-b")
    assert 'evernat_host_ready{pair="nat",name="nat-b"} 0\n' in list(metrics.lines([found]))
    found.here = True
    assert troubles.find(found)[0].kind == "broken"


def test_problems_that_cause_downtime_are_critical() -> None:
    """By the slow check's own words."""
    wanted = drift.Expected("eni-1", "10.0.1.100", "eipalloc-1", ["sg-1"], ["rtb-1", "rtb-2"])
    cut = drift.Observed(True, "eni-attach-1", "i-1", False, "", ["sg-1"], {"rtb-1": "", "rtb-2": "eni-1"})
    changed = drift.Observed(False, "eni-attach-1", "i-1", True, "eipalloc-2", [], {"rtb-1": "nat-1", "rtb-2": "eni-1"})
    for shown, kind, count in ((cut, "cut-off", 3), (changed, "drift", 4)):
        found = seen()
        found.drift = [finding.reason for finding in drift.compare(wanted, shown, "i-1")]
        assert len(found.drift) == count
        assert kinds(found) == [kind]
        assert status.exit_code(found, troubles.find(found)) == (2 if shown is cut else 1)


def test_the_standby_reports_it_too() -> None:
    """Of the holder it knows what Pacemaker has of its last monitor."""
    good = re.search(r'<lrm_rsc_op id="eni_monitor_5000"[^>]*>', CIB)
    assert good
    bad = (
        good[0]
        .replace('exit-reason=""', 'exit-reason="(the source/dest check is on)"')
        .replace('rc-code="0"', 'rc-code="190"')
    )
    assert kinds(seen("nat-b", cib=replaced(CIB, (good[0], bad)))) == ["cut-off"]


@pytest.mark.parametrize("crmd", [f"{NOW - 10:.0f}", "online"])
def test_a_node_that_has_just_returned_is_joining_and_needs_no_command(crmd: str) -> None:
    """Debian 12's Pacemaker does not say when a host came: its operations do."""
    state = CIB.index('uname="nat-b"')
    began = re.sub(r'last-rc-change="\d+"', f'last-rc-change="{NOW - 9:.0f}"', CIB[state:])
    cib = CIB[:state] + began.replace('crmd="1797547315"', f'crmd="{crmd}"', 1)
    lacking = OF_STANDBY.replace('a" value="1', 'a" value="0').replace('d" value="1', 'd" value="0')
    for at, is_joining in ((NOW, True), (NOW + 60, False)):
        found = seen("nat-a", replaced(MONITOR, (OF_STANDBY, lacking)), cib)
        found.at = at
        assert found.cluster
        found.cluster.hosts["nat-b"].watches = False
        named = troubles.find(found)
        assert {each.kind for each in named} == {"replication", "watcher"}
        assert all(each.remedy.startswith("wait: nat-b is joining") == is_joining for each in named)
        shown = "is joining" if is_joining else "could NOT take over the floating ENI"
        assert f"  nat-b        {shown}" in list(status.format_lines([found], named, at))


def test_a_host_that_is_not_a_member_yet_is_not_lost() -> None:
    pending = STANDBY_ONLINE + ' standby="false" standby_onfail="false" maintenance="false" pending='
    found = seen("nat-a", replaced(MONITOR, (f'{pending}"false"', f'{pending}"true"')))
    (trouble,) = troubles.find(found)
    assert (trouble.kind, trouble.passes) == ("host-lost", True)
    assert trouble.remedy.startswith("wait: nat-b is joining")


def test_status_right_after_a_boot_advises_waiting() -> None:
    found = seen()
    found.cluster, found.no_cluster, found.uptime = None, "Connection to cluster failed", 12.0
    (trouble,) = troubles.find(found)
    assert trouble.passes
    assert trouble.remedy.startswith("wait: this node has just booted")
    found.uptime = 61.0
    assert "systemctl start pacemaker" in troubles.find(found)[0].remedy


PENDING = '<lrm_rsc_op id="eni_last_0" operation="{}" op-status="-1" last-rc-change="1797549998"/>'


@pytest.mark.parametrize(
    ("task", "host", "said"), [("start", "nat-b", "is taking over"), ("stop", "nat-a", "is releasing")]
)
def test_a_move_in_progress_is_reported_as_one(task: str, host: str, said: str) -> None:
    """Whoever looks in these seconds is told to keep his hands off."""
    was = "monitor" if task == "start" else "start"
    ended = rf'<lrm_rsc_op id="eni_last_0" operation_key="eni_{was}_0"[^>]*>'
    under_way, count = re.subn(ended, PENDING.format(task), CIB)
    assert count == 1
    found = seen("nat-b", replaced(MONITOR, (STARTED, STARTED.replace("Started", "Stopped"))), under_way)
    found.barred_code = "released"
    text = "\n".join(status.format_lines([found], troubles.find(found), NOW))
    assert f"nat: {host} {said} the floating ENI (eni-4a2eee8d5d4b30a4f, 10.0.1.100), for 2 s so far." in text
    assert "no node may" not in text
    assert f"  {host:12} {said} the floating ENI\n" in text
    assert "    wait: a failover takes a few seconds" in text
    assert status.as_data([found], [])["under_way"] == {"task": task, "host": host, "since": 1797549998}
    found.cluster.step.since = None
    assert status.headline(found, NOW).endswith(f"{said} the floating ENI (eni-4a2eee8d5d4b30a4f, 10.0.1.100).")


def test_a_holder_serves_until_the_interface_leaves_and_from_its_first_monitor_on() -> None:
    stop = re.sub(r'<lrm_rsc_op id="eni_last_0" operation_key="eni_start_0"[^>]*>', PENDING.format("stop"), CIB)
    assert kinds(seen("nat-a", replaced(MONITOR, (STARTED, STARTED.replace("Started", "Stopping"))), stop)) == []
    found = seen("nat-b", replaced(MONITOR, (STARTED, f'{STARTED} pending="Monitoring"')))
    assert found.cluster
    assert found.cluster.holder == "nat-a"


def test_a_stopped_resource_comes_with_the_command_that_starts_it() -> None:
    stopped = STARTED.replace('role="Started"', 'role="Stopped" target_role="Stopped"')
    (trouble,) = troubles.find(seen("nat-a", replaced(MONITOR, (STARTED, stopped))))
    assert "is disabled" in trouble.text
    assert "--delete-parameter target-role" in trouble.remedy


def test_without_root_it_prints_the_command_to_run() -> None:
    found = seen()
    found.cluster, found.no_cluster, found.is_root, found.settings = None, "Permission denied", False, {}
    assert troubles.find(found) == []
    assert status.exit_code(found, []) == 3
    text = "\n".join(status.format_lines([found], [], NOW))
    assert "sudo evernat status" in text
    assert "Nothing needs attention" not in text


def test_the_elastic_ip_is_in_the_first_line() -> None:
    found = seen()
    found.elastic_ip = "198.51.100.1"
    assert "is active for the floating ENI (eni-4a2eee8d5d4b30a4f, 10.0.1.100, Elastic IP 198.51.100.1) since" in next(
        status.format_lines([found], [], NOW)
    )
    assert status.as_data([found], [])["elastic_ip"] == "198.51.100.1"


def test_the_first_line_is_a_sentence_where_the_time_is_not_known() -> None:
    found = seen("nat-a")
    assert found.cluster is not None
    assert ") since 20" in status.headline(found, NOW)
    assert status.headline(found, found.cluster.since + 330).endswith(" (5 min).")
    found.cluster.since = None
    assert status.headline(found, NOW).endswith(
        ": nat-a, this node, is active for the floating ENI (eni-4a2eee8d5d4b30a4f, 10.0.1.100)."
    )


def test_without_pacemaker_it_reports_that_and_continues() -> None:
    found = seen()
    found.cluster, found.no_cluster = None, "Connection to cluster failed"
    (trouble,) = troubles.find(found)
    assert trouble.kind == "no-cluster"
    assert "nothing monitors that" in trouble.text
    assert status.exit_code(found, [trouble]) == 3
    assert status.as_data([found], [trouble])["holder"] is None
    assert "is unknown" in next(status.format_lines([found], [trouble], NOW))
    assert status.headline(found, NOW).endswith("Pacemaker does not respond here.")


def test_the_output_shows_the_usage_of_the_conntrack_table() -> None:
    found = seen("nat-b")
    found.connections, found.fast_path_yields_to = 49152, ["ip filter FORWARD"]  # a standby misses no fast path
    assert list(status.connections(found)) == ["49152 connections here, 75 % of the conntrack table.", ""]
    found.connections = 0
    assert next(status.connections(found)).startswith("0 connections here, 0 %")
    for found.connections, found.connections_max in ((None, 65536), (120, None)):
        assert list(status.connections(found)) == []


def test_a_pacemaker_daemon_that_is_not_restarted_is_reported(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Pacemaker answers now and then, so that its silence alone would raise no alert."""
    monkeypatch.setattr(daemons, "PROC_DIR", str(tmp_path))
    (tmp_path / "self").mkdir()
    for number, name in enumerate(("pacemakerd", *daemons.DAEMONS)):
        (tmp_path / str(number)).mkdir()
        (tmp_path / str(number) / "comm").write_text(f"{name[:15]}\n")
    assert daemons.missing() == []
    (tmp_path / "5" / "comm").unlink()
    assert daemons.missing() == ["pacemaker-fenced"]
    found = seen("nat-a")
    found.missing_daemons = daemons.missing()
    (trouble,) = troubles.find_all([found])
    assert (trouble.kind, trouble.host) == ("no-cluster", "nat-a")
    assert trouble.text == "Pacemaker's pacemaker-fenced is not running on this node: a failover may fail"
    assert "systemctl kill" in trouble.remedy
    (tmp_path / "0" / "comm").unlink()  # nor would anybody start it
    assert daemons.missing() == []


def test_the_exit_code_is_a_nagios_plugins() -> None:
    found = seen()
    found.faults = ["link ens6 is down"]
    assert status.exit_code(found, troubles.find(found)) == 2
    found.faults, found.crowding = [], ["nearly full"]
    assert status.exit_code(found, troubles.find(found)) == 1


def test_json_has_what_the_screen_has() -> None:
    found = seen("nat-b")
    found.crowding = ["nearly full"]
    data = json.loads(json.dumps(status.as_data([found], troubles.find(found))))
    assert data["holder"] == "nat-a"
    assert data["interface_id"] == found.settings.interface_id
    assert [host["serves"] for host in data["hosts"]] == [True, False]
    assert data["troubles"][0]["kind"] == "crowded"
    assert data["troubles"][0]["remedy"]
    assert data["barred"] is True
    found.barred, found.unseen = None, ["the rules", "the watcher"]
    assert status.as_data([found], [])["barred"] is None
    assert list(status.format_lines([found], [], NOW))[-2:] == ["Not checked: the rules.", "Not checked: the watcher."]


def test_numbers_for_prometheus() -> None:
    found = seen()
    found.errors = {"RequestLimitExceeded": 3}
    found.dropped = {"insert_failed": 0}
    found.replication = conntrackd.Statistics(0, 5, 0)
    found.moves = [{"number": 4, "at": 5.0, "phases": {"detach": 2.5, "attach": 0.1}}]
    found.ec2 = ["the API did not answer"]  # the holder serves on
    lines = "".join(metrics.lines([found])).splitlines()
    assert 'evernat_holder{pair="nat"} 1' in lines
    assert 'evernat_host_ready{pair="nat",name="nat-a"} 1' in lines
    assert 'evernat_host_ready{pair="nat",name="nat-b"} 1' in lines
    assert 'evernat_moves_total{pair="nat"} 4' in lines
    assert 'evernat_last_move_phase_seconds{pair="nat",phase="detach"} 2.5' in lines
    assert 'evernat_api_errors_total{pair="nat",code="RequestLimitExceeded"} 3' in lines
    told = {line.split('"')[3] for line in lines if line.startswith("evernat_trouble{")}
    assert told == set(KINDS) - {catalog.ELSEWHERE}
    names = [line.split()[2] for line in lines if line.startswith("# TYPE")]
    assert len(names) == len(set(names))


def test_errors_of_ec2_are_counted_from_zero_so_that_the_first_is_an_increase() -> None:
    assert 'evernat_api_errors_total{pair="nat",code="other"} 0\n' in metrics.lines([seen()])


def test_a_file_of_numbers_is_whole_or_not_there(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file = tmp_path / "evernat.prom"
    assert metrics.write([seen()], str(file)) == 0
    assert file.read_text().startswith("# HELP")
    assert [path.name for path in tmp_path.iterdir()] == ["evernat.prom"]
    assert metrics.write([seen()], str(tmp_path / "none" / "evernat.prom")) == 1
    assert "could not be written" in capsys.readouterr().err


def test_no_xml_is_no_cluster() -> None:
    for monitor, cib in (("", CIB), (MONITOR, "<cib"), ("crm_mon: cluster is not available", CIB)):
        with pytest.raises(ValueError, match="invalid XML"):
            cluster.parse(monitor, cib)


def test_moves_are_kept_and_counted(tmp_path: Path) -> None:
    for number in range(30):
        moves.record({"at": number, "why": "a test"})
    kept = moves.read()
    assert len(kept) == moves.MAX_ENTRIES
    assert kept[-1] == {"number": 30, "at": 29, "why": "a test"}
    (tmp_path / "moves").write_text('{"number": 7}\nhalf of a li')
    moves.record({"at": 1})
    assert [move["number"] for move in moves.read()] == [7, 8]


def test_failovers_stored_by_the_first_release_are_reported(tmp_path: Path) -> None:
    phases = '{"describe": 0.0, "detach": 0.7, "attach": 1.4, "link": 2.1, "connections": 0.02, "configure": 0.1}'
    (tmp_path / "moves").write_text(
        '{"number": 1, "at": 1797540000.25, "eni": "eni-0123456789abcdef0", "previous": null, "forced": false, '
        f'"seconds": 4.105, "why": "nobody had it", "phases": {phases}, "connections": null}}\n'
        '{"number": 2, "at": 1797550000.5, "eni": "eni-0123456789abcdef0", "previous": "i-0123456789abcdef0", '
        f'"forced": true, "seconds": 4.205, "why": "the other host was lost", "phases": {phases}, "connections": 22}}\n'
    )
    found = seen()
    found.moves = moves.read()
    _title, last, first, _end = status.moves(found)
    assert last.endswith("4.2 s (detach 0.7, attach 1.4, link 2.1, configure 0.1): the other host was lost")
    assert first.endswith(": nobody had it")
    assert 'evernat_last_move_phase_seconds{pair="nat",phase="link"} 2.1' in "".join(metrics.lines([found]))
    moves.record({"at": 1797560000})
    assert [move["number"] for move in moves.read()] == [1, 2, 3]


def test_ec2s_errors_are_counted_by_their_codes() -> None:
    assert api_errors.read() == {}
    for code in ("Timeout", "Timeout", "Client.Weird", "no code at all", "x" * 200):
        api_errors.count(code)
    assert api_errors.read() == {"Timeout": 2, "Client.Weird": 1, api_errors.OTHER_CODE: 2}
    for number in range(100):
        api_errors.count(f"Code{number}")
    counts = api_errors.read()
    assert len(counts) <= api_errors.MAX_CODES + 1
    assert sum(counts.values()) == 105


def test_the_exporter_may_read_the_file_of_metrics(tmp_path: Path) -> None:
    """It is another user's process."""
    before = os.umask(0o077)
    try:
        assert metrics.write([seen()], str(tmp_path / "evernat.prom")) == 0
    finally:
        os.umask(before)
    assert (tmp_path / "evernat.prom").stat().st_mode & 0o777 == 0o644


def test_no_label_breaks_the_file_of_metrics() -> None:
    found = seen()
    found.cluster_name = 'a"b\\c\nd'
    assert 'evernat_holder{pair="a\\"b\\\\c d"} 1\n' in metrics.lines([found])


def test_an_unknown_value_has_no_metric() -> None:
    """A zero would be taken for a measurement."""
    told = "".join(metrics.lines([Snapshot()]))
    assert "evernat_info{" in told
    assert ("evernat_replicat" in told, "evernat_host_ready" in told) == (False, False)


@pytest.mark.parametrize("user", [0, 1000])
def test_only_root_runs_all_checks(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, user: int) -> None:
    asked: list[bool] = []
    monkeypatch.setattr(os, "geteuid", lambda: user)
    monkeypatch.setattr(collector, "take", lambda is_root, pings_members=False: asked.append(is_root) or [seen()])
    assert status.main(["status"]) == status.main(["metrics", str(tmp_path / "evernat.prom")]) == 0
    assert (asked, (tmp_path / "evernat.prom").exists()) == ([user == 0] * 2, True)


def test_the_timer_runs_as_root_and_fails_if_problems_cannot_be_reported(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    tell, found = Mock(side_effect=OSError("the disk is full")), [seen()]
    monkeypatch.setattr(collector, "take", lambda is_root, pings_members=False: found if is_root else [])
    monkeypatch.setattr(collect.spool, "read_settings", lambda: {"pair": "nat"})
    monkeypatch.setattr(collect.notify, "queue_events", tell)
    assert (collect.main([]), tell.call_args.args) == (1, (found,))
    assert "could not queue events for new problems: the disk is full" in capsys.readouterr().err
    tell.side_effect = None  # they are told also where the metrics cannot be written
    assert (collect.main([str(tmp_path / "missing/evernat.prom")]), tell.call_count) == (1, 2)

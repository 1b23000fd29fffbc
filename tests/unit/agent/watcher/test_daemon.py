# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which components the watcher daemon builds from its parameters."""

from __future__ import annotations

import fcntl
import json
import os
import signal
import socket
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock, Mock

import pytest

from evernat.kernel import netlink
from evernat.pacemaker import commands, ocf
from evernat.replication.follower import Follower
from evernat.util import process
from evernat.util.deadline import Deadline
from evernat.util.lock import Lock
from evernat.watcher import daemon, heartbeat, last_holder
from evernat.watcher.agent import AGENT
from evernat.watcher.checks import drift_scan, fast_path, forwarding
from evernat.watcher.decision import PARTITIONED
from evernat.watcher.loop import Watcher
from evernat.watcher.partition import eni_witness
from tests.support.node.fixtures import Recorder

ENI = "eni-0123456789abcdef0"
LEAST = {"mac_address": "02:00:00:00:00:01", "private_ip": "10.0.1.100", "region": "eu-west-1"}
OF_ZONES = {"interface_id": ENI, "peer_ip": "10.0.3.100", "elastic_ip": "eipalloc-0123456789abcdef0"}
Begin = Callable[..., Any]


@pytest.fixture
def begin(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, log: Recorder) -> Begin:
    """Returns the loop that would run with these parameters."""
    made: list[Watcher] = []

    def keep(watcher: Watcher) -> None:
        made.append(watcher)

    monkeypatch.setattr(Watcher, "run", keep)
    monkeypatch.setattr(Follower, "start", Mock())
    hangup = signal.getsignal(signal.SIGHUP)

    def run(**parameters: str) -> Watcher:
        environ = {f"OCF_RESKEY_{name}": value for name, value in {**LEAST, **parameters}.items()}
        call = ocf.Call("start", environ, AGENT.settings_of(environ), Deadline(5.0), log)
        daemon._run_daemon(call, str(tmp_path / "watch"))
        assert signal.signal(signal.SIGHUP, hangup) == signal.SIG_IGN
        return made.pop()

    return run


@pytest.mark.parametrize(
    ("parameters", "parts"),
    [
        ({}, ""),
        ({"replication": "true"}, "replica"),
        ({"path_targets": "192.0.2.1:443"}, "path"),
        ({"CRM_meta_on_node": "nat-a"}, "holder"),
        ({"check_interval": "300", "data_path": "/bin/true"}, ""),
        ({"interface_id": ENI}, "hold_off"),
        ({"interface_id": ENI, "check_interval": "300"}, "check hold_off"),
        ({"interface_id": ENI, "data_path": "/bin/true"}, "forwarding fast_path hold_off"),
        (OF_ZONES, "claims"),
        ({**OF_ZONES, "CRM_meta_on_node": "nat-a"}, "claims holder outdated translator"),
        ({**OF_ZONES, "mark": "2", "home_after": "300"}, "claims failback dual_active"),
    ],
)
def test_each_parameter_brings_its_parts(begin: Begin, parameters: dict[str, str], parts: str) -> None:
    watcher = begin(**parameters)
    components = Watcher.__init__.__kwdefaults__
    assert {name for name in components if getattr(watcher, name)} == {"throttling", *parts.split()}


@pytest.mark.parametrize(
    ("parameters", "expected"),
    [
        ({}, (0.1, 3, 12)),
        ({"interval_ms": "500", "patience_ms": "2100", "probes": "2"}, (0.5, 2, 5)),
        ({"patience_ms": "0"}, (0.1, 3, 3)),
        ({**OF_ZONES, "interval_ms": "2000"}, (0.25, 24, 24)),
    ],
)
def test_a_silent_host_gets_the_whole_patience(begin: Begin, parameters: dict[str, str], expected: Any) -> None:
    watcher = begin(**parameters)
    assert (watcher.interval, watcher.thresholds.peer_up, watcher.thresholds.peer_silent) == expected


def test_the_attributes_of_a_service_end_with_its_name(begin: Begin) -> None:
    more = {"replication": "true", "home_after": "300", "path_targets": "192.0.2.1:443"}
    watcher = begin(**OF_ZONES, **more, attribute="barred-nat-b")
    names = [part.attribute.name for part in (watcher, watcher.replica, watcher.path, watcher.failback)]
    assert names == ["barred-nat-b", "replica-nat-b", "path-nat-b", "wanted-nat-b"]


def test_pacemakers_tools_do_not_inherit_the_nodes_name(begin: Begin, monkeypatch: pytest.MonkeyPatch) -> None:
    """On Debian 12, it would hide the peer's attributes, and a path failure would cause no failover."""
    monkeypatch.setenv("OCF_RESKEY_CRM_meta_on_node", "nat-a")
    assert begin(CRM_meta_on_node="nat-a").holder is not None
    assert "OCF_RESKEY_CRM_meta_on_node" not in os.environ


def test_an_attribute_of_another_name_leaves_the_others_as_they_are(begin: Begin) -> None:
    assert begin(replication="true", attribute="must-keep-off").replica.attribute.name == "replica"


def test_the_heartbeat_has_the_attributes_and_the_reason(begin: Begin, tmp_path: Path) -> None:
    watcher = begin()
    watcher.attribute.code = PARTITIONED
    watcher.beat(1, 0, None)
    beat = heartbeat.read_beat(str(tmp_path / "watch"))
    assert (beat.value, beat.replica, beat.path, beat.code, watcher.stopping) == (1, 0, None, PARTITIONED, False)


@pytest.mark.parametrize("why", [PARTITIONED, "peer-active"])
def test_a_new_daemon_remembers_that_the_peer_was_silent(begin: Begin, why: str) -> None:
    before = begin()
    before.attribute.code = why
    before.beat(1, None, None)
    assert begin(interface_id=ENI).hold_off._resumed is (why == PARTITIONED)


def test_it_ends_with_sigterm_and_with_its_library(begin: Begin, monkeypatch: pytest.MonkeyPatch) -> None:
    watcher = begin()
    os.kill(os.getpid(), signal.SIGTERM)
    assert watcher.stopping
    watcher = begin()
    monkeypatch.setattr(daemon, "__file__", "/gone/daemon.py")
    watcher.beat(1, None, None)
    assert watcher.stopping


def test_the_interface_may_leave_after_a_stop_and_during_a_start() -> None:
    def seen() -> tuple[bool, bool]:
        return daemon._may_leave(ENI), daemon._is_starting(ENI)

    with Lock(ENI, Deadline(1.0), "start"):
        assert seen() == (True, True)
    assert seen() == (False, False)
    with Lock(ENI, Deadline(1.0), "stop"):
        assert seen() == (True, False)
    assert seen() == (True, False)
    assert daemon._may_leave(None)


def test_a_replica_is_followed_from_the_beginning(begin: Begin) -> None:
    begin(replication="true")
    Follower.start.assert_called_once_with()


def test_only_watchers_that_share_a_link_elect_a_manager_of_the_fast_path(
    begin: Begin, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(fast_path, "Election", Mock())
    assert begin(interface_id=ENI, data_path="/bin/true").fast_path._is_chosen is None
    assert begin(**OF_ZONES, data_path="/bin/true").fast_path._is_chosen is fast_path.Election().is_mine


def test_a_watcher_that_must_stop_does_so_although_it_beats_once_more(begin: Begin) -> None:
    watcher = begin()
    watcher.stopping = True
    watcher.beat(1, None, None)
    assert watcher.stopping


def test_the_daemon_holds_the_lock_and_nothing_of_its_caller(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, log: Recorder
) -> None:
    """Pacemaker waits for the agent's pipes, and ends the agent's process group at a timeout."""
    path, address = str(tmp_path / "watch"), f"\0evernat-test-{os.getpid()}"

    def tell_and_wait(_watcher: Watcher) -> None:
        files = (Path(f"/proc/self/fd/{number}") for number in range(256))
        opened = sorted({os.readlink(each) for each in files if each.exists()})
        own = [os.getpid(), os.getpgid(0), os.getsid(0), os.getcwd(), os.umask(0), Path("/proc/self/comm").read_text()]
        with socket.socket(socket.AF_UNIX) as test:
            test.connect(address)
            test.sendall(json.dumps([*own, opened]).encode())
            test.recv(1)  # until the test is over

    monkeypatch.setattr(Watcher, "run", tell_and_wait)
    monkeypatch.setattr("evernat.watcher.identity_keeper.running", MagicMock())  # its thread opens a socket at times
    environ = {f"OCF_RESKEY_{name}": value for name, value in LEAST.items()}
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(address)
        listener.listen()
        listener.settimeout(30)
        daemon.spawn(ocf.Call("start", environ, AGENT.settings_of(environ), Deadline(5.0), log), path)
        with listener.accept()[0] as told:
            pid, group, session, *rest = json.loads(told.recv(65536))
            assert heartbeat.lock_holder(path) == pid == group
    assert session not in (pid, os.getsid(0))
    assert rest == ["/", 0o077, "evernat-watch\n", sorted(["/dev/null", os.path.realpath(path)])]


def test_a_second_daemon_neither_runs_nor_waits_for_the_first(begin: Begin, monkeypatch: pytest.MonkeyPatch) -> None:
    lockf = Mock(side_effect=BlockingIOError)
    monkeypatch.setattr(fcntl, "lockf", lockf)
    with pytest.raises(BlockingIOError):
        begin()
    assert lockf.call_args.args[1] == fcntl.LOCK_EX | fcntl.LOCK_NB


def test_the_given_hosts_targets_and_endpoint_are_probed(begin: Begin) -> None:
    watcher = begin(hosts="10.0.1.4,10.0.1.5", endpoint="http://127.0.0.1:8080", path_targets="192.0.2.1:443")
    prober = watcher.path._ask.__self__
    servers = [(each._name, each._port) for each in (watcher.ec2, prober._endpoint, *prober._targets)]
    assert servers == [("127.0.0.1", 8080), ("127.0.0.1", 8080), ("192.0.2.1", 443)]
    assert (watcher.probes._hosts, prober._mac, prober._ip) == (
        ["10.0.1.4", "10.0.1.5"],
        LEAST["mac_address"],
        "10.0.1.100",
    )


def test_each_part_has_its_own_time(begin: Begin) -> None:
    watcher = begin(**OF_ZONES, path_targets="192.0.2.1:443", path_holddown="70", home_after="80", check_interval="90")
    assert (watcher.path._health._holddown, watcher.failback._seconds, watcher.check._interval) == (70, 80, 90)


def test_the_parts_act_for_their_own_service(begin: Begin, monkeypatch: pytest.MonkeyPatch) -> None:
    done = Mock()
    for module, name in ((last_holder, "write"), (forwarding, "trace"), (process, "run"), (fast_path, "Election")):
        monkeypatch.setattr(module, name, getattr(done, name))
    more = {"data_path": "/bin/true", "CRM_meta_on_node": "nat-a", "path_targets": "192.0.2.1:443"}
    watcher = begin(**OF_ZONES, **more, attribute="barred-nat-b", check_interval="300")
    watcher.holder._write(False)
    watcher.forwarding._trace()
    watcher.fast_path._run_router("off")
    done.write.assert_called_once_with("holder-nat-b", "nat-a", False)
    done.trace.assert_called_once_with("nat-b")
    assert done.run.call_args.args[0] == ["/bin/true", "fast-path", "off"]
    monkeypatch.setattr(
        netlink.Netlink, "links", lambda self: [netlink.Link(3, "ens6", LEAST["mac_address"], True, True)]
    )
    assert watcher.fast_path._find_link() == "ens6"
    monkeypatch.setattr(netlink.Netlink, "links", lambda self: [])
    assert watcher.fast_path._find_link() == ""
    assert (watcher.path._node._name, watcher.path._node._service.name) == ("nat-a", "nat-b")
    assert watcher.check._interface_id == watcher.forwarding._service_id == OF_ZONES["elastic_ip"]


def test_the_drift_check_scans_when_active_dry_runs_otherwise_and_can_be_expedited(
    begin: Begin, monkeypatch: pytest.MonkeyPatch
) -> None:
    ec2 = Mock()
    monkeypatch.setattr(drift_scan, "build_scanner", lambda settings: ec2)
    watcher = begin(interface_id=ENI, check_interval="300", data_path="/bin/true")
    assert (watcher.check._scan, watcher.check._scan_from_standby) == (ec2.scan, ec2.scan_from_standby)
    assert watcher.forwarding._ask_ec2 == watcher.check.run_now


def test_the_parts_know_what_the_agent_of_the_service_does(begin: Begin) -> None:
    watcher = begin(interface_id=ENI)
    questions = watcher.is_starting, watcher.loss._was_stopped, watcher.hold_off._was_stopped
    assert [ask() for ask in questions] == [False] * 3
    for deed in ("start", "stop"):
        with Lock(ENI, Deadline(1.0), deed):
            assert [ask() for ask in questions] == [deed == "start", True, True]
    assert watcher.hold_off._has_joined is commands.sees_others


def test_in_two_zones_they_know_it_by_the_elastic_ip(begin: Begin) -> None:
    watcher = begin(**OF_ZONES)
    with Lock(OF_ZONES["elastic_ip"], Deadline(1.0), "start"):
        assert (watcher.is_starting(), watcher.loss._was_stopped()) == (True, True)


def test_the_data_path_is_asked_for_its_counters_and_ec2_for_the_interface(
    begin: Begin, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(eni_witness, "connect", lambda settings, interface_id: (settings.region, interface_id))
    watcher = begin(interface_id=ENI, data_path="/bin/echo")
    assert (watcher.forwarding._count().strip(), watcher.hold_off._ask_ec2) == ("counters", ("eu-west-1", ENI))

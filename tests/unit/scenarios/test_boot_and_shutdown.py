# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test an instance's boot and shutdown hooks: ENI attachment and Auto Scaling Standby."""

from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path
from typing import Any
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest

from _evernat_core.api import ApiError
from _evernat_core.eni_move import MoveError
from evernat.aws import imds, session
from evernat.aws.responses import STALE_SECONDS
from evernat.kernel import netconfig
from evernat.kernel.netlink import Netlink
from evernat.lifecycle import attach, autoscaling, spot
from evernat.pacemaker import saved_cib
from evernat.util.deadline import Deadline
from evernat.util.log import Log
from tests.support.import_paths import ROOT
from tests.support.node.fixtures import Recorder
from tests.support.node.recorded import RECORDED
from tests.support.plugins.ec2_model import ATTACH, ENI, Model
from tests.support.virtual_time import VirtualClock

PACEMAKER = RECORDED
HOSTS = json.dumps([{"name": "nat-a", "address": "10.0.1.4"}, {"name": "nat-b", "address": "10.0.2.4"}])
OWN = "i-new"


def services(address: str) -> list[dict[str, str]]:
    return saved_cib.parameters((PACEMAKER / "zones_cib.xml").read_text(), HOSTS, {"127.0.0.1", address})


def test_a_host_knows_its_interface_by_its_primary_address() -> None:
    (wanted,) = attach.missing(services("10.0.1.4"), {"02:00:00:00:00:05"})
    assert wanted["interface_id"] == "eni-a44ac7bed153431de"
    assert attach.missing(services("10.0.1.4"), {wanted["mac_address"]}) == []


def test_another_instance_with_the_same_disk_has_no_group() -> None:
    assert attach.missing(services("10.9.9.9"), set()) == []


def test_a_cluster_without_resources_gives_a_host_nothing_to_serve() -> None:
    assert saved_cib.parameters("<cib/>", HOSTS, {"10.0.1.4"}) == []


def test_an_interface_that_hosts_share_is_the_clusters() -> None:
    shared = saved_cib.parameters((PACEMAKER / "cib.xml").read_text(), HOSTS, {"10.0.1.4"})
    assert shared[0]["region"] == "eu-west-1"
    assert attach.missing(shared, set()) == []


def test_a_free_interface_is_attached() -> None:
    model, clock = Model(holder=None), VirtualClock()
    attach.attach(model.client(clock), clock, ENI, OWN, clock.now() + 60)
    assert model.interface.holder == OWN
    assert clock.now() < 1000 + model.attach_delay  # the link is what counts, not EC2's word


def test_the_former_instances_interface_is_attached_once_that_one_is_gone() -> None:
    model, clock = Model(holder="i-old"), VirtualClock()
    model.later(clock.now() + 20, lambda: model.set(clock.now(), status="available", attachment=None))
    attach.attach(model.client(clock), clock, ENI, OWN, clock.now() + 60)
    assert model.interface.holder == OWN
    assert [write.action for write in model.writes()] == [ATTACH]


def test_the_interface_of_a_running_instance_is_left_there() -> None:
    model, clock = Model(holder="i-old"), VirtualClock()
    with pytest.raises(MoveError, match=r"i-old.*it is never detached from a running instance"):
        attach.attach(model.client(clock), clock, ENI, OWN, clock.now() + 60)
    assert 1050 <= clock.now() <= 1060
    assert len(model.calls) <= 2 * 60 / attach.RETRY_SECONDS
    assert not model.writes()


def test_corosync_does_not_wait_for_an_attachment_that_ec2_refuses() -> None:
    model, clock = Model(holder=None, full=True), VirtualClock()
    with pytest.raises(MoveError, match="AttachmentLimitExceeded"):
        attach.attach(model.client(clock), clock, ENI, OWN, clock.now() + 60)
    assert clock.now() < 1010


@pytest.mark.parametrize(
    ("link", "applied", "levels", "reason"),
    [("ens6", 0, ["notice"], ""), ("ens6", 1, ["notice", "warning"], "no nft"), (None, 0, ["error"], "no link with")],
)
def test_the_data_path_is_applied_once_the_link_is_here(
    monkeypatch: pytest.MonkeyPatch, log: Recorder, link: Any, applied: int, levels: list[str], reason: str
) -> None:
    code, ran = (0, [["/bin/router", "apply"]]) if link else (1, [])
    attaches, to_ec2, run = Mock(), Mock(), Mock(return_value=subprocess.CompletedProcess([], applied, "", "no nft"))
    monkeypatch.setattr(session, "ec2_client", to_ec2)
    monkeypatch.setattr(
        imds, "find_instance_id", lambda service, seconds: seconds <= attach.INSTANCE_ID_SECONDS and OWN
    )
    monkeypatch.setattr(netconfig, "wait_for_link", lambda mac, deadline: link)
    monkeypatch.setattr(attach, "attach", attaches)
    monkeypatch.setattr(attach, "run", run)
    parameters = {**services("10.0.1.4")[0], "data_path": "/bin/router", "endpoint": "https://ec2.example"}
    assert attach.attach_and_wait(parameters, Deadline(60.0), log) == code
    assert attaches.call_args.args[2:4] == (parameters["interface_id"], OWN)
    assert [call.args[0] for call in run.call_args_list] == ran
    assert [level for level, _fields in log.lines] == levels
    assert reason in log.last().get("reason", "")
    assert (parameters["interface_id"] in log.last().get("next", "")) is (link is None)
    assert to_ec2.call_args.args[:2] == (parameters["region"], "https://ec2.example")
    assert to_ec2.call_args.kwargs == {"mac": parameters["mac_address"]}


@pytest.mark.parametrize("error", [None, ApiError("Timeout"), MoveError("another instance has it", "HolderAlive")])
def test_an_attachment_needs_no_data_path_and_its_failure_is_reported(
    monkeypatch: pytest.MonkeyPatch, log: Recorder, error: Exception | None
) -> None:
    monkeypatch.setattr(session, "ec2_client", Mock())
    monkeypatch.setattr(imds, "find_instance_id", lambda service, seconds: OWN)
    monkeypatch.setattr(netconfig, "wait_for_link", lambda mac, deadline: "ens6")
    monkeypatch.setattr(attach, "attach", Mock(side_effect=error))
    parameters = {"interface_id": ENI, "mac_address": "02:00:00:00:00:01", "region": "eu-west-1"}
    assert attach.attach_and_wait(parameters, Deadline(60.0), log) == bool(error)
    assert str(error or "") in log.last().get("reason", "")


def test_a_host_in_standby_is_not_replaced_by_its_group(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without the smaller capacity, the group would start another instance."""
    clients = {"ec2": Mock(), "autoscaling": Mock()}
    monkeypatch.setattr(session, "ec2_client", lambda *place: clients["ec2"])
    monkeypatch.setattr(session, "service_client", lambda name, *place: clients[name])
    monkeypatch.setattr(
        autoscaling, "find_instance_id", lambda asked, seconds: isinstance(asked, imds.Metadata) and OWN
    )
    monkeypatch.setattr(autoscaling, "read_status", lambda answer: ("running", set()))
    aws = autoscaling.Aws({"region": "eu-west-1"})
    aws.status(1.0)
    aws.enter_standby("nat-a", 1.0)
    aws.exit_standby("nat-a", 1.0)
    of_group = {"InstanceIds.member.1": OWN, "AutoScalingGroupName": "nat-a"}
    assert [call.args[0] for client in clients.values() for call in client.ask.call_args_list] == [
        {"Action": "DescribeInstanceStatus", "InstanceId.1": OWN, "IncludeAllInstances": "true"},
        {"Action": "EnterStandby", **of_group, "ShouldDecrementDesiredCapacity": "true"},
        {"Action": "ExitStandby", **of_group},
    ]


class Aws:
    """AWS with a group, on a clock of its own. answers: the last one for ever.

    member: of which group this host is, and how. Without it, the answers say that, and else how EC2 sees the instance.
    """

    def __init__(self, monkeypatch: pytest.MonkeyPatch, *answers: Any, member: Any = None) -> None:
        self.at = 0.0
        self.member = member
        self.answers = list(answers)
        self.moves: list[str] = []
        self.notes: list[str] = []
        monkeypatch.setattr(autoscaling.time, "monotonic", lambda: self.at)
        monkeypatch.setattr(autoscaling.time, "sleep", self._sleep)
        monkeypatch.setattr(autoscaling, "sees_others", lambda: self.at >= 5)
        monkeypatch.setattr(autoscaling, "is_idle", lambda: self.at >= 20)
        monkeypatch.setattr(autoscaling, "run", self._run)

    def _sleep(self, seconds: float) -> None:
        self.at += seconds

    def _run(self, argv: list[str], seconds: float) -> subprocess.CompletedProcess[str]:
        self.notes.append(argv[-1])
        return subprocess.CompletedProcess(argv, 0)

    def _answer(self, seconds: float) -> Any:
        answer = self.answers.pop(0) if len(self.answers) > 1 else self.answers[0]
        if isinstance(answer, ApiError):
            self.at += seconds
            raise answer
        return answer

    status = _answer

    def membership(self, seconds: float) -> Any:
        return self.member or self._answer(seconds)

    def own_id(self, seconds: float) -> str:
        return OWN

    def enter_standby(self, name: str, seconds: float) -> None:
        assert seconds >= 1.0
        self.moves.append(f"enter {name}")

    def exit_standby(self, name: str, seconds: float) -> None:
        self.moves.append(f"exit {name}")


RUNNING, STOPPED, TERMINATED = (("running", set()), ("stopping", set()), ("shutting-down", set()))
NO_ANSWER = ApiError("Timeout", "no answer in time")


@pytest.mark.parametrize(
    ("seen", "moves"),
    [
        ([STOPPED], ["enter nat-a"]),
        ([RUNNING, STOPPED], ["enter nat-a"]),
        ([RUNNING], ["enter nat-a"]),  # `poweroff` on the host itself
        ([TERMINATED], []),
        ([RUNNING, TERMINATED], []),
        ([*[RUNNING] * 5, TERMINATED], []),
        ([("stopping", {"instance-stop"})], []),
        ([("stopping", {"instance-retirement"})], []),
        ([("stopping", {"instance-reboot"})], ["enter nat-a"]),
        ([NO_ANSWER], []),
        ([NO_ANSWER, STOPPED], ["enter nat-a"]),
        ([NO_ANSWER, RUNNING], ["enter nat-a"]),
        ([*[RUNNING] * int(STALE_SECONDS / autoscaling.POLL_INTERVAL), TERMINATED], []),
    ],
)
def test_only_a_host_that_a_person_stops_enters_standby(
    seen: list[Any], moves: list[str], monkeypatch: pytest.MonkeyPatch, log: Recorder
) -> None:
    aws: Any = Aws(monkeypatch, *seen, member=("nat-a", "InService"))
    autoscaling.stop(aws, log)
    assert aws.moves == moves
    assert aws.notes == []  # a write would have Pacemaker plan anew while it hands the service over
    assert aws.at <= (0 if seen in ([STOPPED], [TERMINATED]) else autoscaling.STOP_SECONDS)
    assert bool(log.lines) == (bool(moves) or seen == [NO_ANSWER])
    assert all(("won't replace" if moves else "will replace") in fields["reason"] for _level, fields in log.lines)


@pytest.mark.parametrize("call", ["membership", "status", "enter_standby"])
def test_one_throttled_call_gets_no_stopped_instance_replaced(call: str, log: Recorder) -> None:
    results = {"membership": ("nat-a", "InService"), "status": STOPPED, "enter_standby": None}
    aws = Mock(**{f"{name}.return_value": result for name, result in results.items()})
    getattr(aws, call).side_effect = [ApiError("Throttling"), results[call]]
    autoscaling.stop(aws, log)
    assert "won't replace" in log.last()["reason"]


@pytest.mark.parametrize(("state", "text"), [("EnteringStandby", "won't replace"), ("Terminating", "will replace")])
def test_a_refusal_after_a_lost_response_is_read_back(state: str, text: str, log: Recorder) -> None:
    aws = Mock(**{"status.return_value": STOPPED})
    aws.membership.side_effect = [("nat-a", "InService"), ("nat-a", state)]
    aws.enter_standby.side_effect = [NO_ANSWER, ApiError("ValidationError")]
    autoscaling.stop(aws, log)
    assert text in log.last()["reason"]


def test_systemd_waits_for_the_calls_at_shutdown() -> None:
    [limit] = re.findall(r"TimeoutStopSec=(\d+)s", (ROOT / "roles/cluster/templates/group.service.j2").read_text())
    spot_checks = autoscaling.SPOT_CHECKS * (spot.CALL_SECONDS + autoscaling.POLL_INTERVAL)
    assert int(limit) > autoscaling.CALL_SECONDS + spot_checks + autoscaling.STOP_SECONDS


def test_a_node_without_a_group_makes_no_call(monkeypatch: pytest.MonkeyPatch, log: Recorder) -> None:
    aws: Any = Aws(monkeypatch, STOPPED, member=("", ""))
    autoscaling.stop(aws, log)
    assert (aws.moves, log.lines) == ([], [])


@pytest.mark.parametrize(
    ("seen", "moves", "lines"),
    [
        ([("nat-a", "Standby")], ["exit nat-a"], 1),
        ([("nat-a", "InService")], [], 0),
        ([("", "")], [], 0),
        ([NO_ANSWER, NO_ANSWER, ("nat-a", "EnteringStandby"), ("nat-a", "Standby")], ["exit nat-a"], 3),
    ],
)
def test_a_host_that_boots_leaves_standby(
    seen: list[Any], moves: list[str], lines: int, monkeypatch: pytest.MonkeyPatch, log: Recorder
) -> None:
    aws: Any = Aws(monkeypatch, *seen)
    autoscaling.boot(aws, log)
    assert aws.moves == moves
    assert aws.notes == [OWN]
    assert len([fields["reason"] for _level, fields in log.lines]) == lines


def test_an_unresponsive_group_is_polled_rarely_and_indefinitely(
    monkeypatch: pytest.MonkeyPatch, log: Recorder
) -> None:
    aws: Any = Aws(monkeypatch, *[NO_ANSWER] * 9, ("nat-a", "Standby"))
    pauses: list[float] = []
    monkeypatch.setattr(autoscaling.time, "sleep", pauses.append)
    autoscaling.boot(aws, log)
    assert pauses == [5, 10, 20, 40, 80, 160, 300, 300, 300]


@pytest.mark.parametrize(
    ("sees_others", "is_idle", "own_id", "writes"),
    [(True, True, OWN, True), (False, True, OWN, False), (True, False, OWN, False), (True, True, NO_ANSWER, False)],
)
def test_a_node_publishes_its_instance_id_only_to_a_complete_idle_cluster(
    monkeypatch: pytest.MonkeyPatch, sees_others: bool, is_idle: bool, own_id: Any, writes: bool
) -> None:
    """A write on a host that is alone would make the settings of an old image look newer."""
    run = Mock(**{"return_value.returncode": 0})
    monkeypatch.setattr(autoscaling, "sees_others", lambda: sees_others)
    monkeypatch.setattr(autoscaling, "is_idle", lambda: is_idle)
    monkeypatch.setattr(autoscaling, "run", run)
    assert autoscaling.publish_instance_id(Mock(**{"own_id.side_effect": [own_id]})) is writes
    note = f"crm_attribute --lifetime forever --name instance --update {OWN}"
    assert [" ".join(call.args[0]) for call in run.call_args_list] == [note] * writes


def test_answers_of_aws() -> None:
    described = ElementTree.fromstring(
        "<DescribeInstanceStatusResponse xmlns='http://ec2.amazonaws.com/doc/2016-11-15/'><instanceStatusSet><item>"
        "<eventsSet><item><code>instance-reboot</code><description>[Completed] A reboot</description></item><item>"
        "<code>instance-stop</code><description>The hardware fails</description></item></eventsSet>"
        "<instanceState><code>64</code><name>stopping</name></instanceState></item></instanceStatusSet>"
        "</DescribeInstanceStatusResponse>"
    )
    assert autoscaling.read_status(described) == ("stopping", {"instance-stop"})
    member = (
        "<member><AutoScalingGroupName>nat-a</AutoScalingGroupName><LifecycleState>Standby</LifecycleState></member>"
    )
    for inside, membership in ((member, ("nat-a", "Standby")), ("", ("", ""))):
        answer = f"<R xmlns='http://autoscaling.amazonaws.com/doc/2011-01-01/'><D><AutoScalingInstances>{inside}"
        found = ElementTree.fromstring(f"{answer}</AutoScalingInstances></D></R>")
        assert autoscaling.read_membership(found) == membership
    with pytest.raises(ApiError):
        autoscaling.read_status(ElementTree.fromstring("<DescribeInstanceStatusResponse/>"))


def test_a_host_reads_what_it_serves_from_its_disk(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(saved_cib, "CIB_FILE", str(PACEMAKER / "zones_cib.xml"))
    monkeypatch.setattr(saved_cib, "HOSTS_FILE", str(tmp_path / "hosts.json"))
    monkeypatch.setattr(Netlink, "addresses", lambda self: [Mock(ip="10.0.1.4")])
    assert saved_cib.read() == []
    for damaged in ("[", "[{}]", "null"):
        (tmp_path / "hosts.json").write_text(damaged)
        assert saved_cib.read() == []
    (tmp_path / "hosts.json").write_text(HOSTS)
    assert saved_cib.read() == services("10.0.1.4")


@pytest.mark.parametrize(("is_here", "brought", "code"), [(True, 1, 0), (False, 0, 0), (False, 1, 1)])
def test_a_boot_fails_while_an_interface_is_missing(
    monkeypatch: pytest.MonkeyPatch, is_here: bool, brought: int, code: int
) -> None:
    """So that systemd tries it again."""
    wanted, bring = services("10.0.1.4"), Mock(return_value=brought)
    monkeypatch.setattr(saved_cib, "read", lambda: wanted)
    monkeypatch.setattr(Netlink, "links", lambda self: [Mock(mac=wanted[0]["mac_address"] if is_here else None)])
    monkeypatch.setattr(attach, "attach_and_wait", bring)
    assert (attach.main(), bring.call_count) == (code, not is_here)
    assert all([type(each) for each in call.args] == [dict, Deadline, Log] for call in bring.call_args_list)
    assert all(call.args[1].at - call.args[1].began > attach.LINK_SECONDS for call in bring.call_args_list)


@pytest.mark.parametrize(
    ("job", "is_spot", "tells"),
    [("poweroff", False, True), ("halt", None, True), ("reboot", False, False), ("poweroff", True, False)],
)
def test_a_node_that_is_stopped_and_can_return_notifies_its_group(
    monkeypatch: pytest.MonkeyPatch, job: str, is_spot: bool | None, tells: bool
) -> None:
    stop, jobs = Mock(), {"systemctl list-jobs --plain --no-legend": f"812 {job}.target start waiting\n"}
    monkeypatch.setattr(saved_cib, "read", lambda: services("10.0.1.4"))
    monkeypatch.setattr(autoscaling, "run", lambda argv, seconds: Mock(stdout=jobs[" ".join(argv)]))
    monkeypatch.setattr(spot, "is_spot", Mock(side_effect=[None, is_spot, is_spot]))  # the first response is lost
    monkeypatch.setattr(autoscaling, "stop", stop)
    assert (autoscaling.main(["stop"]), stop.called) == (0, tells)
    monkeypatch.setattr(saved_cib, "read", list)  # a host without a cluster
    assert (autoscaling.main(["stop"]), stop.call_count) == (0, tells)


def test_a_new_host_waits_for_its_cluster_and_then_listens_for_notices(monkeypatch: pytest.MonkeyPatch) -> None:
    steps = Mock()
    monkeypatch.setattr(saved_cib, "read", Mock(side_effect=[[], services("10.0.1.4")]))
    monkeypatch.setattr(autoscaling.time, "sleep", steps.sleep)
    monkeypatch.setattr(autoscaling, "threading", steps)
    monkeypatch.setattr(autoscaling, "boot", steps.boot)
    assert autoscaling.main([]) == 0
    # Without the join, the end of the program would end the listening.
    assert [each[0] for each in steps.mock_calls] == ["sleep", "Thread", "Thread().start", "boot", "Thread().join"]
    steps.sleep.assert_called_once_with(min(autoscaling.RETRY_SECONDS))
    listens = steps.Thread.call_args.kwargs
    assert (listens["target"], [type(each) for each in listens["args"]]) == (spot.follow, [imds.Metadata, Log])

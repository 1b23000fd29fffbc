# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the drift check: its findings, repairs, schedule and reports."""

from __future__ import annotations

import os
import stat
import threading
import time
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from _evernat_core import drift
from _evernat_core.api import ApiError
from _evernat_core.routes import DeletedTarget
from evernat.health import reports
from evernat.pacemaker import ocf
from evernat.state import findings, flags
from evernat.util.deadline import Deadline
from evernat.watcher import agent
from evernat.watcher.agent import AGENT as WATCH
from evernat.watcher.checks import drift as checks_drift
from evernat.watcher.checks import drift_scan
from evernat.watcher.checks.drift_scan import DriftScanner, Outcome
from evernat.watcher.modes import eni
from tests.support.node.drift_ec2 import ENI, HERE, INTERFACE, OTHER, TABLE, TABLES, FakeEc2
from tests.support.node.fixtures import Recorder

WANTED = drift.Expected(ENI, "10.0.1.100", "eipalloc-0123456789abcdef0", ["sg-1", "sg-2"], [TABLE])


def seen(**changes: Any) -> drift.Observed:
    """What EC2 shows of an ENI that is as it should be, but for the changes."""
    sound = {
        "source_dest_check": False,
        "attachment_id": "eni-attach-1",
        "instance_id": HERE,
        "delete_on_termination": False,
        "elastic_ip": WANTED.elastic_ip,
        "groups": ["sg-2", "sg-1"],
        "routes": {TABLE: ENI},
    }
    return drift.Observed(**{**sound, **changes})


def kinds(**changes: Any) -> list[str]:
    return [finding.kind for finding in drift.compare(WANTED, seen(**changes), HERE)]


def test_nothing_is_found_where_all_is_as_it_should_be() -> None:
    assert kinds() == []


def test_a_value_without_an_expectation_is_not_checked() -> None:
    assert drift.compare(drift.Expected(ENI, "10.0.1.100", tables=[TABLE]), seen(), HERE) == []


@pytest.mark.parametrize(
    ("changes", "kind", "in_reason"),
    [
        ({"source_dest_check": True}, "source_dest_check", "source/dest check is on"),
        ({"delete_on_termination": True}, "delete_on_termination", "DeleteOnTermination is on"),
        ({"elastic_ip": ""}, "elastic_ip", "no Elastic IP"),
        ({"elastic_ip": "eipalloc-9"}, "elastic_ip", "eipalloc-9"),
        ({"groups": ["sg-1"]}, "security_groups", "sg-1, and should include sg-1, sg-2"),
        ({"groups": []}, "security_groups", "none"),
        ({"routes": {TABLE: "nat-1"}}, "route", "points to nat-1"),
        ({"routes": {TABLE: ""}}, "route", "is missing"),
        ({"routes": {TABLE: DeletedTarget("nat-1")}}, "route", "points to nat-1 (a blackhole)"),
        ({"routes": {}}, "deleted_table", "no longer exists"),
        ({"instance_id": ""}, "attachment", "as detached"),
        ({"instance_id": OTHER}, "attachment", f"attached to {OTHER}"),
    ],
)
def test_each_drift_is_found_by_its_name(changes: dict[str, Any], kind: str, in_reason: str) -> None:
    (finding,) = drift.compare(WANTED, seen(**changes), HERE)
    assert (finding.kind, in_reason in finding.reason) == (kind, True)


@pytest.mark.parametrize("target", ["natGatewayId>nat-1", "networkInterfaceId>eni-9", "gatewayId>vgw-1"])
def test_a_route_to_what_is_gone_cuts_the_clients_off(target: str) -> None:
    """A deleted NAT gateway, or the interface of a host that was terminated."""
    for state, is_critical in (("blackhole", True), ("active", False)):
        led = TABLES.replace(f"<instanceId>{HERE}</instanceId>", "").replace(
            f"<networkInterfaceId>{ENI}</networkInterfaceId>",
            f"<{target}</{target.partition('>')[0]}><state>{state}</state>",
        )
        (finding,) = account_of(FakeEc2(DescribeRouteTables=led)).find()
        assert (finding.cuts_off, reports.cuts_off(finding.reason)) == (is_critical, is_critical), finding.reason


def test_clients_that_are_led_to_the_internet_gateway_are_cut_off() -> None:
    """They have no public address."""
    (finding,) = drift.compare(WANTED, seen(routes={TABLE: "igw-1"}), HERE)
    assert finding.cuts_off


def test_the_own_interface_may_be_called_gone_while_it_moves() -> None:
    assert kinds(routes={TABLE: DeletedTarget(ENI)}) == []


def test_drift_that_blocks_the_clients_is_reported_first() -> None:
    """Pacemaker keeps 200 characters, by which the other host judges."""
    found = drift.compare(WANTED, seen(groups=[f"sg-other{number}" for number in range(40)], routes={TABLE: ""}), HERE)
    assert [reports.cuts_off(reason) for reason in drift.reasons(found)] == [True, False]
    assert reports.cuts_off("; ".join(drift.reasons(found))[:200])


def test_a_resource_without_an_expectation_is_not_read() -> None:
    wanted = drift.Expected(ENI, "10.0.1.100")
    assert drift.compare(wanted, seen(elastic_ip="", groups=[], routes={}), HERE) == []


def calls(allowed: list[str], **changes: Any) -> list[Any]:
    return [dict(call) for call, _unused in drift.calls(drift.compare(WANTED, seen(**changes), HERE), allowed)]


def test_nothing_is_put_right_unless_it_is_allowed() -> None:
    assert calls([], source_dest_check=True, elastic_ip="", routes={TABLE: ""}) == []
    assert calls(["route"], source_dest_check=True, elastic_ip="") == []


def test_the_calls_that_put_things_right() -> None:
    modify = {"Action": "ModifyNetworkInterfaceAttribute", "NetworkInterfaceId": ENI}
    route = {"RouteTableId": TABLE, "DestinationCidrBlock": "0.0.0.0/0", "NetworkInterfaceId": ENI}
    everything = list(drift.REPAIRABLE_KINDS)
    assert calls(everything, source_dest_check=True) == [{**modify, "SourceDestCheck.Value": "false"}]
    attachment = {"Attachment.AttachmentId": "eni-attach-1", "Attachment.DeleteOnTermination": "false"}
    assert calls(everything, delete_on_termination=True) == [{**modify, **attachment}]
    assert calls(everything, routes={TABLE: ""}) == [{"Action": "CreateRoute", **route}]
    assert calls(everything, routes={TABLE: "nat-1"}) == [{"Action": "ReplaceRoute", **route}]
    (associate,) = calls(everything, elastic_ip="")
    assert associate == {
        "Action": "AssociateAddress",
        "AllocationId": WANTED.elastic_ip,
        "NetworkInterfaceId": ENI,
        "PrivateIpAddress": "10.0.1.100",
        "AllowReassociation": "false",
    }


@pytest.mark.parametrize(
    "changes",
    [{"elastic_ip": "eipalloc-9"}, {"groups": []}, {"routes": {}}, {"instance_id": OTHER}, {"instance_id": ""}],
)
def test_an_operators_change_is_never_overwritten(changes: dict[str, Any]) -> None:
    assert calls(list(drift.REPAIRABLE_KINDS), **changes) == []


def account_of(client: FakeEc2, *allowed: str) -> DriftScanner:
    connect: Any = lambda: (client, lambda timeout: HERE)  # noqa: E731
    own: Any = SimpleNamespace(interface_id=ENI)
    return DriftScanner(WANTED, allowed, connect, partial(eni.dry_run_takeover, own))


def test_a_check_makes_five_filtered_calls() -> None:
    client = FakeEc2()
    outcome = account_of(client).scan()
    assert (outcome.found, outcome.trouble) == ([], "")
    assert client.asked == [
        {
            "Action": "DescribeNetworkInterfaces",
            "Filter.1.Name": "network-interface-id",
            "Filter.1.Value.1": ENI,
            "Filter.2.Name": "private-ip-address",
            "Filter.2.Value.1": "10.0.1.100",
        },
        {"Action": "DescribeRouteTables", "Filter.1.Name": "vpc-id", "Filter.1.Value.1": "vpc-1"},
        {"Action": "DescribeNetworkAcls", "Filter.1.Name": "vpc-id", "Filter.1.Value.1": "vpc-1"},
        {
            "Action": "DescribeSecurityGroups",
            "Filter.1.Name": "group-id",
            "Filter.1.Value.1": "sg-1",
            "Filter.1.Value.2": "sg-2",
        },
        {"Action": "DescribeSubnets", "Filter.1.Name": "subnet-id", "Filter.1.Value.1": "subnet-1"},
    ]


@pytest.mark.parametrize("action", ["DescribeNetworkInterfaces", "DescribeRouteTables"])
def test_an_api_error_is_no_finding(action: str) -> None:
    client = FakeEc2(**{action: ApiError("RequestLimitExceeded", "slow down")})
    outcome = account_of(client, *drift.REPAIRABLE_KINDS).scan()
    assert outcome.found is None
    assert "RequestLimitExceeded" in outcome.trouble
    assert set(client.actions()) <= {"DescribeNetworkInterfaces", "DescribeRouteTables"}


@pytest.mark.parametrize(
    ("error", "trouble"),
    [
        (59.0, ""),
        (-59.0, ""),
        (600.4, "this node's clock is 10 min behind EC2's"),
        (-86400.0, "this node's clock is 1440 min ahead of EC2's"),
    ],
)
def test_a_wrong_clock_is_reported_but_is_no_finding(error: float, trouble: str) -> None:
    client = FakeEc2()
    client.clock_error = error
    outcome = account_of(client).scan()
    assert (outcome.found, outcome.trouble, outcome.clock) == ([], "", trouble)
    assert account_of(client).scan_from_standby().clock == trouble
    assert account_of(client).dry_run() == trouble


def test_a_route_table_without_an_id_is_an_error_and_no_finding() -> None:
    made = account_of(FakeEc2(DescribeRouteTables=TABLES.replace("routeTableId", "other")))
    assert made.scan().trouble.startswith("BadAnswer")
    with pytest.raises(ApiError, match="BadAnswer"):
        made.dry_run()


def test_an_interface_that_is_not_shown_is_an_error_and_no_finding() -> None:
    assert account_of(FakeEc2(DescribeNetworkInterfaces="<R/>")).scan().found is None


def test_a_repair_is_followed_by_another_check() -> None:
    on = INTERFACE.replace("<sourceDestCheck>false", "<sourceDestCheck>true")
    client = FakeEc2(DescribeNetworkInterfaces=on)
    outcome = account_of(client, "source_dest_check").scan()
    reads = [f"Describe{each}" for each in SHOWN]
    assert client.actions() == [*reads, "ModifyNetworkInterfaceAttribute", *reads]
    assert [finding.kind for finding in outcome.found or []] == ["source_dest_check"]  # as EC2 still shows it
    assert outcome.repaired == [f"cut-off: [source_dest_check] {drift.SOURCE_DEST_CHECK_MESSAGE}"]
    shown = iter([on, INTERFACE])

    def ask(parameters: dict[str, str], timeout: float) -> Any:
        if parameters["Action"] == "DescribeNetworkInterfaces":
            client.answers["DescribeNetworkInterfaces"] = next(shown)
        return FakeEc2.ask(client, parameters, timeout)

    client.ask = ask
    assert account_of(client, "source_dest_check").scan().found == []


def test_a_refused_repair_is_reported_with_the_finding() -> None:
    on = INTERFACE.replace("<sourceDestCheck>false", "<sourceDestCheck>true")
    denied = ApiError("UnauthorizedOperation", "not you")
    outcome = account_of(
        FakeEc2(DescribeNetworkInterfaces=on, ModifyNetworkInterfaceAttribute=denied), "source_dest_check"
    ).scan()
    assert [finding.kind for finding in outcome.found or []] == ["source_dest_check"]
    assert outcome.repaired == []
    assert outcome.trouble == "ModifyNetworkInterfaceAttribute: UnauthorizedOperation: not you"


def test_the_dry_run_tries_each_allowed_repair() -> None:
    client = FakeEc2()
    client.dry_run = Mock()
    account_of(client).dry_run()
    account_of(client, *drift.REPAIRABLE_KINDS).dry_run()
    assert client.actions() == ["DescribeNetworkInterfaces", "DescribeRouteTables"] * 2, "nothing is changed"
    assert [each.args[0]["Action"] for each in client.dry_run.call_args_list] == [
        "ModifyNetworkInterfaceAttribute",
        "ModifyNetworkInterfaceAttribute",
        "AssociateAddress",
        "CreateRoute",
    ]
    with pytest.raises(ApiError, match="UnauthorizedOperation"):
        account_of(FakeEc2(DescribeRouteTables=ApiError("UnauthorizedOperation"))).dry_run()


@pytest.mark.parametrize(
    ("answers", "trouble"),
    [
        ({}, ""),
        ({"attach": ApiError("InvalidNetworkInterface.InUse")}, ""),  # the other host has it
        ({"attach": ApiError("UnauthorizedOperation", "no")}, "UnauthorizedOperation: no"),
        ({"DescribeNetworkInterfaces": ApiError("OperationNotPermitted", "no")}, "OperationNotPermitted: no"),
        ({"DescribeNetworkInterfaces": "<R/>"}, "InvalidNetworkInterfaceID.NotFound: EC2 shows no"),
    ],
)
def test_the_standby_dry_runs_the_first_call_of_a_failover(answers: dict[str, Any], trouble: str) -> None:
    client = FakeEc2(**answers)
    outcome = account_of(client).scan_from_standby()
    assert outcome.found == []
    assert outcome.trouble.startswith(f"this node could not take over: {trouble}" if trouble else "")
    assert bool(outcome.trouble) == bool(trouble)


def test_a_default_route_that_leads_elsewhere_is_named() -> None:
    elsewhere = TABLES.replace(f"<networkInterfaceId>{ENI}</networkInterfaceId>", "").replace(
        f"<instanceId>{HERE}</instanceId>", "<natGatewayId>nat-1</natGatewayId>"
    )
    (finding,) = account_of(FakeEc2(DescribeRouteTables=elsewhere)).scan().found or []
    assert "points to nat-1" in finding.reason


def test_a_repair_that_is_refused_keeps_no_other_one_back() -> None:
    wrong = INTERFACE.replace(">false<", ">true<").replace(WANTED.elastic_ip, "")
    client = FakeEc2(DescribeNetworkInterfaces=wrong, ModifyNetworkInterfaceAttribute=ApiError("UnauthorizedOperation"))
    outcome = account_of(client, *drift.REPAIRABLE_KINDS).scan()
    changes = [action for action in client.actions() if not action.startswith("Describe")]
    assert (changes, len(outcome.repaired)) == (["ModifyNetworkInterfaceAttribute"] * 2 + ["AssociateAddress"], 1)


def test_a_repair_is_reported_although_ec2_is_silent_afterwards() -> None:
    client = FakeEc2(DescribeNetworkInterfaces=INTERFACE.replace("<sourceDestCheck>false", "<sourceDestCheck>true"))

    def ask(parameters: dict[str, str], timeout: float) -> Any:
        assert 0 < timeout <= drift_scan.CHECK_SECONDS
        if "ModifyNetworkInterfaceAttribute" in client.actions():
            raise ApiError("Timeout", "no answer")
        return FakeEc2.ask(client, parameters, timeout)

    client.ask = ask
    outcome = account_of(client, "source_dest_check").scan()
    assert (len(outcome.repaired), len(outcome.found), outcome.trouble) == (1, 1, "Timeout: no answer")


def test_a_secondary_address_is_found_by_the_mac_and_has_an_elastic_ip_of_its_own() -> None:
    item = (
        "<item><privateIpAddress>{}</privateIpAddress><association><allocationId>{}</allocationId></association></item>"
    )
    items = item.format("10.0.1.4", "eipalloc-9") + item.format(WANTED.private_ip, WANTED.elastic_ip)
    shown = INTERFACE.replace(WANTED.elastic_ip, "eipalloc-9")
    shown = shown.replace("<vpcId>", f"<privateIpAddressesSet>{items}</privateIpAddressesSet><vpcId>")
    client = FakeEc2(DescribeNetworkInterfaces=shown)
    assert DriftScanner(WANTED, (), lambda: (client, lambda timeout: HERE), Mock(), "02:00:00:00:00:01").find() == []
    assert client.asked[0]["Filter.2.Value.1"] == "02:00:00:00:00:01"


def test_the_standby_dry_runs_as_itself_and_reports_what_would_slow_a_failover() -> None:
    client, dry_run = FakeEc2(), Mock(return_value=[drift.Finding("route", "slower")])
    outcome = DriftScanner(WANTED, (), lambda: (client, lambda timeout: HERE), dry_run).scan_from_standby()
    assert (outcome.found, dry_run.call_args.args[:2]) == (dry_run.return_value, (client, HERE))


@pytest.mark.parametrize("way", ["scan", "find", "dry_run", "scan_from_standby"])
def test_all_calls_of_a_check_share_its_deadline(way: str) -> None:
    client, given = FakeEc2(DescribeNetworkInterfaces=INTERFACE.replace(">false<", ">true<")), []

    def ask(parameters: dict[str, str], timeout: float) -> Any:
        given.append(timeout)
        return FakeEc2.ask(client, parameters, timeout)

    client.ask = client.dry_run = ask
    connected = client, lambda timeout: given.append(timeout) or HERE
    made = DriftScanner(
        WANTED,
        drift.REPAIRABLE_KINDS,
        lambda: connected,
        lambda *told: given.append(told[2]) or [],
        now=lambda: 1000.0 + len(given),
    )
    getattr(made, way)()
    assert given == [20 - second for second in range(max(3, len(given)))]


# when it looks, and what it tells

FIRST = 160.0  # seconds after which a standby has looked once
SHOWN = ("NetworkInterfaces", "RouteTables", "NetworkAcls", "SecurityGroups", "Subnets")  # in a look
SERVING = 90.0  # the same of the host that serves


class Looks:
    """A check whose looks end at once, on a clock of the test's."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch, folder: Path, log: Recorder) -> None:
        monkeypatch.setattr(findings, "FINDINGS_FILE", f"{folder}/{{}}.{{}}")
        self.outcome = Outcome([])
        self.now = 1000.0
        self.looks = self.rehearsals = 0
        self.rehearsal = Outcome([])
        self.check = checks_drift.DriftCheck(
            ENI,
            300,
            self._look,
            self._rehearse,
            log,
            lambda: self.now,
            lambda low, high: high,  # type: ignore[arg-type]
        )

    def _look(self) -> Outcome:
        self.looks += 1
        return self.outcome

    def _rehearse(self) -> Outcome:
        self.rehearsals += 1
        return self.rehearsal

    def run(self, seconds: float, here: bool = True) -> None:
        """Rounds of 10 s."""
        for _unused in range(int(seconds / 10)):
            self.check.tick(here)
            if self.check._background.thread is not None:
                self.check._background.thread.join()
                self.check.tick(here)
            self.now += 10

    def told(self) -> list[str]:
        return [drift.without_kinds(each) for each in findings.read(ENI)]

    def trouble(self) -> list[str]:
        return findings.read(ENI, findings.EC2_ERROR)


@pytest.fixture
def looks(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, log: Recorder) -> Looks:
    return Looks(monkeypatch, tmp_path, log)


def found(*reasons: str) -> Outcome:
    return Outcome([drift.Finding("source_dest_check", reason) for reason in reasons])


def test_the_active_node_checks_once_a_minute_at_most(looks: Looks) -> None:
    looks.run(70)
    assert looks.looks == 0  # the ENI has only just come
    looks.run(20)
    assert looks.looks == 1
    looks.run(3600)
    assert 3600 / 90 <= looks.looks <= 1 + 3600 / 60


@pytest.mark.parametrize("flag", [flags.LEAVING, flags.ARRIVING])
def test_a_switchover_that_is_rolled_back_leaves_no_finding(looks: Looks, monkeypatch, tmp_path, flag: str) -> None:
    monkeypatch.setattr(flags, "FLAG_FILE", f"{tmp_path}/flag-{{}}.{{}}")

    def scan_during_a_switchover() -> Outcome:
        flags.Flag(ENI, flag).set()
        return found("the Elastic IP is elsewhere")

    looks.check._scan = scan_during_a_switchover
    looks.run(110)
    assert flags.Flag(ENI, flag).is_set()
    assert looks.told() == []
    looks.run(checks_drift.MAX_SWITCHOVER_SECONDS)  # a flag that nobody clears hides nothing for long
    assert looks.told() == ["the Elastic IP is elsewhere"]


def test_clients_that_changed_their_habit_are_looked_after_at_once(looks: Looks) -> None:
    looks.run(SERVING)
    before = looks.looks
    looks.run(20)
    looks.check.run_now()
    looks.run(20)
    assert looks.looks == before + 1
    for _unused in range(360):  # whoever cries all the time is no reason to be throttled
        looks.check.run_now()
        looks.run(10)
    assert looks.looks <= before + 1 + 3600 / 30
    looks.run(10, here=False)
    rehearsals = looks.rehearsals
    looks.check.run_now()
    looks.run(80, here=False)
    assert looks.rehearsals == rehearsals


def test_an_ec2_that_throttles_is_asked_less(looks: Looks) -> None:
    looks.outcome = Outcome(None, "RequestLimitExceeded")
    looks.run(3600)
    assert looks.looks <= 2 + 3600 / 300


def test_the_standby_dry_runs_a_failover(looks: Looks, log: Recorder) -> None:
    looks.run(3600, here=False)
    assert looks.looks == 0
    assert 1 <= looks.rehearsals <= 1 + 3600 / 300
    assert looks.trouble() == log.lines == []
    looks.rehearsal = Outcome([], "this node could not take over: UnauthorizedOperation")
    looks.run(400, here=False)
    assert looks.trouble() == ["this node could not take over: UnauthorizedOperation"]
    assert looks.told() == []  # no monitor says anything of it
    assert looks.check.has_trouble()
    assert len(log.lines) == 1
    looks.rehearsal = Outcome([])
    looks.run(400, here=False)
    assert looks.trouble() == []
    assert not looks.check.has_trouble()


def test_rights_that_are_lacking_are_a_note_and_no_finding(looks: Looks, log: Recorder) -> None:
    """No monitor complains, and no verification fails: the role of an earlier release has all that a move needs."""
    looks.outcome = Outcome([], lacking="this instance's IAM role may not call ec2:DescribeNetworkAcls")
    looks.run(600)
    assert looks.told() == looks.trouble() == []
    assert findings.read(ENI, checks_drift.PERMISSIONS_KIND) == [looks.outcome.lacking]
    assert len(log.lines) == 1
    looks.check.close()
    assert findings.read(ENI, checks_drift.PERMISSIONS_KIND) == []


def test_a_dry_run_that_ec2_did_not_answer_is_repeated_soon(looks: Looks) -> None:
    """And only once: an API that stays away is not asked more often."""
    looks.rehearsal = Outcome([], "this node could not take over: Timeout: no answer")
    looks.run(FIRST, here=False)
    assert (looks.rehearsals, looks.check.has_trouble()) == (1, True)
    looks.run(80, here=False)
    assert looks.rehearsals == 2
    looks.run(200, here=False)
    assert looks.rehearsals == 2
    looks.rehearsal = Outcome([])
    looks.run(200, here=False)
    assert not looks.check.has_trouble()


def test_a_finding_is_identified_by_its_kind(looks: Looks) -> None:
    looks.outcome = found("the check is on")
    looks.run(FIRST)
    assert looks.check.finds("source_dest_check")
    assert not looks.check.finds("elastic_ip")
    looks.run(10, here=False)
    assert not looks.check.finds("source_dest_check")


def test_a_finding_is_reported_until_it_clears_and_logged_once(looks: Looks, log: Recorder) -> None:
    looks.outcome = found("the check is on")
    looks.run(1200)
    assert looks.told() == ["the check is on"]
    looks.outcome = found()
    looks.run(600)
    assert looks.told() == []
    assert [fields for _unused, fields in log.lines] == [
        {"action": "check", "found": "the check is on"},
        {"action": "check", "gone": "the check is on"},
    ]


def test_a_recent_change_is_checked_again_soon(looks: Looks) -> None:
    looks.outcome = found("the route is missing")  # as while a pair is being built
    looks.run(FIRST)
    assert looks.told() == ["the route is missing"]
    looks.outcome = found()
    looks.run(80)
    assert looks.told() == []


def test_a_repair_is_checked_again_soon(looks: Looks) -> None:
    looks.outcome = Outcome([], repaired=["the check is on"])
    looks.run(3600)
    assert looks.looks > 55  # else each 72 s


def test_while_ec2_is_silent_the_last_finding_holds_and_is_then_marked_as_old(looks: Looks, log: Recorder) -> None:
    looks.outcome = found("the check is on")
    looks.run(FIRST)
    looks.outcome = Outcome(None, "Timeout: no answer")
    looks.run(600)
    assert looks.told() == ["the check is on"]
    looks.run(600)
    (reason,) = looks.told()
    assert reason == "EC2 has not answered for more than 900 s; last seen: the check is on"
    assert [fields["reason"] for _unused, fields in log.lines if "reason" in fields] == ["Timeout: no answer"]
    looks.outcome = found("the check is on")
    looks.run(600)
    assert looks.told() == ["the check is on"]


def test_all_results_of_a_check_are_logged(looks: Looks, log: Recorder) -> None:
    for looks.outcome in (found("a", "b"), Outcome([], repaired=["c", "d"])):
        looks.run(SERVING)
    told = [f"{key} {text}" for _level, fields in log.lines for key, text in fields.items() if key != "action"]
    assert told == ["found a", "found b", "repaired c", "repaired d", "gone a", "gone b"]


def test_a_repair_is_logged_although_its_finding_never_stood(looks: Looks, log: Recorder) -> None:
    looks.outcome = Outcome([], repaired=["the check is on"])
    looks.run(SERVING)
    assert [fields for _unused, fields in log.lines] == [{"action": "check", "repaired": "the check is on"}]
    assert looks.told() == []


def test_a_silent_ec2_alone_is_never_reported(looks: Looks, log: Recorder) -> None:
    looks.outcome = Outcome(None, "Timeout: no answer")
    looks.run(7200)
    assert looks.told() == []
    assert looks.trouble() == ["Timeout: no answer"]
    assert len(log.lines) == 1


def test_findings_leave_with_the_interface(looks: Looks) -> None:
    looks.outcome = found("the check is on")
    looks.run(FIRST)
    looks.run(10, here=False)
    assert looks.told() == []
    looks.run(60)
    assert looks.told() == []  # not before a look of its own
    looks.run(30)
    assert looks.told() == ["the check is on"]
    looks.check.close()
    assert looks.told() == []


def test_the_findings_of_an_earlier_daemon_are_removed(looks: Looks) -> None:
    findings.write(ENI, ["old"])
    looks.run(10, here=False)
    assert looks.told() == []


def test_a_hung_check_delays_no_round(monkeypatch: pytest.MonkeyPatch, tmp_path: Path, log: Recorder) -> None:
    monkeypatch.setattr(findings, "FINDINGS_FILE", f"{tmp_path}/{{}}.{{}}")
    begun: list[float] = []
    has_begun = threading.Event()

    def hang() -> Outcome:
        begun.append(time.monotonic())
        has_begun.set()
        time.sleep(30)
        return Outcome([])

    check = checks_drift.DriftCheck(ENI, 0, hang, hang, log, share=lambda low, high: 0.0)  # type: ignore[arg-type]
    began = time.monotonic()
    for _unused in range(20):
        check.tick(True)
    assert time.monotonic() - began < 10
    assert has_begun.wait(60)
    assert len(begun) == 1


def test_a_fault_of_ours_ends_no_watcher(looks: Looks, log: Recorder) -> None:
    def fail() -> Outcome:
        raise RuntimeError("a bug")

    looks.check._scan = fail
    looks.run(600)
    assert looks.told() == []
    assert [fields["reason"] for _unused, fields in log.lines] == ["RuntimeError: a bug"]


def test_the_file_is_readable_only_by_root_and_a_full_disk_is_logged_once(looks: Looks, log: Recorder) -> None:
    looks.outcome = found("the check is on")
    looks.run(FIRST)
    path = findings.FINDINGS_FILE.format(ENI, findings.DRIFT)
    assert stat.S_IMODE(os.stat(path).st_mode) == 0o600
    findings_write, findings.write = findings.write, no_space
    try:
        looks.outcome = found("another")
        looks.run(300)
    finally:
        findings.write = findings_write
    assert (
        len([1 for _unused, fields in log.lines if "could not be written" in fields.get("reason", "")]) <= 1 + 300 / 60
    )
    looks.run(600)
    assert looks.told() == ["another"]


def no_space(*arguments: Any) -> None:
    raise OSError(28, "No space left on device")


def test_a_wrong_clock_is_a_note_of_its_own_and_no_trouble(looks: Looks) -> None:
    looks.outcome = Outcome([], clock="10 min behind")
    looks.run(SERVING)
    assert (findings.read(ENI, findings.CLOCK_SKEW), looks.trouble(), looks.check.has_trouble()) == (
        ["10 min behind"],
        [],
        False,
    )


def test_an_urgent_request_causes_one_check(looks: Looks) -> None:
    looks.check.run_now()
    looks.run(70)
    assert looks.looks == 1


def test_the_standby_checks_again_soon_after_a_finding_appears_or_clears(looks: Looks) -> None:
    for looks.rehearsal in (found("it would be slow"), found()):
        before = looks.rehearsals
        while looks.rehearsals == before:
            looks.run(10, here=False)
        looks.run(70, here=False)
        assert looks.rehearsals == before + 2


# in the agent


def settings_of(**changes: str) -> Any:
    given = {
        "mac_address": "02:00:00:00:00:01",
        "private_ip": "10.0.1.100",
        "region": "eu-west-1",
        "interface_id": ENI,
        **changes,
    }
    return WATCH.settings_of({f"OCF_RESKEY_{name}": value for name, value in given.items()})


def test_the_parameters_of_the_check() -> None:
    settings = settings_of(check_interval="300", repair_drift="route, elastic_ip", route_tables=f"{TABLE},{TABLE}")
    assert settings.repair_drift == ["route", "elastic_ip"]
    assert settings.route_tables == [TABLE, TABLE]
    with pytest.raises(ocf.Failure, match="source_dest_check, delete_on_termination, elastic_ip, route"):
        settings_of(repair_drift="everything")


@pytest.mark.parametrize(("interval", "level", "asked"), [("300", 10, 1), ("0", 10, 0), ("300", 0, 0)])
def test_validate_asks_for_the_rights_of_a_check_that_is_on(
    monkeypatch: pytest.MonkeyPatch, log: Recorder, interval: str, level: int, asked: int
) -> None:
    rehearsals: list[int] = []

    class Denied:
        def dry_run(self) -> str:
            rehearsals.append(1)
            raise ApiError("UnauthorizedOperation", "ec2:DescribeRouteTables")

    monkeypatch.setattr(drift_scan, "build_scanner", lambda settings: Denied())
    environ = {"OCF_CHECK_LEVEL": str(level)}
    call = ocf.Call("validate-all", environ, settings_of(check_interval=interval), Deadline(5), log)  # type: ignore[arg-type]
    if asked:
        with pytest.raises(ocf.Failure, match="DescribeRouteTables"):
            agent.validate_all(call)
    else:
        assert agent.validate_all(call) == ocf.OCF_SUCCESS
    assert len(rehearsals) == asked

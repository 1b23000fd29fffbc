# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat measure` in multi-AZ times EC2's steps and always restores the Elastic IP."""

from __future__ import annotations

import json
import platform
import signal
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from _evernat_core.api import ApiError
from evernat import __version__
from evernat.cli.measure import command, eip
from evernat.cli.measure.command import Refused, choose, summary, table
from evernat.cli.measure.eip import STEP_DESCRIPTIONS, Measurement
from evernat.kernel.netconfig import HostError
from evernat.pacemaker.names import Service
from evernat.resources.eip.association import Association
from evernat.resources.eip.routes import ACTIVE, Route, Target

OURS = {"interface_id": "eni-1", "private_ip": "10.0.1.20"}
SETTINGS = SimpleNamespace(
    **OURS, allocation_id="eipalloc-1", public_ip="198.51.100.1", route_tables=["rtb-1", "rtb-2"], region="eu-west-1"
)
CALL, EFFECT = 0.1, 1.0


class Aws:
    """One Elastic IP, whose packets follow a second later. `errors`: what the next calls raise."""

    def __init__(self) -> None:
        self.time = 0.0
        self.holder: dict[str, str] = dict(OURS)
        self.number = 1
        self.flows_from = 0.0
        self.flowed = True
        self.errors: list[ApiError] = []
        self.routes: list[str] = []
        self.bypassed: list[str] = []
        self.rehearsed: list[str] = []
        self.ec2 = SimpleNamespace(
            dry_run=Mock(side_effect=lambda call, timeout: self.rehearsed.append(call["Action"]))
        )

    def _call(self) -> None:
        self.time += CALL
        if self.errors:
            raise self.errors.pop(0)

    def ask(self, call, timeout):
        assert call["Action"] == "CreateTags"
        self.time += 3 * CALL

    def describe(self, timeout: float) -> Association:
        self._call()
        return Association("eipalloc-1", f"eipassoc-{self.number}" if self.holder else "", **self.holder)

    def _change(self, holder: dict[str, str]) -> None:
        self._call()
        self.flowed, self.holder = bool(self.holder), holder
        self.flows_from = self.time + EFFECT

    def disassociate(self, association_id: str, timeout: float) -> None:
        assert association_id == f"eipassoc-{self.number}"
        assert timeout > CALL
        self._change({})

    def associate(self, interface_id: str, private_ip: str, timeout: float) -> str:
        assert not self.holder
        assert timeout > CALL
        self.number += 1
        self._change({"interface_id": interface_id, "private_ip": private_ip})
        return f"eipassoc-{self.number}"

    def read_routes(self, tables, timeout):
        return {Route(table): Target(ACTIVE, "" if table in self.bypassed else "eni-1") for table in tables}

    def put_route(self, route: Route, interface_id: str, timeout: float) -> None:
        assert interface_id == "eni-1"
        self._call()
        self.routes.append(route.table)

    def flows(self) -> bool:
        """A packet that gets no answer costs some time."""
        flows = bool(self.holder) if self.time >= self.flows_from else self.flowed
        self.time += 0.001 if flows else 0.2
        return flows

    def sleep(self, seconds: float) -> None:
        self.time += seconds


@pytest.fixture
def aws() -> Aws:
    return Aws()


@pytest.fixture
def subject(aws: Aws) -> Measurement:
    client: Any = aws
    settings: Any = SETTINGS
    return Measurement("nat-a", settings, client, aws.flows, lambda: aws.time, aws.sleep)


def test_a_run_finds_out_what_ec2_takes(aws: Aws, subject: Measurement) -> None:
    took = subject.move_off_and_on()
    assert set(took) == set(STEP_DESCRIPTIONS)
    assert took["call"] == pytest.approx(CALL)
    assert took["off"] == pytest.approx(EFFECT, abs=0.06)
    assert took["on"] == pytest.approx(EFFECT, abs=0.13)
    assert [took[step] for step in ("route", "release", "tag")] == pytest.approx([CALL, CALL, 3 * CALL])
    assert aws.holder == OURS
    assert aws.routes == SETTINGS.route_tables


def test_a_route_to_a_gateway_stays(aws, subject):
    aws.bypassed = ["rtb-1"]
    subject.move_off_and_on()
    assert aws.routes == ["rtb-2"]


def test_without_interrupt_ec2_is_only_asked_whether_it_would(aws: Aws, subject: Measurement) -> None:
    subject.dry_run()
    assert aws.rehearsed == ["CreateTags", "DisassociateAddress", "AssociateAddress", "ReplaceRoute", "ReplaceRoute"]
    assert aws.number == 1
    _tag, _off, on, *routes = (each.args[0] for each in aws.ec2.dry_run.call_args_list)
    assert (on["AllocationId"], on["NetworkInterfaceId"], on["PrivateIpAddress"]) == ("eipalloc-1", *OURS.values())
    assert {each["RouteTableId"]: each["NetworkInterfaceId"] for each in routes} == {"rtb-1": "eni-1", "rtb-2": "eni-1"}
    aws.holder = {"interface_id": "eni-2", "private_ip": "10.0.101.20"}
    with pytest.raises(Refused, match="does not show the Elastic IP on this node"):
        subject.dry_run()


def test_a_change_that_an_error_interrupted_is_reverted(aws: Aws, subject: Measurement) -> None:
    aws.holder = {}
    aws.errors = [ApiError("Unavailable", "not now"), ApiError("RequestLimitExceeded", "nor now")]
    subject.bring_back()
    assert (aws.holder, aws.routes) == (OURS, [])
    aws.errors = [ApiError("UnauthorizedOperation", "no")] * 1000
    with pytest.raises(ApiError):
        subject.bring_back()


def test_another_host_that_has_taken_it_keeps_it(aws: Aws, subject: Measurement) -> None:
    aws.holder = {"interface_id": "eni-2", "private_ip": "10.0.101.20"}
    with pytest.raises(Refused, match="another node"):
        subject.bring_back()
    assert aws.routes == []


def test_packets_on_another_path_are_ignored(aws: Aws, subject: Measurement) -> None:
    aws.time = 1000.0
    subject._flows = lambda: True
    with pytest.raises(Refused, match="another path"):
        subject.move_off_and_on()
    assert aws.time > 1020
    subject.bring_back()
    assert aws.holder == OURS


def test_packets_that_do_not_come_back_end_the_run_and_the_elastic_ip_stays(aws: Aws, subject: Measurement) -> None:
    subject._flows = lambda: False
    with pytest.raises(Refused, match="no packet came back within 120 s"):
        subject.move_off_and_on()
    subject.bring_back()
    assert (aws.holder, aws.number, aws.routes) == (OURS, 2, [])


@pytest.fixture
def both(monkeypatch: pytest.MonkeyPatch) -> Mock:
    """Two services that this host serves, `a` and `b`."""
    made = Mock()
    for each, name, took in ((made.a, "nat-a", 1.0), (made.b, "nat-b", 2.0)):
        each.configure_mock(name=name, what=name, steps={"on": ""}, instance_type="t3.small", settings=SETTINGS)
        each.move_off_and_on.return_value = {"on": took}
    monkeypatch.setattr(command, "_build_measurements", lambda service: [made.a, made.b])
    monkeypatch.setattr(command, "_set_maintenance", Mock())
    monkeypatch.setattr(command, "PAUSE_SECONDS", 0.0)
    return made


def test_each_egress_ip_is_dry_run_measured_and_restored(both: Mock, capsys: Any, tmp_path: Path) -> None:
    assert (command.main([]), "allow this node to nat-b." in capsys.readouterr().out) == (0, True)
    both.reset_mock()
    assert command.main(["--interrupt", "--runs", "1", "--out", str(tmp_path / "out")]) == 0
    assert [each[0] for each in both.mock_calls] == [
        "a.dry_run", "b.dry_run", "a.move_off_and_on", "a.bring_back", "b.move_off_and_on", "b.bring_back",
        "a.bring_back", "b.bring_back",
    ]  # fmt: skip
    told, saved = capsys.readouterr(), json.loads((tmp_path / "out").read_text())
    assert told.err == "run 1 of 1 of nat-a: on 1.00 s\nrun 1 of 1 of nat-b: on 2.00 s\n"
    assert [line.split(",")[0] for line in told.out.splitlines()[::3]] == ["nat-a", "nat-b"]
    assert (saved["instance_type"], saved["region"], saved["runs"]) == ("t3.small", "eu-west-1", [{"on": 1}, {"on": 2}])


@pytest.mark.parametrize("error", [ApiError("UnauthorizedOperation", "no"), HostError("no link")])
def test_an_ec2_or_kernel_error_is_reported_in_one_line(both: Mock, capsys: Any, error: Exception) -> None:
    both.a.move_off_and_on.side_effect = error
    both.a.bring_back.side_effect = lambda: both.handler(signal.getsignal(signal.SIGTERM))
    assert (command.main(["--interrupt"]), capsys.readouterr().err) == (1, f"evernat measure: {error}\n")
    both.handler.assert_called_once_with(signal.SIG_IGN)  # nothing interrupts it while all is put back


def test_an_error_with_one_service_does_not_leave_the_other_one_off(both: Mock) -> None:
    both.b.move_off_and_on.side_effect = KeyboardInterrupt
    both.a.bring_back.side_effect = [None, ApiError("RequestLimitExceeded")]
    assert command.main(["--interrupt"]) == 1
    both.b.bring_back.assert_called_once_with()


def seen(service: str, here: bool, cluster: Any = True, settings: Any = SETTINGS) -> Any:
    return SimpleNamespace(service=Service(service), here=here, cluster=cluster, settings=settings)


def test_each_service_that_is_here_is_measured_or_the_one_that_is_named() -> None:
    own, other, interface = seen("nat-a", True), seen("nat-b", False), seen("", True)
    assert choose([own, other], "") == [own]
    assert choose([own, other], "nat-a") == [own]
    assert choose([own, seen("nat-b", True)], "")[1].service.name == "nat-b"
    assert choose([interface], "") == [interface]
    for snapshots, name, why in (
        ([own, other], "nat-b", "run it on the one that is active for the clients of nat-b"),
        ([own, other], "nat-c", "no service nat-c: this cluster handles the clients of nat-a and the clients of nat-b"),
        ([interface], "nat-a", "no service nat-a: this cluster handles the floating ENI"),
        ([seen("", False)], "", "the one that is active for the floating ENI"),
        ([seen("", True, cluster=None)], "", "evernat status"),
        ([seen("", True, settings=None)], "", "evernat status"),
    ):
        with pytest.raises(Refused, match=why):
            choose(snapshots, name)


def test_its_table_has_its_own_steps() -> None:
    runs = [{"call": 0.1, "off": 1.0, "on": 1.1, "route": 0.1, "release": 0.1, "tag": 0.1}]
    result = summary(runs, "t3.small", "eu-west-1", STEP_DESCRIPTIONS)
    assert result["runs"] == runs
    assert (result["kernel"], result["version"]) == (platform.release(), __version__)
    assert summary(runs, "t3.small", "eu-west-1", STEP_DESCRIPTIONS, lambda: 86400.0)["measured"] == "1970-01-02"
    lines = table(result, STEP_DESCRIPTIONS, "nat-a")
    assert lines[0] == "nat-a, t3.small in eu-west-1, 1 runs, seconds:"
    assert [line.split()[0] for line in lines[2:]] == list(STEP_DESCRIPTIONS)


def test_the_service_is_an_option() -> None:
    assert command._options(["--service", "nat-a", "--runs", "3"])["service"] == "nat-a"
    assert command._options([])["service"] == ""


def test_an_option_and_its_value_may_be_one_word() -> None:
    assert command._options(["--runs=3", "--out=a.json"]) == command._options(["--runs", "3", "--out", "a.json"])


@pytest.mark.parametrize("typed", ["--runs 0", "--runs 101", "--runs x", "--runs", "--out", "--rnus 3", "--interupt"])
def test_a_mistyped_option_is_refused(typed: str) -> None:
    with pytest.raises(Refused):
        command._options(typed.split())


def test_the_table_has_the_median_the_p95_and_the_worst() -> None:
    result = {"instance_type": "t3.small", "region": "eu-west-1", "runs": [{"on": float(n)} for n in range(21)]}
    assert table(result, {"on": "so"})[2].split() == ["on", "10.00", "19.00", "20.00", "so"]


def test_packets_flow_if_ec2_is_reached_from_the_services_address(monkeypatch: pytest.MonkeyPatch) -> None:
    connect = Mock(side_effect=[Mock(), TimeoutError])
    monkeypatch.setattr(eip.resolver, "connect", connect)
    monkeypatch.setattr(eip.session, "ec2_client", lambda region, endpoint: endpoint)
    monkeypatch.setattr(eip, "find_instance_id", Mock())
    monkeypatch.setattr(eip, "Metadata", lambda: Mock(**{"item.return_value": "t3.small"}))
    made = Measurement("nat-a", Mock(**OURS, endpoint="https://ec2.example"))
    assert (made.client.ec2, made.instance_type) == ("https://ec2.example", "t3.small")
    assert (made._flows(), made._flows()) == (True, False)
    assert connect.call_args.args == ("ec2.example", 443, eip.CONNECT_SECONDS, "10.0.1.20")


def test_without_an_endpoint_the_regions_own_is_asked(monkeypatch: pytest.MonkeyPatch) -> None:
    connect, client = Mock(), Mock()
    monkeypatch.setattr(eip.resolver, "connect", connect)
    monkeypatch.setattr(eip.session, "ec2_client", client)
    monkeypatch.setattr(eip, "find_instance_id", Mock())
    monkeypatch.setattr(eip, "Metadata", Mock())
    Measurement("nat-a", Mock(**vars(SETTINGS), endpoint=None))._flows()
    client.assert_called_once_with("eu-west-1", None)
    assert connect.call_args.args[:2] == ("ec2.eu-west-1.amazonaws.com", 443)

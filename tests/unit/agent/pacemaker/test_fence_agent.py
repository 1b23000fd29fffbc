# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the fence agent that confirms that an instance is stopped or terminated."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any
from unittest.mock import Mock
from xml.etree import ElementTree

import pytest

from _evernat_core.api import ApiError
from evernat.pacemaker import fence_agent, ocf
from evernat.state import peer_errors
from evernat.util.deadline import Deadline

OWN, PEER = "i-0aaaaaaaaaaaaaaaa", "i-0bbbbbbbbbbbbbbbb"
RealAccount = fence_agent.FencingClient


@pytest.mark.parametrize(
    ("state", "verdict"),
    [
        ("stopped", "gone"),
        ("terminated", "gone"),
        (None, "gone"),  # EC2 forgets a terminated instance after an hour
        ("stopping", "going"),
        ("shutting-down", "going"),
        ("running", "alive"),
        ("pending", "alive"),
        ("a state of next year", "alive"),
    ],
)
def test_an_instance_without_power_counts_as_fenced(state: str | None, verdict: str) -> None:
    states = {OWN: "running", PEER: state} if state else {OWN: "running"}
    assert fence_agent.classify(states, OWN, PEER)[0] == verdict


@pytest.mark.parametrize("states", [{}, {PEER: "stopped"}])
def test_a_response_without_this_instance_proves_nothing(states: dict[str, str]) -> None:
    """A wrong region or account knows neither of the two: the other one may serve."""
    verdict, told = fence_agent.classify(states, OWN, PEER)
    assert verdict == "unknown"
    assert OWN in told


class Passing:
    """Time that passes by sleeping alone."""

    def __init__(self, *verdicts: str) -> None:
        self.now = 0.0
        self.verdicts = iter(verdicts)

    def look(self) -> tuple[str, str]:
        return next(self.verdicts), "EC2 said so"

    def sleep(self, seconds: float) -> None:
        self.now += seconds

    def wait(self, seconds: float) -> str:
        return fence_agent.wait_gone(self.look, Deadline(seconds, lambda: self.now), self.sleep)


def test_a_host_on_its_way_down_is_waited_for() -> None:
    time = Passing("going", "going", "gone")
    assert time.wait(60) == "EC2 said so"
    assert time.now == 2 * fence_agent.POLL_SECONDS


@pytest.mark.parametrize("verdict", ["alive", "unknown"])
def test_a_host_that_is_not_known_to_be_down_is_not_fenced(verdict: str) -> None:
    with pytest.raises(ocf.Failure, match="not fenced: EC2 said so"):
        Passing("going", verdict).wait(60)


def test_no_wait_exceeds_the_timeout() -> None:
    time = Passing(*["going"] * 20)
    with pytest.raises(ocf.Failure, match="still after 9 s"):
        time.wait(10)


def test_the_states_are_read_from_all_reservations() -> None:
    def reservation(instance: str, state: str) -> str:
        return (
            f"<item><instancesSet><item><instanceId>{instance}</instanceId><instanceState><code>1</code>"
            f"<name>{state}</name></instanceState></item></instancesSet></item>"
        )

    items = reservation(OWN, "running") + reservation(PEER, "stopping")
    namespace = 'xmlns="http://ec2.amazonaws.com/doc/2016-11-15/"'
    root = ElementTree.fromstring(f"<R {namespace}><reservationSet>{items}</reservationSet></R>")
    assert fence_agent.states_of(root) == {OWN: "running", PEER: "stopping"}


def test_the_metadata_service_provides_the_instance_id_and_credentials(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(fence_agent, "find_instance_id", find := Mock(return_value=OWN))
    monkeypatch.setattr(fence_agent.session, "ec2_client", to_ec2 := Mock())
    assert RealAccount("eu-west-1").own == OWN
    service, seconds = find.call_args.args
    assert seconds == fence_agent.CALL_SECONDS
    to_ec2.assert_called_once_with("eu-west-1", metadata=service)


class PretendedClient:
    """Answers in turn, or raises; keeps what it was asked."""

    def __init__(self, *answers: Any) -> None:
        self.answers = list(answers)
        self.asked: list[dict[str, str]] = []

    def ask(self, parameters: dict[str, str], timeout: float) -> Any:
        self.asked.append(parameters)
        answer = self.answers.pop(0)
        if isinstance(answer, Exception):
            raise answer
        return ElementTree.fromstring(answer)


def test_instances_are_asked_for_by_their_ids_and_by_a_filter_where_one_is_gone() -> None:
    """A call that names no ids fails while another zone of the region is disrupted."""
    account = RealAccount.__new__(RealAccount)
    account._client = client = PretendedClient("<R/>", ApiError("InvalidInstanceID.NotFound"), "<R/>")  # type: ignore[assignment]
    account.states(OWN, PEER)
    assert client.asked == [{"Action": "DescribeInstances", "InstanceId.1": OWN, "InstanceId.2": PEER}]
    account.states(OWN, PEER)
    assert client.asked[2] == {
        "Action": "DescribeInstances",
        "Filter.1.Name": "instance-id",
        "Filter.1.Value.1": OWN,
        "Filter.1.Value.2": PEER,
    }
    client.answers = [ApiError("RequestLimitExceeded")]
    with pytest.raises(ApiError, match="RequestLimitExceeded"):
        account.states(OWN, PEER)


ATTRIBUTE = "<R><disableApiStop><value>{}</value></disableApiStop></R>"


@pytest.mark.parametrize(
    ("refusal", "answers", "said"),
    [
        (None, [ATTRIBUTE.format("false")] * 2, ""),
        (None, [ATTRIBUTE.format("false"), ATTRIBUTE.format("true")], f"{PEER} is protected from being stopped"),
        (None, [ApiError("UnauthorizedOperation")] * 2, ""),  # a role of an earlier release
        (None, [ApiError("RequestLimitExceeded")], "RequestLimitExceeded"),
        (ApiError("OperationNotPermitted", "Modify its 'disableApiStop'"), [], "disableApiStop"),
        (ApiError("InvalidInstanceID.NotFound"), [], ""),  # it is being replaced
    ],
)
def test_a_host_that_is_protected_from_being_stopped_cannot_be_fenced(
    refusal: ApiError | None, answers: list[Any], said: str
) -> None:
    """Otherwise `verify` and the fence device are content, until a host is lost: then nobody takes over."""

    class Client(PretendedClient):
        def dry_run(self, parameters: dict[str, str], timeout: float) -> None:
            assert parameters["Action"] == "StopInstances"
            if refusal:
                raise refusal

    account = RealAccount.__new__(RealAccount)
    account._client = Client(*answers)  # type: ignore[assignment]
    if said:
        with pytest.raises((ApiError, ocf.Failure)) as caught:
            account.may_stop([OWN, PEER])
        assert said in (caught.value.reason if isinstance(caught.value, ocf.Failure) else str(caught.value))
    else:
        account.may_stop([OWN, PEER])


def test_the_other_host_is_still_checked_if_the_first_is_gone() -> None:
    account, client = RealAccount.__new__(RealAccount), Mock()
    account._client = client
    client.dry_run.side_effect = [ApiError("InvalidInstanceID.NotFound"), None]
    client.ask.return_value = ElementTree.fromstring(ATTRIBUTE.format("true"))
    with pytest.raises(ocf.Failure, match=f"{PEER} is protected"):
        account.may_stop([OWN, PEER])
    assert client.dry_run.call_args.args[0] == {"Action": "StopInstances", "Force": "true", "InstanceId.1": PEER}
    asked = {"Action": "DescribeInstanceAttribute", "Attribute": "disableApiStop", "InstanceId": PEER}
    assert client.ask.call_args.args[0] == asked


class PretendedAccount:
    """EC2 in which this host runs, and may stop whom `allowed` says."""

    allowed = True
    peer = "stopped"

    def __init__(self, region: str) -> None:
        self.own = OWN

    def states(self, *instances: str) -> dict[str, str]:
        return {instance: {OWN: "running", PEER: self.peer}[instance] for instance in instances}

    def may_stop(self, instances: list[str]) -> None:
        assert instances == [OWN, PEER]
        if not self.allowed:
            raise ApiError("UnauthorizedOperation", "You are not authorized")


@pytest.fixture(autouse=True)
def account(monkeypatch: pytest.MonkeyPatch) -> Iterator[type[PretendedAccount]]:
    class Account(PretendedAccount):
        pass

    monkeypatch.setattr(fence_agent, "FencingClient", Account)
    return Account


def run(*arguments: str, **options: str) -> int:
    return fence_agent.main(arguments, [f"{name}={value}\n" for name, value in options.items()])


OFF = {"action": "off", "plug": PEER, "region": "eu-west-1", "nodename": "nat-b"}


def test_a_stopped_host_is_fenced(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(**OFF) == 0
    assert capsys.readouterr().err == ""


def test_a_running_host_is_not(account: Any, capsys: pytest.CaptureFixture[str]) -> None:
    account.peer = "running"
    assert run(**OFF) == 1
    assert capsys.readouterr().err == f"not fenced: EC2 reports that {PEER} is running\n"


@pytest.mark.parametrize(
    ("response", "reason"),
    [
        (ApiError("RequestLimitExceeded"), "ec2:DescribeInstances failed: RequestLimitExceeded"),
        ({}, "EC2 does not list this instance"),
        ({OWN: "running", PEER: ""}, f"EC2 returned no state for {PEER}"),
    ],
)
def test_an_unknown_state_is_stored_for_the_status_until_ec2_tells_it(account: Any, response: Any, reason: str) -> None:
    account.states = Mock(side_effect=[response, {OWN: "running", PEER: "running"}])
    assert run(**OFF) == 1
    assert reason in peer_errors.read(peer_errors.FENCING)
    assert (run(**OFF), peer_errors.read(peer_errors.FENCING)) == (1, "")


def test_a_host_that_is_stopping_is_fenced_once_it_has_stopped(account: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    account.peer = "stopping"
    monkeypatch.setattr(fence_agent.time, "sleep", lambda seconds: setattr(account, "peer", "stopped"))
    assert run(**OFF) == 0


def test_a_monitor_asks_for_the_right_to_stop(account: Any, capsys: pytest.CaptureFixture[str]) -> None:
    options = {"action": "monitor", "region": "eu-west-1", "hosts": f"{OWN},{PEER}"}
    assert run(**options) == 0
    account.allowed = False
    assert run(**options) == 1
    assert capsys.readouterr().err == "UnauthorizedOperation: You are not authorized\n"


@pytest.mark.parametrize(
    ("options", "said"),
    [
        ({"action": "reboot"}, "the action is 'reboot', not off, monitor or metadata"),
        ({**OFF, "region": ""}, "option region: '' is not an AWS region such as eu-west-1"),
        ({**OFF, "plug": "nat-b"}, "option plug: 'nat-b' is not an id such as i-0123456789abcdef0"),
        ({**OFF, "power_timeout": "soon"}, "option power_timeout: 'soon' is not a whole number from 1 to 3600"),
    ],
)
def test_a_wrong_option_is_named(options: dict[str, str], said: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert run(**options) == 1
    assert capsys.readouterr().err == f"{said}\n"


@pytest.mark.parametrize(
    ("arguments", "options"),
    [(["-o", "metadata"], {}), *((words, {"action": "metadata"}) for words in ([], ["-o"], ["-v", "off"]))],
)
def test_the_agent_prints_its_metadata(
    arguments: list[str], options: dict[str, str], capsys: pytest.CaptureFixture[str]
) -> None:
    assert run(*arguments, **options) == 0
    root = ElementTree.fromstring(capsys.readouterr().out)
    assert root.get("name") == fence_agent.NAME
    assert {action.get("name") for action in root.iter("action")} == {"off", "monitor", "metadata"}
    assert "plug" in {parameter.get("name") for parameter in root.iter("parameter")}


def test_comments_and_blank_lines_are_no_options() -> None:
    assert fence_agent.options_of([" action = off\n", "\n", " #plug=i-1\n"]) == {"action": "off"}


def test_a_fencing_is_in_the_log_and_a_monitor_is_not(monkeypatch: pytest.MonkeyPatch, log: Any) -> None:
    monkeypatch.setattr(fence_agent, "Log", lambda *_unused: log)
    assert run(action="monitor", region="eu-west-1") == run(**OFF) == 0
    assert [(level, fields["plug"]) for level, fields in log.lines] == [("notice", PEER)]
    assert f"{PEER} is stopped" in log.last()["reason"]
    monkeypatch.setattr(PretendedAccount, "states", lambda *_unused: {})  # as in a wrong region
    assert run(action="monitor", region="eu-west-2") == 1
    assert "check the region" in log.last()["reason"]

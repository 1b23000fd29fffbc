# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test hedged requests with real threads. tests/simulation covers their timing."""

from __future__ import annotations

import select
import socket
import threading
from unittest.mock import Mock

import pytest

from _evernat_core.api import ApiError
from evernat.aws import hedging
from evernat.aws.hedging import ApiHealth, HedgedEc2
from evernat.aws.http_client import HttpClient
from evernat.resources.eip.client import Client

READ, DELAYS = {"Action": "DescribeAddresses"}, (0.01, 0.01)


@pytest.fixture
def hanging(monkeypatch):
    monkeypatch.setattr(hedging, "PAUSED_SECONDS", 600)  # a busy machine is not a paused node
    end = threading.Event()
    yield Mock(ask=lambda parameters, timeout: end.wait(60))
    end.set()


def test_a_lost_request_is_repeated_and_counted(hanging):
    second, health = Mock(clock_error=7.0, **{"ask.return_value": "second"}), ApiHealth()
    ec2 = HedgedEc2(hanging, lambda: second, health, DELAYS)
    assert (ec2.ask(READ, 60), ec2.clock_error, health.lost) == ("second", 7.0, 1)


def test_a_slow_response_is_used_and_is_no_error(hanging):
    repeated, health = threading.Event(), ApiHealth()
    slow = Mock(ask=lambda parameters, timeout: repeated.wait(60) and "first")
    assert HedgedEc2(slow, lambda: repeated.set() or hanging, health, DELAYS).ask(READ, 60) == "first"
    assert (health.errors, health.latency > 0) == (0, True)


def test_only_the_first_two_attempts_and_the_latest_stay_open(hanging):
    opened = []

    def connect():
        assert [each.server.retire.called for each in opened] == [False, True, True][: len(opened)]
        assert not hanging.server.retire.called
        opened.append(Mock(ask=hanging.ask) if len(opened) < 3 else Mock())
        return opened[-1]

    HedgedEc2(hanging, connect, ApiHealth(), DELAYS).ask(READ, 60)
    assert [each.server.retire.called for each in (hanging, *opened)] == [True, True, True, True, False]


def test_a_call_that_is_no_longer_wanted_is_closed_instead_of_repeated(hanging):
    connect = Mock()
    ec2 = HedgedEc2(hanging, connect, ApiHealth(), DELAYS, is_wanted=lambda: False)
    with pytest.raises(ApiError, match="Canceled"):
        Client(ec2, "eipalloc-1").claim("i-1", 12)
    assert (hanging.server.retire.called, connect.called) == (True, False)


def test_a_call_that_is_no_longer_wanted_is_not_retried_after_an_error():
    throttled = Mock(clock_error=0.0, **{"ask.side_effect": ApiError("RequestLimitExceeded")})
    ec2 = HedgedEc2(throttled, Mock(), ApiHealth(), (60, 60), is_wanted=lambda: False)
    with pytest.raises(ApiError, match="Canceled"):
        Client(ec2, "eipalloc-1").claim("i-1", 12)
    assert throttled.ask.call_count == 1


@pytest.mark.parametrize(("seconds", "calls"), [(0, 1), (12, 2)], ids=["withdrawal", "wrong clock"])
def test_a_canceled_claim_can_still_be_shortened(seconds, calls):
    connection = Mock(clock_error=-60.0)
    ec2 = HedgedEc2(connection, Mock(), ApiHealth(), (60, 60), is_wanted=lambda: False)
    Client(ec2, "eipalloc-1").claim("i-1", seconds)
    assert connection.ask.call_count == calls


def test_a_canceled_request_is_not_sent_once_its_connection_opens():
    client = HttpClient("http://127.0.0.1:9", "the server")
    connection = Mock(is_reusable=lambda: False, connect=client.retire)
    client._connect = lambda timeout: connection
    with pytest.raises(ApiError, match="canceled"):
        client.request("POST", "/", {}, b"", 60)
    connection.request.assert_not_called()


def test_an_abandoned_request_is_discarded_by_the_kernel():
    """After an orderly close, the kernel would still deliver it."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        client = HttpClient(f"http://127.0.0.1:{server.getsockname()[1]}", "the server")
        with pytest.raises(ApiError, match="Timeout"):
            client.request("POST", "/", {}, bytes(50_000_000), 1.0)  # more than the buffers take
        with server.accept()[0] as connection:
            reset = select.poll()
            reset.register(connection, select.POLLERR)
            assert reset.poll(30_000)


@pytest.mark.parametrize(
    ("write", "arguments"), [("disassociate", ["eipassoc-1"]), ("reassociate", ["eni-1", "10.0.1.4"])]
)
def test_a_call_that_takes_the_address_from_the_peer_is_never_repeated(hanging, write, arguments):
    connect = Mock()
    client = Client(HedgedEc2(hanging, connect, ApiHealth(), DELAYS), "eipalloc-1")
    with pytest.raises(ApiError, match="Timeout"):
        getattr(client, write)(*arguments, 0.1)
    connect.assert_not_called()


def test_a_response_from_before_a_pause_is_discarded(monkeypatch):
    clock = Mock(**{"monotonic.return_value": 0.0})
    monkeypatch.setattr(hedging, "time", clock)
    ec2 = Mock(ask=lambda parameters, timeout: setattr(clock.monotonic, "return_value", 8.0))
    with pytest.raises(ApiError, match="was paused"):
        HedgedEc2(ec2, Mock(), ApiHealth()).ask(READ, 30)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how the target of a switchover decides whether the traffic has arrived."""

from __future__ import annotations

import itertools
from contextlib import nullcontext
from unittest.mock import Mock

import pytest

from evernat.aws import public_server
from evernat.aws.endpoint import FALLBACK_URL
from evernat.kernel import syn_probe
from evernat.resources.eip import arrival
from evernat.resources.eip.arrival import CLIENT_BLOCKED, NO_SERVER, UNVERIFIED, Arrival, choose_server
from evernat.util.deadline import Deadline
from tests.support.virtual_time import VirtualClock

EC2, PUBLIC, PRIVATE = "https://ec2.example", "192.0.2.100", "10.0.1.200"
SETTINGS = Mock(endpoint=EC2, private_ip="10.0.1.4")


class Internet:
    """`servers` maps each URL that responds to its address. `passes` gets the seconds since the move."""

    def __init__(self):
        self.clock, self.servers, self.passes = VirtualClock(), {EC2: PUBLIC}, lambda seconds: True
        self.began = self.clock.now()

    def connect(self, name, port, timeout, source):
        assert (port, source) == (443, SETTINGS.private_ip)
        address = self.servers.get(f"https://{name}")
        if not (address and self.passes(self.clock.now() - self.began)):
            self.clock.sleep(timeout)
            raise TimeoutError
        return nullcontext(Mock(getpeername=lambda: (address, port)))

    def wait(self, server=EC2):
        test = Arrival(SETTINGS, server)
        problem = test.wait(Deadline(100, self.clock.now), Mock())
        return problem, test.remark, round(self.clock.now() - self.began)


@pytest.fixture
def internet(monkeypatch):
    made = Internet()
    monkeypatch.setattr(arrival, "time", made.clock)
    monkeypatch.setattr(public_server, "resolver", made)
    monkeypatch.setattr(arrival.DataPath, "answer", lambda *_: ["10.0.3.0/24 10.0.1.5", "10.0.2.0/24 10.0.1.4"])
    monkeypatch.setattr(syn_probe, "connect", Mock(return_value=syn_probe.PASSED))
    return made


@pytest.mark.parametrize(("after", "seconds"), [(0, 3), (5, 8), (19, 21)])
def test_the_source_forwards_until_the_traffic_arrives(internet, after, seconds):
    internet.passes = lambda seconds: seconds >= after
    assert internet.wait() == ("", "", seconds)


def test_a_timeout_is_a_failure(internet):
    internet.servers = {}
    assert internet.wait()[0].endswith("17 of 17 test connections to ec2.example failed")


def test_single_successes_are_not_enough(internet):
    pattern = itertools.cycle([True, True, True, False])
    internet.passes = lambda seconds: next(pattern)
    assert "did not arrive" in internet.wait()[0]


def test_an_outage_of_ec2_does_not_count_against_the_node(internet):
    internet.servers = {FALLBACK_URL: PUBLIC}
    assert internet.wait()[:2] == ("", "")


@pytest.mark.parametrize("responding", [EC2, FALLBACK_URL])
@pytest.mark.parametrize(
    ("stage", "problem"),
    [
        (syn_probe.NOT_FORWARDED, "drops client packets"),
        (syn_probe.REJECTED, "drops client packets"),
        (syn_probe.UNTRANSLATED, "drops client packets"),
        (syn_probe.REPLY_DROPPED, "drops client packets"),
        (syn_probe.UNANSWERED, "get no replies"),
    ],
)
def test_the_node_must_also_forward_a_clients_packets(internet, responding, stage, problem):
    internet.servers, syn_probe.connect.return_value = {responding: PUBLIC}, stage
    assert problem in internet.wait()[0]
    assert syn_probe.connect.call_args.args[1:] == ("10.0.2.1", (PUBLIC, 443))


def test_one_unanswered_client_is_no_failure(internet):
    syn_probe.connect.side_effect = [syn_probe.UNANSWERED, syn_probe.PASSED]
    assert internet.wait()[:2] == ("", "")


def test_a_client_that_cannot_be_simulated_is_reported(internet):
    syn_probe.connect.side_effect = syn_probe.ProbeUnavailable("no TUN device")
    problem, remark, _seconds = internet.wait(choose_server(SETTINGS))
    assert not problem
    assert remark.endswith("cannot simulate a client: no TUN device")


def test_a_firewall_on_both_nodes_prevents_no_switchover(internet):
    syn_probe.connect.return_value = syn_probe.NOT_FORWARDED
    problem, remark, _seconds = internet.wait(choose_server(SETTINGS))
    assert not problem
    assert remark.endswith(f"evernat trace {EC2} fails on both nodes")


def test_a_switchover_away_from_a_broken_firewall_is_verified(internet):
    assert internet.wait(EC2 + CLIENT_BLOCKED)[:2] == ("", "")


@pytest.mark.parametrize("server", [NO_SERVER, ""])
def test_a_vpc_endpoint_proves_nothing(internet, server):
    internet.servers = {EC2: PRIVATE}
    assert internet.wait(server) == ("", UNVERIFIED, 15)


@pytest.mark.parametrize(
    ("servers", "chosen"),
    [
        ({EC2: PUBLIC, FALLBACK_URL: PUBLIC}, EC2),
        ({EC2: PRIVATE, FALLBACK_URL: PUBLIC}, FALLBACK_URL),
        ({FALLBACK_URL: PUBLIC}, FALLBACK_URL),
        ({EC2: PRIVATE}, NO_SERVER),
        ({}, NO_SERVER),
    ],
)
def test_the_source_chooses_a_public_server_that_it_reaches(internet, servers, chosen):
    internet.servers = servers
    assert choose_server(SETTINGS) == chosen

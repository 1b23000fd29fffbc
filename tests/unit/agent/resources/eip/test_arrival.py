# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how the target of a switchover decides whether the traffic has arrived."""

from __future__ import annotations

import itertools
from contextlib import nullcontext
from unittest.mock import Mock

import pytest
from ansible_collections.evernat.aws.tests.unit.virtual_time import VirtualClock

from evernat.aws.endpoint import FALLBACK_URL
from evernat.kernel import syn_probe
from evernat.resources.eip import arrival
from evernat.resources.eip.arrival import NO_SERVER, Arrival, choose_server
from evernat.util.deadline import Deadline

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
        return problem, test.is_observable, round(self.clock.now() - self.began)


@pytest.fixture
def internet(monkeypatch):
    made = Internet()
    monkeypatch.setattr(arrival, "time", made.clock)
    monkeypatch.setattr(arrival, "resolver", made)
    monkeypatch.setattr(arrival.DataPath, "query", lambda *_: ["10.0.3.0/24 10.0.1.5", "10.0.2.0/24 10.0.1.4"])
    monkeypatch.setattr(syn_probe, "connect", Mock(return_value=syn_probe.PASSED))
    return made


@pytest.mark.parametrize(("after", "seconds"), [(0, 3), (5, 8), (19, 21)])
def test_the_source_forwards_until_the_traffic_arrives(internet, after, seconds):
    internet.passes = lambda seconds: seconds >= after
    assert internet.wait() == ("", True, seconds)


def test_a_timeout_is_a_failure(internet):
    internet.servers = {}
    assert internet.wait()[0].endswith("17 of 17 test connections to ec2.example failed")


def test_single_successes_are_not_enough(internet):
    pattern = itertools.cycle([True, True, True, False])
    internet.passes = lambda seconds: next(pattern)
    assert "did not arrive" in internet.wait()[0]


def test_an_outage_of_ec2_does_not_count_against_the_node(internet):
    internet.servers = {FALLBACK_URL: PUBLIC}
    assert internet.wait()[:2] == ("", True)


@pytest.mark.parametrize("stage", [syn_probe.NOT_FORWARDED, syn_probe.UNTRANSLATED, syn_probe.REPLY_DROPPED])
def test_the_node_must_also_forward_a_clients_packets(internet, stage):
    syn_probe.connect.return_value = stage
    assert "drops client packets" in internet.wait()[0]
    assert syn_probe.connect.call_args.args[1:] == ("10.0.2.1", (PUBLIC, 443))


@pytest.mark.parametrize("server", [NO_SERVER, ""])
def test_a_vpc_endpoint_proves_nothing(internet, server):
    internet.servers = {EC2: PRIVATE}
    assert internet.wait(server) == ("", False, 15)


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

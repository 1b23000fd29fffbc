# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Output and exit code of `evernat trace` when some services pass and others are blocked."""

from __future__ import annotations

import json
import socket
import threading
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from evernat.aws import resolver
from evernat.cli import trace
from evernat.cli.trace import BLOCKED, PASSES, UNKNOWN, Blocker, ProbeUnavailable
from evernat.kernel import foreign_rules, netconfig, syn_probe
from evernat.kernel.data_path import DataPath
from evernat.state import cutover

DROPPED = Blocker("a chain drops them", "remove it")


@pytest.mark.parametrize(
    ("found", "passes", "code"),
    [
        ([None, None], [True, True], PASSES),
        ([None, DROPPED], [True, False], BLOCKED),
        ([DROPPED, ProbeUnavailable("no client")], [False], BLOCKED),
        ([None, ProbeUnavailable("no client")], [True], UNKNOWN),
        ([OSError("no socket"), ValueError("no address"), DROPPED], [False], BLOCKED),
        ([], [], PASSES),
    ],
)
def test_one_service_that_is_blocked_is_enough(
    found: list[Any], passes: list[bool], code: int, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def find(outcome: Any, url: str) -> Blocker | None:
        if isinstance(outcome, Exception):
            raise outcome
        return outcome

    monkeypatch.setattr(trace.os, "geteuid", lambda: 0)
    monkeypatch.setattr(trace, "find", find)
    services = [(SimpleNamespace(name=f"nat-{place}"), outcome) for place, outcome in enumerate(found)]
    monkeypatch.setattr(trace.saved_config, "settings_here", lambda: services)
    assert trace.main(["--json"]) == code
    assert [each["passes"] for each in json.loads(capsys.readouterr().out)] == passes


@pytest.mark.parametrize(
    ("network", "client"),
    [("10.0.2.0/24", "10.0.2.1"), *((f"10.0.2.8{end}", "10.0.2.8") for end in ("/32", "/31", ""))],
)
def test_it_plays_a_client_of_its_own_service(monkeypatch: pytest.MonkeyPatch, network: str, client: str) -> None:
    told = ["10.0.3.0/24 10.0.1.101", "half", f"{network} 10.0.1.100"]
    monkeypatch.setattr(DataPath, "answer", lambda self, verb: {("router", "clients"): told}[self.command, verb])
    assert trace._client(Mock(private_ip="10.0.1.100", data_path="router")) == client
    with pytest.raises(ProbeUnavailable, match="does not list the client networks"):
        trace._client(Mock(private_ip="10.0.1.102", ip_elsewhere="10.0.1.102", data_path="router"))


def test_a_name_server_that_hangs_delays_no_trace(monkeypatch: pytest.MonkeyPatch) -> None:
    is_over = threading.Event()
    monkeypatch.setattr(socket, "getaddrinfo", lambda *_unused: is_over.wait(60) and [])
    resolver.cache_address("known.example", "192.0.2.2")
    assert trace._resolve("known.example", 443) == ["192.0.2.2"]
    with pytest.raises(OSError, match="could not be resolved"):
        trace._resolve("new.example", 443, 0.01)
    is_over.set()


def test_the_last_good_address_replaces_a_failed_name_server(monkeypatch: pytest.MonkeyPatch) -> None:
    known = {"known.example": ["192.0.2.2"]}
    answers = [[(socket.AF_INET, socket.SOCK_STREAM, 6, "", ("192.0.2.1", 443))], OSError, OSError]
    monkeypatch.setattr(socket, "getaddrinfo", Mock(side_effect=answers))
    monkeypatch.setattr(resolver, "cached_addresses", known.get)
    assert [trace._resolve("known.example", 443) for _unused in range(2)] == [["192.0.2.1"], ["192.0.2.2"]]
    socket.getaddrinfo.assert_called_with("known.example", 443, socket.AF_INET, socket.SOCK_STREAM)
    with pytest.raises(OSError, match=r"^$"):
        trace._resolve("new.example", 443)


@pytest.mark.parametrize(
    ("found", "out", "err"),
    [([], "This node is not active.\n", ""), ([ProbeUnavailable("no client")], "", "no client\n")],
)
def test_a_skipped_trace_reports_its_reason(
    found: list[Any], out: str, err: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(trace.os, "geteuid", lambda: 0)
    monkeypatch.setattr(trace, "find", Mock(side_effect=found))
    monkeypatch.setattr(trace.saved_config, "settings_here", lambda: [(Mock(), None)] * len(found))
    trace.main([])
    said = capsys.readouterr()
    assert (said.out, said.err.rpartition(": ")[2]) == (out, err)


def test_the_users_server_is_asked_at_its_second_address_too(monkeypatch: pytest.MonkeyPatch, settings: Any) -> None:
    connect = Mock(
        side_effect=lambda mac, client, to: syn_probe.PASSED if to[0] == "10.9.0.2" else syn_probe.UNANSWERED
    )
    monkeypatch.setattr(syn_probe, "connect", connect)
    monkeypatch.setattr(trace, "_client", lambda settings: "10.0.2.1")
    monkeypatch.setattr(trace, "_resolve", lambda name, port: {"own.example": ["10.9.0.1", "10.9.0.2"]}[name])
    assert trace.find(settings, "http://own.example:8080") is None
    assert [call.args[2] for call in connect.call_args_list[:2]] == [("10.9.0.1", 8080), ("10.9.0.2", 8080)]
    assert {call.args[:2] for call in connect.call_args_list} == {(settings.mac_address, "10.0.2.1")}
    assert connect.call_args.args[2] == ("10.9.0.2", 8080)


def test_people_read_the_obstacle_with_its_remedy_and_need_root(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(trace, "find", lambda settings, url: DROPPED)
    monkeypatch.setattr(trace.saved_config, "settings_here", lambda: [(SimpleNamespace(name=""), None)])
    monkeypatch.setattr(trace.os, "geteuid", lambda: 0)
    assert (trace.main([]), capsys.readouterr().out) == (BLOCKED, "a chain drops them\n    remove it\n")
    monkeypatch.setattr(trace, "find", lambda settings, url: None)
    monkeypatch.setattr(trace, "_drift_blocker", lambda settings: None)
    assert (trace.main([]), capsys.readouterr().out) == (PASSES, "A client reaches the internet.\n")
    monkeypatch.setattr(trace.os, "geteuid", lambda: 1000)
    assert trace.main([]) == UNKNOWN
    assert "sudo evernat trace" in capsys.readouterr().err


def test_people_read_of_each_service_also_what_the_watcher_knows(monkeypatch: pytest.MonkeyPatch, capsys: Any) -> None:
    together = threading.Barrier(4, timeout=30)  # the diagnosis must not take longer with more egress IPs

    def find(name: str, url: str) -> None:
        together.wait()
        if name in "cd":
            raise ProbeUnavailable("one" if name == "c" else "two")

    monkeypatch.setattr(trace, "find", find)
    monkeypatch.setattr(trace, "_drift_blocker", {"a": DROPPED}.get)
    monkeypatch.setattr(trace.saved_config, "settings_here", lambda: [(SimpleNamespace(name=n), n) for n in "abcd"])
    monkeypatch.setattr(trace.os, "geteuid", lambda: 0)
    assert trace.main([]) == BLOCKED
    said = capsys.readouterr()
    assert said.out == "a chain drops them\n    remove it\nA client of b reaches the internet.\n"
    assert [line.rpartition(": ")[2] for line in said.err.splitlines()] == ["one", "two"]


def test_the_rule_that_leads_packets_elsewhere_is_named(monkeypatch: pytest.MonkeyPatch, settings: Any) -> None:
    """In the place of an endpoint of EC2 in the VPC, a server on the internet is asked."""
    config, view, route = settings.link_config(), SimpleNamespace(link=None), Mock(return_value="tun0")
    servers = {("ec2.eu-west-1.amazonaws.com", 443): ["10.0.1.9"], ("checkip.amazonaws.com", 443): ["192.0.2.1"]}
    monkeypatch.setattr(syn_probe, "connect", lambda mac, client, to: syn_probe.NOT_FORWARDED)
    monkeypatch.setattr(trace, "_client", lambda settings: "10.0.2.1")
    monkeypatch.setattr(trace, "_resolve", lambda *server: servers[server])
    monkeypatch.setattr(netconfig, "read_view", lambda config: view)
    monkeypatch.setattr(netconfig, "faults", lambda seen, config: [] if seen is view else ["another view"])
    monkeypatch.setattr(foreign_rules, "outgoing_link", route)
    monkeypatch.setattr(foreign_rules, "rules_before", {config.priority: ["lookup 52"]}.get)
    assert trace.find(settings).text.endswith("the routing rule 'lookup 52' diverts them")
    route.assert_called_once_with("192.0.2.1", "10.0.2.1", "", config.mark)


@pytest.mark.parametrize(
    ("pending", "stage", "passes"),
    [
        ("eipalloc-1", syn_probe.UNANSWERED, True),
        ("eipalloc-1", syn_probe.UNTRANSLATED, False),
        ("rtb-1", syn_probe.UNANSWERED, False),
    ],
)
def test_no_reply_is_required_before_the_elastic_ip_arrives(
    monkeypatch: pytest.MonkeyPatch, settings: Any, pending: str, stage: str, passes: bool
) -> None:
    monkeypatch.setattr(syn_probe, "connect", lambda mac, client, to: stage)
    monkeypatch.setattr(trace, "_client", lambda settings: "10.0.2.1")
    monkeypatch.setattr(trace, "_resolve", lambda name, port: ["10.9.0.1"])
    cutover.begin([pending])
    assert (trace.find(settings, "http://own.example") is None) == passes


def test_a_first_address_that_answers_is_enough(monkeypatch: pytest.MonkeyPatch, settings: Any) -> None:
    stages = {"10.9.0.1": syn_probe.PASSED, "10.9.0.2": syn_probe.UNANSWERED}
    monkeypatch.setattr(syn_probe, "connect", lambda mac, client, to: stages[to[0]])
    monkeypatch.setattr(trace, "_client", lambda settings: "10.0.2.1")
    monkeypatch.setattr(trace, "_resolve", lambda name, port: list(stages))
    assert trace.find(settings, "http://own.example") is None


@pytest.mark.parametrize("hook", [foreign_rules.PREROUTING, foreign_rules.FORWARD, foreign_rules.POSTROUTING])
def test_routes_are_blamed_for_what_does_not_leave_and_chains_at_each_hook_for_the_answers(
    monkeypatch: pytest.MonkeyPatch, hook: int
) -> None:
    monkeypatch.setattr(netconfig, "read_view", lambda config: SimpleNamespace(link=SimpleNamespace(name="ens6")))
    monkeypatch.setattr(netconfig, "faults", lambda view, config: [])
    routes = {("192.0.2.1", "10.0.2.1", "ens6", 70): "ens6"}  # for the packets with one service's mark
    monkeypatch.setattr(foreign_rules, "outgoing_link", lambda *packet: routes.get(packet, ""))
    monkeypatch.setattr(foreign_rules, "rules_before", lambda priority: [])
    monkeypatch.setattr(foreign_rules, "blocking_chains", lambda hooks: ["theirs"] * (hook in hooks))
    for stage, told in (
        (syn_probe.NOT_FORWARDED, "has no route for them"),
        (syn_probe.REPLY_DROPPED, "'theirs' drops them"),
    ):
        assert trace._explain(stage, Mock(), "10.0.2.1", "192.0.2.1").text.endswith(told)
    assert trace._explain(syn_probe.NOT_FORWARDED, Mock(mark=70), "10.0.2.1", "192.0.2.1").text.endswith(
        "'theirs' drops them"
    )


def test_the_egress_filter_is_named_but_its_refusals_are_no_problem_for_the_watcher(
    egress_filter: Any, monkeypatch: pytest.MonkeyPatch, settings: Any, capsys: Any
) -> None:
    stages = {443: syn_probe.PASSED, 8443: syn_probe.REJECTED}
    monkeypatch.setattr(syn_probe, "connect", lambda mac, client, to: stages[to[1]])
    monkeypatch.setattr(trace, "ec2_endpoint", lambda *_settings: "https://ec2.example:8443")
    monkeypatch.setattr(trace, "_client", lambda settings: "10.0.2.1")
    monkeypatch.setattr(trace, "_resolve", lambda name, port: ["192.0.2.1"])
    monkeypatch.setattr(trace.saved_config, "settings_here", lambda: [(SimpleNamespace(name=""), settings)])
    assert trace.main(["https://own.example:8443"]) == BLOCKED
    assert "add '192.0.2.1 tcp/8443' to router_egress" in capsys.readouterr().out
    assert (trace.main([]), trace.NAMES_UNTESTED in capsys.readouterr().out) == (PASSES, True)
    egress_filter.stop()
    assert (trace.main([]), "is stopped or hung" in capsys.readouterr().out) == (BLOCKED, True)
    assert trace.main(["--json"]) == PASSES


@pytest.mark.parametrize(
    ("found", "passes", "ipv6_passes"),
    [
        ([None, DROPPED], True, False),
        ([DROPPED], False, None),
        ([trace.NoClients, None], True, True),
        ([trace.NoClients, DROPPED], False, False),
    ],
)
def test_nat64_has_its_own_result(
    monkeypatch: pytest.MonkeyPatch, found: list[Any], passes: bool, ipv6_passes: bool | None
) -> None:
    monkeypatch.setattr(trace, "find", Mock(side_effect=found))
    monkeypatch.setattr(trace, "_ipv6_client", lambda settings: "2001:db8::1")
    result = trace._trace(Mock(), "", is_probe_only=True)
    assert (result["passes"], result.get("nat64", {}).get("passes")) == (passes, ipv6_passes)
    assert "".join(trace._format([{"service": None, **result}])).count(DROPPED.text) == (not ipv6_passes)

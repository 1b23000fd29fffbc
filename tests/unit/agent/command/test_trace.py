# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What `evernat trace` says of several services, of which some pass and some don't."""

from __future__ import annotations

import json
import socket
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

import pytest

from aws import addresses
from command import trace
from command.trace import BLOCKED, PASSES, UNKNOWN, CannotTry, Obstacle
from kernel.data_path import DataPath

DROPPED = Obstacle("a chain drops them", "remove it")


@pytest.mark.parametrize(
    ("found", "passes", "code"),
    [
        ([None, None], [True, True], PASSES),
        ([None, DROPPED], [True, False], BLOCKED),
        ([DROPPED, CannotTry("no client")], [False], BLOCKED),
        ([None, CannotTry("no client")], [True], UNKNOWN),
        ([], [], PASSES),
    ],
)
def test_one_service_that_is_blocked_is_enough(
    found: list[Any], passes: list[bool], code: int, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    outcomes = iter(found)

    def find(settings: Any, url: str) -> Obstacle | None:
        outcome = next(outcomes)
        if isinstance(outcome, Exception):
            raise outcome
        return outcome

    monkeypatch.setattr(trace.os, "geteuid", lambda: 0)
    monkeypatch.setattr(trace, "find", find)
    services = [(SimpleNamespace(name=f"nat-{place}"), None) for place, _outcome in enumerate(found)]
    monkeypatch.setattr(trace.survey, "settings_here", lambda: services)
    assert trace.main(["--json"]) == code
    assert [each["passes"] for each in json.loads(capsys.readouterr().out)] == passes


@pytest.mark.parametrize(("network", "client"), [("10.0.2.0/24", "10.0.2.1"), ("10.0.2.8/32", "10.0.2.8")])
def test_it_plays_a_client_of_its_own_service(monkeypatch: pytest.MonkeyPatch, network: str, client: str) -> None:
    told = ["10.0.3.0/24 10.0.1.101", f"{network} 10.0.1.100"]
    monkeypatch.setattr(DataPath, "tell", lambda self, verb: told if verb == "clients" else [])
    assert trace._client(Mock(private_ip="10.0.1.100")) == client
    with pytest.raises(CannotTry, match="does not tell the clients' networks"):
        trace._client(Mock(private_ip="10.0.1.102"))


def test_the_last_good_address_stands_in_for_a_name_server(monkeypatch: pytest.MonkeyPatch) -> None:
    known = {"known.example": "192.0.2.2"}
    answers = [[(socket.AF_INET, socket.SOCK_STREAM, 6, "", ("192.0.2.1", 443))], OSError, OSError]
    monkeypatch.setattr(socket, "getaddrinfo", Mock(side_effect=answers))
    monkeypatch.setattr(addresses, "recall", known.get)
    assert [trace._resolve("known.example", 443) for _unused in range(2)] == [["192.0.2.1"], ["192.0.2.2"]]
    with pytest.raises(OSError, match=r"^$"):
        trace._resolve("new.example", 443)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which conntrack entries roles/router/files/connections.py changes. tests/netns runs it on a kernel."""

from __future__ import annotations

import socket
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from tests.support.scripts import load_script

ROLE = Path(__file__).parents[3] / "roles/router"
PROGRAM = load_script(ROLE / "files/connections.py")
NODE, CLIENT, SHARED, STRANGER, SERVER = "10.0.1.11", "10.0.2.5", "10.8.0.5", "172.17.0.2", "192.0.2.10"
OWN, OTHER, FORMER = "198.51.100.1", "198.51.100.2", "198.51.100.9"
GRE, PING = {"protocol": socket.IPPROTO_GRE}, {"protocol": socket.IPPROTO_ICMP}


def test_the_constants_match_the_role() -> None:
    assert f"CommitTimeout {PROGRAM['COMMIT_SECONDS']}\n" in (ROLE / "templates/conntrackd.conf.j2").read_text()
    assert f"__router_nat_ports: {PROGRAM['FIRST_PORT']}-" in (ROLE / "vars/main.yml").read_text()


@pytest.mark.parametrize(
    ("client", "server", "nat_address", "more", "expected"),
    [
        pytest.param(CLIENT, SERVER, OWN, {}, "kept", id="correct"),
        pytest.param(CLIENT, OWN, OWN, {}, "kept", id="hairpinned"),
        pytest.param(NODE, SERVER, NODE, {}, "kept", id="from the node"),
        pytest.param(CLIENT, NODE, CLIENT, {}, "kept", id="to the node"),
        pytest.param(STRANGER, SERVER, NODE, {}, "kept", id="of a container"),
        pytest.param(CLIENT, STRANGER, CLIENT, {"destination": socket.inet_aton(NODE)}, "kept", id="published port"),
        pytest.param(CLIENT, SERVER, CLIENT, {}, "deleted", id="untranslated"),
        pytest.param(SERVER, OWN, SERVER, {}, "deleted", id="opened by a server"),
        pytest.param(CLIENT, SERVER, FORMER, {}, "rewritten", id="former address"),
        pytest.param(CLIENT, SERVER, OTHER, {}, "rewritten", id="swapped addresses"),
        pytest.param(CLIENT, SERVER, FORMER, PING, "deleted", id="ping"),
        pytest.param(CLIENT, SERVER, FORMER, {"destination": bytes(4)}, "deleted", id="with DNAT"),
        pytest.param(SHARED, SERVER, OTHER, {}, "kept", id="shared"),
        pytest.param(SHARED, SERVER, FORMER, {}, "deleted", id="shared, former address"),
        pytest.param(CLIENT, SERVER, OWN, {"nat_port": 500}, "kept", id="working low port"),
        pytest.param(CLIENT, SERVER, OWN, {"nat_port": 500, "status": 0}, "deleted", id="blocked low port"),
        pytest.param(CLIENT, SERVER, OWN, GRE, "kept", id="GRE"),
        pytest.param(CLIENT, SERVER, OWN, {**GRE, "timeout": 7400}, "pinned", id="committed GRE"),
    ],
)
def test_verdict(client: str, server: str, nat_address: str, more: dict[str, Any], expected: str) -> None:
    rules = PROGRAM["Rules"](f"127.0.0.1\n{NODE}", [f"10.0.0.0/16={OWN}", f"10.0.0.0/8={OWN},{OTHER}"])
    addresses = {"client": client, "destination": server, "server": server, "nat_address": nat_address}
    fields = {name: socket.inet_aton(address) for name, address in addresses.items()}
    usual = {"protocol": socket.IPPROTO_UDP, "nat_port": 1024, "status": PROGRAM["SEEN_REPLY"], "timeout": 180}
    assert rules.verdict(SimpleNamespace(**{**fields, **usual, **more})) == expected

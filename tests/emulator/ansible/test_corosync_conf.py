# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how the cluster role renders and validates settings for Corosync timers and links and Pacemaker shutdown."""

from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from lab import ROOT
from lab.operator import Operator, PlaybookRun
from tests.support.emulator.stubbed_cluster import FENCED, VARIABLES, words

pytestmark = pytest.mark.slow

PLAYBOOK = Path(__file__).parent / "corosync_conf.yml"
TEMPLATE = ROOT / "roles" / "cluster" / "templates" / "corosync.conf.j2"
SECOND = {"nat-a": "10.0.3.10", "nat-b": "10.0.3.11"}
Render = Callable[..., PlaybookRun]


def nodes(second: dict[str, str]) -> list[dict[str, str]]:
    """cluster_nodes, with a second address where `second` has one."""
    return [
        {**node, **({"second_address": second[node["name"]]} if node["name"] in second else {})}
        for node in VARIABLES["cluster_nodes"]
    ]


@pytest.fixture
def out(tmp_path: Path) -> Path:
    return tmp_path / "corosync.conf"


@pytest.fixture
def render(installed: Path, out: Path) -> Render:
    """Run the playbook with these variables beside those of a sound pair."""

    def run(**more: Any) -> PlaybookRun:
        operator = Operator([], {}, installed, installed / "key", logs=installed / "logs")
        wanted = {**VARIABLES, "conf": str(TEMPLATE), "out": str(out), **more}
        return operator.playbook(str(PLAYBOOK), "-i", "nat-a,", "-e", json.dumps(wanted), check=False, timeout=120)

    return run


def values(conf: Path, name: str) -> list[str]:
    """What a corosync.conf says for a name, in order."""
    lines = (line.split(":", 1) for line in conf.read_text().splitlines() if ":" in line)
    return [value.strip() for key, value in lines if key.strip() == name]


def test_by_default_there_is_one_link_with_a_heartbeat_of_its_own(render: Render, out: Path) -> None:
    run = render()
    assert run.rc == 0, run.output
    assert values(out, "ring0_addr") == ["10.0.1.10", "10.0.1.11"]
    assert values(out, "ring1_addr") == []
    assert values(out, "link_mode") == ["active"]  # it cannot be changed when a second link comes
    assert values(out, "linknumber") == ["0"]
    assert [len(values(out, name)) for name in ("token", "consensus", "knet_ping_interval", "knet_pong_count")] == [
        1
    ] * 4


def test_corosync_s_own_timers_can_be_had(render: Render, out: Path) -> None:
    assert render(cluster_token=3000, cluster_consensus=0, cluster_knet_ping={}).rc == 0
    assert values(out, "token") == ["3000"]
    assert values(out, "consensus") == values(out, "linknumber") == []


def test_a_second_link_is_used_beside_the_first(render: Render, out: Path) -> None:
    run = render(cluster_nodes=nodes(SECOND))
    assert run.rc == 0, run.output
    assert values(out, "ring0_addr") == ["10.0.1.10", "10.0.1.11"]
    assert values(out, "ring1_addr") == ["10.0.3.10", "10.0.3.11"]
    assert values(out, "link_mode") == ["active"]
    assert values(out, "linknumber") == ["0", "1"]


def known(*links: tuple[str, ...]) -> str:
    """What `corosync-cmapctl nodelist.` says of hosts with these addresses, link by link."""
    return "\n".join(
        f"nodelist.node.{host}.ring{link}_addr (str) = {address}"
        for host, addresses in enumerate(links)
        for link, address in enumerate(addresses)
    )


def test_an_address_that_corosync_would_refuse_is_forgotten_first(render: Render) -> None:
    a, b = ("10.0.1.10", "10.0.3.10"), ("10.0.1.11", "10.0.3.11")
    running = {
        "stopped": "",
        "as wanted": known(a, b),
        "a replaced host": known(a, ("10.0.1.99", "10.0.3.11")),
        "an interrupted run": known(a),
        "no second link yet": known(a[:1], b[:1]),
        "another second link": known(a, ("10.0.1.11", "10.0.3.99")),
    }
    run = render(cluster_nodes=nodes(SECOND), known=running)
    forgotten = dict(re.findall(r'"msg": "([^:"]+): ([^"]*)\."', run.output))
    assert forgotten == {
        "stopped": "",
        "as wanted": "",
        "a replaced host": "nat-b",
        "an interrupted run": "",
        "no second link yet": "",
        "another second link": "10.0.3.99",
    }


REFUSED: dict[str, tuple[dict[str, Any], str]] = {
    "a tiny token": ({"cluster_token": 100}, "cluster_token is 100: it must be from 200 to 600000 ms."),
    "a low token on a heartbeat derived from it": (
        {"cluster_token": 500, "cluster_knet_ping": {}},
        "cluster_token is 500 ms: below 1000 ms the link flaps unless cluster_knet_ping sets interval and timeout.",
    ),
    "a tiny consensus": (
        {"cluster_consensus": 50},
        "cluster_consensus is 50: it must be 0 (1.2 times the token), or from 200",
    ),
    "a heartbeat without effect": (
        {"cluster_knet_ping": {"interval": 50, "timeout": 1000}},
        "cluster_knet_ping.interval is 50: it must be 0 (derived from the token), or from 200",
    ),
    "a hasty heartbeat": (
        {"cluster_knet_ping": {"interval": 300, "timeout": 500}},
        "cluster_knet_ping.timeout is 500 ms: it must be at least twice the interval of 300 ms",
    ),
    "half a second link": (
        {"cluster_nodes": nodes({"nat-a": "10.0.3.10"})},
        "Found nat-a: 10.0.1.10 and 10.0.3.10; nat-b: 10.0.1.11 and none.",
    ),
    "a second link that is the first": (
        {"cluster_nodes": nodes({"nat-a": "10.0.1.10", "nat-b": "10.0.1.11"})},
        "for a second link, all nodes need a second_address, and all addresses must be different.",
    ),
    "a second link without an interface": (
        {"cluster_nodes": nodes(SECOND), "ansible_facts": {"all_ipv4_addresses": ["10.0.1.10"]}},
        "nat-a has no interface with the second_address 10.0.3.10, only 10.0.1.10.",
    ),
    "a second link nowhere": (
        {"cluster_nodes": nodes({**SECOND, "nat-b": "10.0.3.256"})},
        "10.0.3.256 is not an IPv4 address.",
    ),
}


@pytest.mark.parametrize("case", REFUSED)
def test_is_refused(render: Render, out: Path, case: str) -> None:
    changes, sentence = REFUSED[case]
    run = render(**changes)
    assert run.rc != 0
    assert sentence in words(run)
    assert not out.exists()


def test_with_fencing_a_host_that_goes_down_waits_for_its_pacemaker_in_bounds(
    render: Render, out: Path, tmp_path: Path
) -> None:
    """EC2 asks a fenced host's system to shut down, and the takeover waits for the end of that."""
    run = render(conf=str(TEMPLATE.with_name("pacemaker.service.conf.j2")), **FENCED)
    assert run.rc == 0, run.output
    command = shlex.split(out.read_text().replace("\\\n", "").partition("ExecStop=-")[2])
    calls = tmp_path / "calls"

    def stop(state: str, members: str) -> tuple[list[str], bool]:
        """What systemctl is told when the unit stops on such a host, and whether Pacemaker was asked to end."""
        calls.write_text("")
        for name, line in (("systemctl", f'echo "$1" >>{calls}; echo {state}'), ("crm_node", f"echo '{members} '")):
            (tmp_path / name).write_text(f"#!/bin/sh\n{line}\n")
            (tmp_path / name).chmod(0o755)
        with subprocess.Popen(["sleep", "60"]) as pacemaker:
            reaper = threading.Thread(target=pacemaker.wait)
            reaper.start()
            environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "MAINPID": str(pacemaker.pid)}
            subprocess.run(command, env=environment, check=False, timeout=30)
            was_asked = not reaper.is_alive()
            pacemaker.kill()
            reaper.join()
        return calls.read_text().split(), was_asked

    assert stop("running", "nat-a") == (["is-system-running"], False)
    assert stop("stopping", "nat-a") == (["is-system-running", "kill"], False)
    assert stop("stopping", "nat-a nat-b") == (["is-system-running", "kill"], True)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test runs that lack a node: they may repair the other, but never change what both must share."""

from __future__ import annotations

import json
import secrets
from pathlib import Path

from lab.operator import PlaybookRun
from tests.support.e2e.pair_under_test import PairUnderTest

FILES = ("/etc/corosync/authkey", "/etc/corosync/corosync.conf", "/etc/conntrackd/conntrackd.conf")
OWN_PLAYBOOK = [
    {
        "hosts": "localhost",
        "gather_facts": False,
        "vars": {"ansible_python_interpreter": "{{ ansible_playbook_python }}"},
        "roles": ["evernat.aws.provision"],
    },
    {"hosts": "evernat_hosts", "become": True, "roles": ["evernat.aws.router", "evernat.aws.cluster"]},
]


def only(pair: PairUnderTest, instance_id: str) -> tuple[str, str]:
    return "--limit", f"localhost,{pair.name(instance_id)}"


def files(pair: PairUnderTest) -> list[str]:
    return [pair.run(host, "sha256sum", *FILES) for host in pair.lab.pair()]


def assert_refused(run: PlaybookRun, *sentences: str) -> None:
    assert (run.rc != 0, run.changed) == (True, 0), run.tail()
    for sentence in sentences:
        assert sentence in run.output, run.tail()


def test_a_new_key_for_one_node_is_refused(pair: PairUnderTest) -> None:
    key, before = secrets.token_hex(128), files(pair)
    run = pair.playbook("site", "-v", "-e", f"cluster_authkey={key}", *only(pair, pair.standby), check=False)
    assert_refused(run, f"change cluster_authkey on {pair.name(pair.standby)}, but not on {pair.name(pair.holder)}")
    assert key not in run.output
    assert (files(pair), pair.is_sound()) == (before, True)


def test_the_roles_refuse_a_new_timer_or_table_for_one_node(pair: PairUnderTest, tmp_path: Path) -> None:
    (tmp_path / "own.yml").write_text(json.dumps(OWN_PLAYBOOK))
    arguments = (str(tmp_path / "own.yml"), "-e", f"@{pair.lab.pair_file}", *only(pair, pair.standby))
    before = files(pair)
    for change, sentence in (
        ("cluster_token=2000", "cluster_token from 1000 to 2000"),
        ("router_table=301 cluster_route_table=301", "router_table from 100 to 301"),
    ):
        assert_refused(pair.lab.operator.playbook(*arguments, "-e", change, check=False), sentence)
    assert (files(pair), pair.is_sound()) == (before, True)


def test_one_node_is_repaired_while_its_peer_is_down(pair: PairUnderTest) -> None:
    active, down, before = pair.holder, pair.standby, files(pair)
    pair.run(down, "systemctl", "stop", "pacemaker", "corosync")
    try:
        pair.run(active, "sed", "-i", "s/token: 1000/token: 3000/", FILES[1])
        pair.run(active, "rm", FILES[2])
        run = pair.playbook("site", "-e", "cluster_timeout=10", *only(pair, active), check=False)
        assert files(pair) == before, run.tail()
    finally:
        pair.run(down, "systemctl", "start", "corosync", "pacemaker")
    pair.wait_sound()
    assert pair.holder == active

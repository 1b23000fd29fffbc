# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the playbook `upgrade` and the maintenance window never restart a node on which clients may depend."""

from __future__ import annotations

import os
from types import SimpleNamespace

import pytest

from evernat.cli import updates
from evernat.health import collector, drained
from evernat.pacemaker.cluster import Step
from evernat.pacemaker.names import BARRED
from evernat.patching import loop, steps
from evernat.state import patching, restarts
from evernat.watcher import decision
from tests.support.node.recorded import changed, seen_in_zones
from tests.support.virtual_time import VirtualClock

UNITS = ["corosync.service", "conntrackd.service"]
COMMANDS = {
    "drained": [],
    "restart": [["systemctl", "restart", *UNITS]],
    "reboot": [["/sbin/shutdown", "-r", "now"]],
}


def standby(**changes):
    return [changed("nat-b", **changes)]


def taken_over():
    [seen] = standby(pair={"holder": "nat-b"}, a={"online": False})
    seen.here = True
    return [seen]


def starting():
    [seen] = standby(pair={"holder": "", "step": Step("start", "nat-b", None)}, a={"online": False})
    seen.here = True
    return [seen]


def without_pacemaker():
    [seen] = standby()
    seen.cluster = None
    return [seen]


def in_zones(holder_of_other):
    """Return the view of nat-b after its own egress IP has moved to nat-a."""
    other, own = seen_in_zones("nat-b")
    own.cluster.holder = "nat-a"
    own.cluster.hosts["nat-a"].attributes[BARRED] = "0"
    own.here = False
    own.barred_code = decision.ELSEWHERE
    other.cluster.holder = holder_of_other
    other.here = holder_of_other == "nat-b"
    return [own, other]


NEEDED = {
    "taken over": (taken_over(), "it is active for the floating ENI"),
    "taking over": (starting(), "it is active for the floating ENI"),
    "peer lost": (standby(pair={"holder": ""}, a={"online": False}), "no node is active for the floating ENI"),
    "peer dead but listed": (standby(unresponsive=["nat-a"]), "nat-a does not respond"),
    "peer silent": (standby(barred_code=decision.PEER_DOWN), "nat-a does not reply to the probes"),
    "peer's lease running out": (standby(barred_code=decision.CLAIMED), "nat-a does not reply to the probes"),
    "peer without a path": (standby(a={"attributes": {BARRED: "1"}}), "nat-a may not stay active"),
    "peer shutting down": (standby(a={"leaves": True}), "nat-a may not stay active"),
    "peer in standby mode": (standby(a={"standby": True}), "nat-a may not stay active"),
    "peer being reclaimed": (standby(a={"taken_back": 5.0}), "nat-a may not stay active"),
    "peer stopping": (standby(pair={"step": Step("stop", "nat-a", None)}), "nat-a may not stay active"),
    "switchover": (standby(pair={"is_shared": True}), "nat-a may not stay active"),
    "no Pacemaker": (without_pacemaker(), "its Pacemaker does not respond"),
    "another AZ taken over": (in_zones("nat-b"), "it is active for the clients of nat-a"),
    "another AZ failing over": (in_zones(""), "no node is active for the clients of nat-a"),
}
NOT_NEEDED = {
    "standby": standby(),
    "multi-AZ": in_zones("nat-a"),
    "broken standby": standby(barred_code=decision.NO_INTERNET, faults=["ip_forward is 0"]),
    "standby without a watcher": standby(barred_code=""),
}


@pytest.fixture
def node(monkeypatch):
    """`states` are the results of the next reads. The last one repeats."""
    node = SimpleNamespace(states=[], executed=[], clock=VirtualClock())

    def take(is_root, pings_members=False):
        assert is_root
        assert pings_members
        return node.states.pop(0) if len(node.states) > 1 else node.states[0]

    monkeypatch.setattr(collector, "take", take)
    monkeypatch.setattr(drained, "time", node.clock)
    monkeypatch.setattr(restarts, "waiting", lambda: UNITS)
    for name in ("execv", "execvp"):
        monkeypatch.setattr(os, name, lambda _program, argv: node.executed.append(argv))
    return node


@pytest.mark.parametrize("action", COMMANDS)
@pytest.mark.parametrize("case", NEEDED)
def test_upgrade_leaves_a_needed_node_running(node, capsys, action, case):
    state, reason = NEEDED[case]
    node.states = [state]
    assert (updates.main([action, "20"]), node.executed) == (1, [])
    message = capsys.readouterr().err
    assert f", because {reason}" in message
    assert "run the playbook upgrade again" in message


@pytest.mark.parametrize("action", COMMANDS)
@pytest.mark.parametrize("case", NOT_NEEDED)
def test_upgrade_acts_at_once_on_a_drained_node(node, action, case):
    node.states = [NOT_NEEDED[case]]
    began = node.clock.now()
    assert (updates.main([action, "20"]), node.executed, node.clock.now()) == (0, COMMANDS[action], began)


def test_upgrade_waits_for_a_pacemaker_that_an_update_has_restarted(node):
    node.states = [without_pacemaker(), standby(pair={"holder": ""}), standby()]
    assert (updates.main(["reboot", "20"]), node.executed) == (0, COMMANDS["reboot"])


@pytest.mark.parametrize(("state", "seconds"), [(taken_over(), 0), (without_pacemaker(), 20)])
def test_the_wait_ends_with_a_takeover_or_at_the_deadline(node, state, seconds):
    node.states = [state]
    began = node.clock.now()
    assert (updates.main(["reboot", "20"]), node.clock.now() - began) == (1, seconds)


@pytest.mark.parametrize("arguments", [["reboot"], ["reboot", "soon"], ["reboot", "-1"], ["restart", "5", "ssh"]])
def test_wrong_arguments_restart_nothing(node, arguments):
    node.states = [standby()]
    assert (updates.main(arguments), node.executed) == (2, [])


@pytest.mark.parametrize("case", NEEDED)
def test_the_window_leaves_a_node_running_whose_peer_failed_during_the_installation(node, monkeypatch, case):
    state, reason = NEEDED[case]
    node.states = [standby()]
    monkeypatch.setattr(patching, "is_on_disk", lambda: True)
    monkeypatch.setattr(loop, "_record", lambda _progress: None)
    monkeypatch.setattr(steps, "drain", lambda _name: steps.require_drained())
    monkeypatch.setattr(steps, "install", lambda: setattr(node, "states", [state]))
    monkeypatch.setattr(steps, "find_restarts", lambda _boot: steps.Restarts([], needs_reboot=True))
    monkeypatch.setattr(steps, "restart", node.executed.append)
    with pytest.raises(steps.StepError, match=f"was not restarted, because {reason}"):
        loop._install(patching.Progress(), "nat-b", "always")
    assert node.executed == []

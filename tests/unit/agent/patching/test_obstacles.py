# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test what keeps a patch run from beginning."""

from __future__ import annotations

import pytest

from evernat.pacemaker.names import PATH_FAILED
from evernat.patching import obstacles
from evernat.state import terraform
from tests.support.node.recorded import changed


def test_pending_updates_are_no_obstacle():
    assert obstacles.of_cluster([changed(updates=["corosync"], outdated=["its kernel is old"])], False) == ""


@pytest.mark.parametrize(
    "state",
    [
        {"terraform": terraform.State({"is_busy": True})},
        {"cutover": ["rtb-1"]},
        {"drift": ["[bypass] rtb-1 uses nat-1"]},
        {"pair": {"is_maintained": True}},
        {"b": {"online": False}},
        {"b": {"standby": True}},
    ],
    ids=["rollout", "migration", "bypass", "maintenance", "lost-node", "standby-mode"],
)
def test_an_obstacle(state):
    assert obstacles.of_cluster([changed(**state)], False)


def test_a_playbook_is_an_obstacle():
    assert obstacles.of_cluster([changed()], True) == "a deployment is in progress"


def test_only_the_standby_that_goes_next_may_have_faults():
    seen = changed()
    seen.cluster.hosts["nat-b"].attributes[PATH_FAILED] = "1"
    assert "failed on nat-b" in obstacles.of_cluster([seen], False)
    assert obstacles.of_cluster([seen], False, to_repair="nat-b") == ""
    assert obstacles.of_cluster([changed(faults=["ip_forward is 0"])], False, to_repair="nat-b")
    assert obstacles.of_cluster([changed(b={"standby": True})], False, to_repair="nat-b")

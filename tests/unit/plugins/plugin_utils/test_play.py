# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which play keywords the node roles refuse."""

from __future__ import annotations

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils import _play
from ansible_collections.evernat.aws.plugins.plugin_utils._play import node_problems

NODES = ["nat-a", "nat-b"]


def problems(strategy="linear", selected=(*NODES,), failed=(), batch=None):
    alive = [host for host in selected if host not in failed]
    variables = {"ansible_play_hosts_all": selected, "ansible_play_hosts": alive, "ansible_play_batch": batch or alive}
    return node_problems("cluster", strategy, NODES, variables)


@pytest.mark.parametrize("strategy", ["free", "ansible.builtin.free", "host_pinned", "mitogen_free"])
def test_a_strategy_that_lets_a_node_run_ahead_is_refused(strategy):
    (problem,) = problems(strategy)
    assert f"the strategy {strategy}. Set `strategy: linear`" in problem


@pytest.mark.parametrize("strategy", ["linear", "ansible.builtin.linear", "debug", "mitogen_linear"])
def test_a_strategy_in_lockstep_is_accepted(strategy):
    assert problems(strategy) == []


def test_serial_is_refused_if_it_separates_a_cluster():
    (problem,) = problems(batch=["nat-a"])
    assert "puts nat-b into another batch. Remove `serial`" in problem


def test_serial_may_separate_two_clusters():
    assert problems(selected=[*NODES, "east-a", "east-b"], batch=NODES) == []


def test_a_node_that_limit_has_selected_alone_may_use_any_strategy():
    assert problems("free", selected=["nat-a", "east-a"], batch=["nat-a"]) == []


def test_an_unreachable_peer_is_not_taken_for_another_batch():
    assert problems(failed=["nat-b"]) == []


def test_a_playbook_is_imported_if_the_command_line_names_one_of_the_users(tmp_path, monkeypatch) -> None:
    def is_imported(*playbooks: str) -> bool:
        monkeypatch.setattr(_play.context, "CLIARGS", {"args": playbooks})
        return _play.is_imported()

    own = tmp_path / "site.yml"
    own.touch()
    assert not is_imported(str(_play.PLAYBOOKS_DIR / "site.yml"), "evernat.aws.verify")
    assert is_imported(str(own))
    assert is_imported("team.network.site")
    assert is_imported("evernat.aws.site", str(own))

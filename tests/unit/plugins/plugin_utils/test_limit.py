# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which values of --limit let a run reach a cluster and its nodes."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._limit import without_cluster, without_nodes

# nat-1b-a is from the dynamic inventory.
SEVERAL = {
    "all": ["nat-1a", "nat-1b", "nat-1b-a", "web"],
    "evernat_pairs": ["nat-1a", "nat-1b"],
    "evernat_nat_1b": ["nat-1b-a"],
    "prod": ["nat-1a"],
}
NODES = dict.fromkeys(("nat-1a-a", "nat-1a-b"), ("evernat_hosts", "evernat_nat_1a", "prod"))


@pytest.fixture(autouse=True)
def default_pattern_mismatch(monkeypatch: pytest.MonkeyPatch) -> None:
    """Restore Ansible's default for host_pattern_mismatch, which ansible-test sets to `error`.

    With `error`, ansible-playbook refuses a limit that names a node missing from the inventory, before our code runs.
    """
    monkeypatch.setattr("ansible.constants.HOST_PATTERN_MISMATCH", "warning")


@pytest.mark.parametrize(
    ("limit", "has_nodes"),
    [
        ("", True),
        ("nat-1a*", True),
        ("nat-1a,nat-1a-b", True),
        ("nat-1a:evernat_nat_1a", True),
        ("prod", True),
        ("~nat-1a.*", True),
        ("!nat-1b*", True),
        ("nat-1a", False),
        ("evernat_pairs", False),
        ("nat-1a,nat-1b*", False),
        ("all,!evernat_hosts", False),
    ],
)
def test_a_cluster_needs_one_of_its_nodes(limit: str, has_nodes: bool) -> None:
    assert without_cluster(SEVERAL, limit, may_skip=False) == ""
    error = without_nodes(SEVERAL, limit, NODES, "nat-1a", "nat-1a")
    assert error == "" if has_nodes else error.endswith("Add them, as in --limit 'nat-1a,nat-1a-*'.")


def test_a_file_of_hosts_counts(tmp_path: Path) -> None:
    (tmp_path / "retry").write_text("nat-1a\nnat-1a-a\n")
    assert without_nodes(SEVERAL, f"@{tmp_path}/retry", NODES, "nat-1a", "nat-1a") == ""


@pytest.mark.parametrize(("limit", "is_unrelated"), [("web", True), ("nat-1b-a", False), ("localhost", False)])
def test_only_a_limit_to_unrelated_hosts_may_skip_the_clusters(limit: str, is_unrelated: bool) -> None:
    assert "from the group evernat_pairs, such as nat-1a" in without_cluster(SEVERAL, limit, may_skip=False)
    assert (without_cluster(SEVERAL, limit, may_skip=True) == "") == is_unrelated


@pytest.mark.parametrize(("limit", "is_refused"), [("nat", True), ("nat-*", True), ("localhost,nat-b", False)])
def test_without_an_inventory_localhost_is_the_cluster(limit: str, is_refused: bool) -> None:
    assert ("add localhost" in without_cluster({"all": []}, limit, may_skip=True)) == is_refused

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the nodes of a service get the same digest, and that it changes with any setting that affects clients."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import host_vars
from ansible_collections.evernat.aws.plugins.plugin_utils._router_digests import digests

CLIENTS = ["10.0.2.0/24", "10.0.3.0/24"]
SETTINGS = {"services": [], "client_cidrs": CLIENTS, "conntrack": {}}


def node(number: int) -> dict[str, Any]:
    unique = ("name", "address", "interface_id", "mac_address", "subnet_cidr", "public_ip", "allocation_id")
    lists = ("private_ips", "client_cidrs")
    return {**{key: f"{key}{number}" for key in unique}, **{key: [f"a{number}", f"b{number}"] for key in lists}}


def all_digests(nodes: list[dict[str, Any]]) -> set[tuple[str, str]]:
    found: set[tuple[str, str]] = set()
    for each in nodes:
        variables = host_vars.variables({"nodes": nodes}, each["name"]).items()
        found.update(digests({key[7:]: value for key, value in variables if key.startswith("router_")}).items())
    return found


def test_the_nodes_of_a_floating_eni_agree() -> None:
    assert len(all_digests([{"name": name, "address": name} for name in "ab"])) == 1


def test_a_registered_result_has_the_digest_of_its_settings() -> None:
    assert digests({**SETTINGS, "changed": False, "failed": False, "warnings": ["a warning"]}) == digests(SETTINGS)


@pytest.mark.parametrize("count", [2, 3, 5])
def test_multi_az_nodes_agree_and_a_new_subnet_changes_only_its_service(count: int) -> None:
    nodes = [node(number) for number in range(count)]
    before = all_digests(nodes)
    assert len(before) == count
    nodes[1]["client_cidrs"].append("10.0.9.0/24")
    assert [address for address, _digest in all_digests(nodes) - before] == ["public_ip1"]


@pytest.mark.parametrize(
    ("change", "matters"),
    [
        ({"client_cidrs": CLIENTS[:1]}, True),
        ({"conntrack": {"nf_conntrack_udp_timeout": 60}}, True),
        ({"any_new_setting": ["example.com"]}, True),
        ({"any_new_setting": []}, False),
        ({"client_cidrs": CLIENTS[::-1]}, False),
        ({"conntrack": {"nf_conntrack_max": 16384}, "fast_path": False}, False),
    ],
)
def test_which_changes_matter(change: dict[str, Any], matters: bool) -> None:
    assert (digests({**SETTINGS, **change}) != digests(SETTINGS)) is matters

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that playbooks/inventory/existing.tf equips the instances as `site` does, and matches existing.yml."""

from __future__ import annotations

import re
from pathlib import Path

import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import iam_policy, security_groups

from tests.support.plugins.sample_pair import WANTED

INVENTORY = Path(__file__).resolve().parents[6] / "playbooks" / "inventory"
EXAMPLE = (INVENTORY / "existing.tf").read_text()


def test_the_hosts_have_the_rights_that_site_gives_them() -> None:
    objects = iam_policy.Resources(["eni-1"], ["eipalloc-1"], ["rtb-1"])
    statements = iam_policy.shared_eni_policy(WANTED, objects)["Statement"]
    assert {*re.findall(r"ec2:\w+", EXAMPLE)} == {action for each in statements for action in each["Action"]}


def test_the_hosts_may_reach_each_other_by_the_same_ports() -> None:
    (ports,) = re.findall(r"for_each = \[(5405, \d+)\]", EXAMPLE)
    udp = [rule.first for rule in security_groups.host_rules(WANTED, ["192.0.2.50/32"]) if rule.protocol == "udp"]
    assert [int(port) for port in ports.split(",")] == udp


def test_the_generated_inventory_matches_a_written_one() -> None:
    written = yaml.safe_load((INVENTORY / "existing.yml").read_text())["evernat_hosts"]["vars"]
    mine = {"ansible_ssh_private_key_file", "cluster_route_table_ids"}  # the key is ssh's own, the route comes last
    made = re.findall(r"^ +((?:ansible|cluster|router)_\w+) += ", EXAMPLE, re.MULTILINE)
    assert {*made} == {*written} - mine

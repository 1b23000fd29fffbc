# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the validation of routing numbers in routing.tf with Ansible's. No provider is needed."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules.ranges import problems as range_problems
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules.routing import mismatches, router_problems

from lab import ROOT
from tests.support.terraform.deployment import hcl
from tests.support.terraform.tofu import LAZY_GC, Tofu, install

WRAPPER = """
variable "case" {}
locals {
  setting          = zipmap(local.routing_names, slice(var.case, 1, 5))
  hosts            = range(max(2, var.case[0]))
  has_floating_eni = var.case[0] == 0
}
output "problems" { value = local.routing_problems }
"""
TABLES = [*((each, each) for each in (0, 1, *range(249, 257), 2**31)), (100, 150), (100, 0)]
PRIORITIES = [
    *((100, each) for each in (0, 1, 101, " 102 ", 32766)),
    *((each, 1) for each in (-1, 0, 32763, 32764, 32765)),
]
NUMBERS = [*((*each, 100, 100) for each in TABLES), *((100, 100, *each) for each in PRIORITIES)]
CASES = [[nodes, *numbers] for nodes in (0, 2, 3) for numbers in NUMBERS]
TEMPLATED = [2, 150, "{{ router_table }}", "{{ cluster_rule_priority }}", 200]


def first_problem(nodes: int, table: int, cluster_table: int, priority: int, cluster_priority: int) -> list[str]:
    router = {"table": table, "rule_priority": priority}
    cluster = {"route_table": cluster_table, "rule_priority": cluster_priority}
    out_of_range = range_problems({f"cluster_{name}": value for name, value in cluster.items()})
    found = [*router_problems(router, nodes), *out_of_range, *mismatches(router, cluster, nodes)]
    return [each.text for each in found[:1]]


@pytest.mark.usefixtures("installed")
def test_both_tools_refuse_the_same_numbers(tmp_path: Path) -> None:
    cases = [*CASES, TEMPLATED]
    (tmp_path / "check").mkdir()
    (tmp_path / "check/main.tf").write_text(WRAPPER)
    shutil.copy(ROOT / "terraform/routing.tf", tmp_path / "check")
    (tmp_path / "main.tf").write_text(
        f'module "m" {{\nsource = "./check"\ncount = {len(cases)}\ncase = {hcl(cases)}[count.index]\n}}\n'
        'output "problems" { value = module.m[*].problems }\n'
    )
    run = Tofu([str(install() / "bin/tofu")], tmp_path, {"HOME": str(tmp_path), "CHECKPOINT_DISABLE": "1", **LAZY_GC})
    run("init", "-no-color")
    run.apply()
    assert run.outputs()["problems"] == [*(first_problem(*map(int, case)) for case in CASES), []]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the validation of router_conntrack in conntrack.tf with Ansible's. No provider is needed."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules.conntrack import LOGGERS, RANGES, problems

from lab import ROOT
from tests.support.terraform.deployment import hcl
from tests.support.terraform.tofu import LAZY_GC, Tofu, install

WRAPPER = """
variable "setting" {}
locals { setting = var.setting }
output "problems" { value = local.conntrack_problems }
output "ranges" { value = local.conntrack_ranges }
"""
VALUES = [0, 1, 2, -1, 256, 1.0, 1.5, " 7 ", "010", "0x10", "1M", "1e3", True, "False", "", None, [1], 2**31]
NAMES = [
    "net.nf_conntrack_max", "net.netfilter.nf_conntrack_acct", " /proc/sys/net/netfilter/nf_conntrack_udp_timeout",
    "nf_conntrack_events", "nf_conntrack_log_invalid", "nf_conntrack_count", "net.ipv4.ip_forward",
]  # fmt: skip
CASES = [
    *(dict.fromkeys(NAMES, value) for value in VALUES),
    *(dict.fromkeys([*LOGGERS, "nf_log.13"], value) for value in ("nf_log_ipv4", "two words")),
    *({"net.nf_conntrack_max": value, "nf_conntrack_max": 16} for value in ("0x10", 17)),
    {},
]


def essence(found: list[str]) -> list[tuple[str, str]]:
    """Return the key and the expected range of each problem. Either of two rules can refuse nf_conntrack_events."""
    return sorted((each.split()[1], "" if "_events " in each else each.partition("must be")[2]) for each in found)


@pytest.mark.usefixtures("installed")
def test_both_tools_refuse_the_same_entries(tmp_path: Path) -> None:
    cases = [(case, replicates) for case in CASES for replicates in (True, False)]
    settings = [
        {"router_conntrack": case if replicates else json.dumps(case), "router_replication": replicates}
        for case, replicates in cases
    ]
    (tmp_path / "check").mkdir()
    (tmp_path / "check/main.tf").write_text(WRAPPER)
    shutil.copy(ROOT / "terraform/conntrack.tf", tmp_path / "check")
    (tmp_path / "main.tf").write_text(
        f'module "m" {{\nsource = "./check"\ncount = {len(cases)}\nsetting = {hcl(settings)}[count.index]\n}}\n'
        'output "problems" { value = module.m[*].problems }\noutput "ranges" { value = module.m[0].ranges }\n'
    )
    run = Tofu([str(install() / "bin/tofu")], tmp_path, {"HOME": str(tmp_path), "CHECKPOINT_DISABLE": "1", **LAZY_GC})
    run("init", "-no-color")
    run.apply()
    outputs = run.outputs()
    assert outputs["ranges"] == {name: [*limits] for name, limits in RANGES.items()}
    assert [*map(essence, outputs["problems"])] == [essence([each.text for each in problems(*case)]) for case in cases]

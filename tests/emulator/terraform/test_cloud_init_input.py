# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which texts cloud_init.tf refuses, and that the refusal stops only a deployment."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest

from lab import ROOT
from tests.support.plugins.user_data_texts import ACCEPTED, CONFIG, INVALID_YAML, REFUSED, SECRET
from tests.support.terraform.deployment import deployment
from tests.support.terraform.tofu import Missing, Tofu, install, install_terraform

WRAPPER = """
variable "cloud_init" {}
output "problem" { value = local.cloud_init_problem }
"""
# An output that is still sensitive would fail the apply.
CALLER = """
module "each" {
  source     = "./check"
  for_each   = jsondecode(file("texts.json"))
  cloud_init = sensitive(each.value)
}
output "problems" { value = { for name, found in module.each : name => found.problem } }
"""
# The module trims the text, and wraps it in an archive of its own.
ACCEPTED_HERE = {**ACCEPTED, "a blank line before a template": f"\n## template: jinja\n{CONFIG}"}
REFUSED_HERE = {
    **REFUSED,
    "base64": ("I2Nsb3VkLWNvbmZpZw==", "without base64"),
    "a MIME part": (f"Content-Type: text/cloud-config\nMIME-Version: 1.0\n\n{CONFIG}", "or a MIME archive"),
}


@pytest.mark.parametrize("program", ["tofu", "terraform"])
def test_only_what_cloud_init_discards_is_refused(installed: None, tmp_path: Path, program: str) -> None:
    try:
        path = install() / "bin/tofu" if program == "tofu" else install_terraform()
    except Missing as why:
        pytest.skip(str(why))
    (tmp_path / "check").mkdir()
    (tmp_path / "check/main.tf").write_text(WRAPPER)
    shutil.copy(ROOT / "terraform/cloud_init.tf", tmp_path / "check")
    (tmp_path / "main.tf").write_text(CALLER)
    texts = {**ACCEPTED_HERE, **{name: text for name, (text, _expected) in REFUSED_HERE.items()}}
    (tmp_path / "texts.json").write_text(json.dumps(texts))
    run = Tofu([str(path)], tmp_path, {"HOME": str(tmp_path), "CHECKPOINT_DISABLE": "1"})
    run("init", "-no-color")
    run.apply()
    problems = run.outputs()["problems"]
    assert {name for name, problem in problems.items() if problem} == set(REFUSED_HERE)
    assert [name for name, (_text, expected) in REFUSED_HERE.items() if expected not in problems[name]] == []
    assert SECRET not in str(problems).lower()


@pytest.mark.slow
def test_a_cluster_with_discarded_user_data_can_hand_over_and_be_destroyed(installed: None, tmp_path: Path) -> None:
    with deployment(tmp_path) as root:
        cluster = {"zones": root.create_network().zones("a"), "rollout_timeout": 0, "cloud_init": INVALID_YAML}
        root.write(nat={**cluster, "hand_over": True})
        root.apply()

        root.write(nat=cluster)
        output = root.tofu("plan", "-no-color", "-compact-warnings", codes=(1,))
        assert SECRET not in output
        [error] = root.plan().errors
        assert "cloud_init is not valid YAML" in error

        root.write(nat={**cluster, "cloud_init": CONFIG})
        assert root.plan().errors == []

        root.write(nat=cluster)
        root.destroy()
        assert root.leftovers() == {}

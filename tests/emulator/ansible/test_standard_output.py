# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that stdout belongs to the callback. The tests are steps. e2e/cluster has the playbooks that need nodes."""

from __future__ import annotations

import json
import re
import subprocess
from pathlib import Path

import pytest

from lab import ROOT
from tests.support import streams
from tests.support.emulator.emulated_site import PROVISION, Site

REPLACEMENT = PROVISION.with_name("replacement.yml")


def play(site: Site, *arguments: object, as_json: bool = False) -> subprocess.CompletedProcess[str]:
    return streams.play(site.operator, *map(str, arguments), "-e", json.dumps(site.variables()), as_json=as_json)


def steps_in(run: subprocess.CompletedProcess[str]) -> list[str]:
    """Parse the output of the JSON callback, and return the steps of all results."""
    assert run.returncode == 0, run.stdout + run.stderr
    return [step for result in json.loads(run.stdout) for step in result.get("steps", ())]


def test_a_preview_has_its_steps_once_in_the_output_of_either_callback(site: Site) -> None:
    steps = steps_in(play(site, "evernat.aws.site", "--check", as_json=True))
    assert any(step.startswith("start the instance nat-a") for step in steps)

    run = play(site, "evernat.aws.site", "--check")
    assert re.findall("^nat: would (.*)", run.stdout, re.MULTILINE) == steps
    assert "would" not in run.stderr


@pytest.mark.slow
def test_progress_goes_to_stderr(site: Site) -> None:
    run = play(site, PROVISION, REPLACEMENT, "-e", "revision=1")
    assert run.returncode == 0, run.stdout + run.stderr
    for text in ("target", "start the instance nat-a", "image"):
        assert re.search(f"^nat: .*{text}", run.stderr, re.MULTILINE), text
    assert not re.search("^nat: ", run.stdout, re.MULTILINE)


@pytest.mark.slow
def test_a_json_callback_prints_only_json(site: Site, tmp_path: Path) -> None:
    both = tmp_path / "both.yml"  # a callback prints one document for each playbook on the command line
    both.write_text(json.dumps([{"import_playbook": str(each)} for each in (PROVISION, REPLACEMENT)]))
    assert steps_in(play(site, both, "-e", "revision=2", as_json=True))
    assert steps_in(play(site, "evernat.aws.bypass", as_json=True))

    refused = play(site, "evernat.aws.finish_bypass", as_json=True)
    assert "would lose" in json.loads(refused.stdout)[-1]["msg"]
    assert json.loads(play(site, "evernat.aws.to_nat_gateways", "--check", as_json=True).stdout)


@pytest.mark.slow
def test_a_teardown_without_its_pause_prints_only_json(site: Site) -> None:
    site.fill()
    site.provision()
    run = play(site, "evernat.aws.teardown", "-e", "teardown_wait=0", as_json=True)
    assert json.loads(run.stdout)[-1]["changed"]
    assert "nat: 1/" in run.stderr
    assert site.left_of_pair() == []


def test_only_one_function_of_the_plugins_prints() -> None:
    """Ansible writes warnings to stderr itself. Modules, and with them module_utils, run in processes of their own."""
    printing = re.compile(r"\.(display|banner|v+|verbose)\(|^\s*print\(|sys\.stdout", re.MULTILINE)
    files = [file for kind in ("action", "filter", "plugin_utils") for file in ROOT.glob(f"plugins/{kind}/**/*.py")]
    assert [file.name for file in files for _call in printing.finditer(file.read_text())] == ["_aws_action.py"]

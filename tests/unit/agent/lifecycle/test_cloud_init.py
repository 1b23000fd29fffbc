# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how a failure of cloud-init reaches `evernat status`. The inputs follow cloud-init 22.4 and 25.1."""

from __future__ import annotations

import json
import os
import re
import sys
from pathlib import Path

import pytest

from _evernat_core.problems import KINDS
from evernat.health import collector, troubles
from evernat.lifecycle import cloud_init
from evernat.main import main
from evernat.state import managed
from tests.support.node.fake_host import Host

SECRET = "s3cr3t"
SCRIPT_ERROR = "('scripts-user', RuntimeError('Runparts: 1 failures (runcmd) in 1 attempted commands'))"
PACKAGE_ERROR = f"('package_update_upgrade_install', ProcessExecutionError(\"Command: ['apt-get', '{SECRET}']\"))"
INCLUDE_ERROR = f"Max retries exceeded for url: http://127.0.0.1:9/{SECRET}"
MODULE = "(<module 'cloudinit.config.cc_scripts_user' from '/usr/lib/python3/dist-packages/cloudinit/config/x.py'>)"
SCRIPT_LINE = f"util.py[WARNING]: Running module scripts-user {MODULE} failed"
IN_SCRIPT = "nat-a: cloud-init has failed in scripts_user"
UNNAMED = "nat-a: cloud-init has failed"


class Instance:
    """cloud-init's files on one disk."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.result = folder / "result.json"
        self.log = folder / "cloud-init.log"

    def boot(self, *errors: str, logs: str = "main.py[DEBUG]: Ran 10 modules", instance_id: str = "i-1") -> None:
        self.folder.joinpath(instance_id).mkdir(exist_ok=True)
        self.folder.joinpath("instance").unlink(missing_ok=True)
        self.folder.joinpath("instance").symlink_to(instance_id)
        first = f"main.py[DEBUG]: [local] init will now be targeting instance id: {instance_id}. new=True"
        with self.log.open("a") as log:
            log.writelines(f"2027-01-05 02:58:50,598 - {line}\n" for line in (first, logs))
        result = {"datasource": "DataSourceEc2Local", "errors": errors, "recoverable_errors": {"WARNING": ["old key"]}}
        self.result.write_text(json.dumps({"v1": result}))

    def boot_as_node(self, *errors: str, **more: str) -> None:
        self.boot(*errors, **more)
        assert main() == 0


def problems(is_root: bool = True) -> list:
    return [each for each in troubles.find_all(collector.take(is_root)) if each.kind == "cloud-init"]


def messages() -> list[str]:
    return [each.message for each in problems()]


@pytest.fixture
def node(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Instance:
    Host(monkeypatch, tmp_path)
    instance = Instance(tmp_path)
    monkeypatch.setattr(cloud_init, "RESULT_FILE", str(instance.result))
    monkeypatch.setattr(cloud_init, "LOG_FILE", str(instance.log))
    monkeypatch.setattr(sys, "argv", ["evernat", "cloud-init"])
    return instance


@pytest.mark.parametrize(
    ("errors", "expected"),
    [
        ((), []),  # with a recoverable error, for which `cloud-init status` exits with 2
        ((SCRIPT_ERROR,), [IN_SCRIPT]),
        ((SCRIPT_ERROR, PACKAGE_ERROR), [f"{UNNAMED} in package_update_upgrade_install, scripts_user"]),
        ((INCLUDE_ERROR,), [UNNAMED]),
        ((f"('{SECRET}', 'an exception with two arguments')",), [UNNAMED]),
    ],
)
def test_only_the_names_of_failed_modules_are_reported(node: Instance, errors: tuple, expected: list[str]) -> None:
    node.boot_as_node(*errors)
    assert messages() == expected
    assert not any(SECRET in file.read_text() for file in node.folder.glob("i-1/*"))


@pytest.mark.parametrize("tool", managed.TOOLS)
def test_the_problem_survives_reboots_until_its_fix_is_followed(node: Instance, tool: str) -> None:
    Path(managed.MANAGED_BY_FILE).write_text(tool)
    node.boot_as_node(SCRIPT_ERROR, logs=SCRIPT_LINE)
    node.boot_as_node()
    [problem] = problems()
    assert ("terraform apply" in problem.remedy) == (tool == managed.TERRAFORM)
    [path] = re.findall(r"run rm /var/lib/cloud/(\S+)", problem.remedy)
    node.folder.joinpath(path).unlink()
    assert messages() == []
    node.boot_as_node()
    assert messages() == []


def test_a_failure_in_a_later_boot_adds_to_the_earlier_one(node: Instance) -> None:
    node.boot_as_node(SCRIPT_ERROR)
    node.boot_as_node("('bootcmd', ProcessExecutionError('Exit code: 1'))")
    assert messages() == [f"{UNNAMED} in bootcmd, scripts_user"]


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        (SCRIPT_LINE, [IN_SCRIPT]),
        (f"log_util.py[WARNING]: Running module scripts_user {MODULE} failed", [IN_SCRIPT]),
        ("util.py[WARNING]: failed stage init", [UNNAMED]),
        ("main.py[ERROR]: failed stage init", [UNNAMED]),
        ("main.py[ERROR]: failed stage modules-final", []),  # the reboot has ended it
        (f"modules.py[DEBUG]: Running module scripts_user {MODULE} with frequency once-per-instance", []),
        ("schema.py[WARNING]: cloud-config failed schema validation!", []),
    ],
)
def test_a_reboot_before_the_installation_hides_no_failure(node: Instance, line: str, expected: list[str]) -> None:
    node.boot(logs=line)
    node.boot_as_node()
    assert messages() == expected


@pytest.mark.parametrize(("errors", "expected"), [((), []), ((INCLUDE_ERROR,), [UNNAMED])])
def test_a_replacement_reports_its_own_result(node: Instance, errors: tuple, expected: list[str]) -> None:
    node.boot_as_node(SCRIPT_ERROR, logs=SCRIPT_LINE, instance_id="i-12")
    node.boot(*errors)
    assert messages() == [], "cloud-init is still running"
    assert main() == 0
    assert messages() == expected


def test_an_instance_without_cloud_init_or_its_log_has_no_problem(node: Instance) -> None:
    assert (main(), messages()) == (0, [])
    node.boot()
    node.log.unlink()
    assert (main(), messages()) == (0, [])


def test_an_unreadable_result_fails_the_unit(node: Instance, capsys: pytest.CaptureFixture[str]) -> None:
    node.boot()
    node.result.write_text("{}")
    assert main() == 1
    assert capsys.readouterr().err.startswith("Could not record cloud-init's result")


def test_it_is_a_warning_that_blocks_nothing_and_needs_no_root(node: Instance) -> None:
    umask = os.umask(0o077)
    try:
        node.boot_as_node(SCRIPT_ERROR)
    finally:
        os.umask(umask)
    assert node.folder.joinpath("instance/evernat-failed").stat().st_mode & 0o004
    [problem] = problems(is_root=False)
    assert (problem.level, KINDS[problem.kind].is_ready, KINDS[problem.kind].blocks) == ("warning", True, ())

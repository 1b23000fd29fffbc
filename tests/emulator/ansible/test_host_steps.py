# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the modules that wait for a host and for the cluster, using stubbed commands."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from lab.operator import Operator, PlaybookRun
from tests.support.emulator.stubbed_cluster import words

pytestmark = pytest.mark.slow

Play = Callable[..., PlaybookRun]
PATCH = "<diff format='2'/>"
# Pacemaker answers at the second time, and has the wanted settings once they were patched.
COMMANDS = {
    "corosync-cfgtool": "exit 0",
    "crm_node": "if [ -e HERE/asked ]; then echo 'nat-b nat-a '; else touch HERE/asked; echo nat-a; fi",
    "cibadmin": """case "$1" in
        --query) if [ -e HERE/queried ]; then echo '<cib dc-uuid="1">'; else touch HERE/queried; echo '<cib>'; fi ;;
        --upgrade) ;;
        --patch) cat >HERE/patched ;;
        *) exit 1 ;;
    esac""",
    "evernat": """echo '{"served": true, "troubles": []}'""",
}
COMPARE = f'test -e HERE/patched || {{ echo "{PATCH}"; exit 1; }}'


@pytest.fixture
def play(installed: Path, tmp_path: Path) -> Play:
    """Run a module on one host."""

    def run(module: str, wanted: dict[str, Any], *options: str, **commands: str) -> PlaybookRun:
        for name, line in {**COMMANDS, **commands}.items():
            command = tmp_path / name.replace("_init", "-init")
            command.write_text(f'#!/bin/sh\necho {name} "$@" >>HERE/calls\n{line}\n'.replace("HERE", str(tmp_path)))
            command.chmod(0o755)
        book = tmp_path / "play.yml"
        tasks = [{f"evernat.aws.{module}": wanted}]
        book.write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": tasks}]))
        environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
        operator = Operator([], environment, installed, installed / "key", logs=installed / "logs")
        local = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
        arguments = ("-i", "nat-a,", "-e", json.dumps(local), *options)
        return operator.playbook(str(book), *arguments, check=False, timeout=120)

    return run


def wanted(here: Path) -> dict[str, Any]:
    return {
        "reread": f"{here}/read",
        "members": ["nat-a", "nat-b"],
        "patch": COMPARE.replace("HERE", str(here)),
        "status": f"{here}/evernat",
        "timeout": 5,
    }


def test_the_cluster_is_brought_into_service(play: Play, tmp_path: Path) -> None:
    checked = play("nat_cluster", wanted(tmp_path), "--check", "--diff")
    assert (checked.rc, checked.changed) == (0, 1), checked.output
    assert PATCH in checked.output
    assert not (tmp_path / "calls").exists()
    run = play("nat_cluster", wanted(tmp_path))
    assert (run.rc, run.changed) == (0, 1), run.output
    assert (tmp_path / "patched").read_text().strip() == PATCH
    assert (tmp_path / "read").exists()
    called = [line.split()[0] for line in (tmp_path / "calls").read_text().splitlines()]
    assert called == ["corosync-cfgtool", "crm_node", "crm_node", *["cibadmin"] * 5, "evernat"]
    assert play("nat_cluster", {**wanted(tmp_path), "reread": None}).changed == 0


def test_settings_that_keep_their_schema_are_changed_all_the_same(play: Play, tmp_path: Path) -> None:
    refuses = f'[ "$1" != --upgrade ] || {{ echo no such schema >&2; exit 1; }}\n{COMMANDS["cibadmin"]}'
    run = play("nat_cluster", wanted(tmp_path), cibadmin=refuses)
    assert run.rc == 0, run.output
    assert "The CIB schema could not be upgraded: no such schema" in words(run)
    assert (tmp_path / "patched").read_text().strip() == PATCH


@pytest.mark.parametrize(
    ("commands", "said"),
    [
        ({"cibadmin": "echo '<cib>'"}, "Pacemaker did not elect a DC within 1 s: see crm_mon -1"),
        ({"crm_node": "echo nat-a"}, "This node did not see nat-a and nat-b within 1 s: nat-a"),
        (
            {"evernat": """echo '{"served": false, "troubles": [{"text": "EC2 refuses it"}]}'"""},
            "The cluster did not provide NAT within 1 s. `evernat status` reports: EC2 refuses it",
        ),
        ({"evernat": "echo no such file >&2; exit 127"}, "`evernat status` reports: no such file"),
    ],
)
def test_an_expired_wait_names_what_it_waited_for(
    play: Play, tmp_path: Path, commands: dict[str, str], said: str
) -> None:
    run = play("nat_cluster", {**wanted(tmp_path), "timeout": 1}, **commands)
    assert run.rc != 0
    assert said in words(run)
    assert "RETRYING" not in run.output


def test_an_error_of_cloud_init_is_a_warning(play: Play) -> None:
    assert "cloud-init" not in play("nat_host_ready", {}, cloud_init="exit 0").output
    run = play("nat_host_ready", {}, cloud_init="exit 1")
    assert run.rc == 0, run.output
    # Ten minutes after the boot nobody waits for it any more.
    is_young = float(Path("/proc/uptime").read_text().split()[0]) < 600
    assert ("nat-a: cloud-init ended with an error." in words(run)) is is_young


def test_a_host_is_not_ready_while_the_hotplug_hook_runs(play: Play, tmp_path: Path) -> None:
    busy_twice = "[ $(grep -c hotplugd HERE/calls) -le 2 ] && echo ActiveState=activating"
    run = play("nat_host_ready", {}, cloud_init="exit 0", systemctl=busy_twice)
    assert run.rc == 0, run.output
    assert (tmp_path / "calls").read_text().count("cloud-init-hotplugd.service") == 3


def test_a_host_that_cannot_be_reached_is_named_with_the_usual_causes(play: Play, tmp_path: Path) -> None:
    ssh = tmp_path / "ssh"
    ssh.write_text("#!/bin/sh\necho no route to host >&2\nexit 255\n")
    ssh.chmod(0o755)
    more = {"ansible_connection": "ssh", "ansible_ssh_executable": str(ssh), "ansible_host": "203.0.113.9"}
    run = play("nat_host_ready", {"timeout": 1}, "-e", json.dumps(more))
    assert run.rc != 0
    assert "nat-a could not be reached at 203.0.113.9 within 1 s. Does the host's security group allow" in words(run)
    assert "(ssh-keygen -R 203.0.113.9)? Last error:" in words(run)
    assert "no route to host" in run.output


def test_a_changed_cib_outranks_those_in_earlier_images(play: Play, tmp_path: Path) -> None:
    cibadmin = COMMANDS["cibadmin"].replace('"1">', '"1" admin_epoch="6"><primitive id="eni"/>')
    options = {**wanted(tmp_path), "touch": f"{tmp_path}/accepted"}
    run = play("nat_cluster", options, cibadmin=cibadmin.replace("--upgrade)", "--upgrade | --modify)"))
    assert run.rc == 0, run.output
    calls = (tmp_path / "calls").read_text()
    assert '--modify --xml-text <cib admin_epoch="7"/>\ncibadmin --query\ncibadmin --patch' in calls
    assert (tmp_path / "accepted").exists()

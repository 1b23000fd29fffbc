# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which exporters the role monitoring stops. It runs on this machine, with a systemctl that only keeps files."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from lab import ROOT
from lab.operator import Operator, PlaybookRun

pytestmark = pytest.mark.skipif(Path("/etc/evernat").exists(), reason="the role would change this NAT instance")
NODE, HACLUSTER = "prometheus-node-exporter.service", "ha_cluster_exporter.service"
SYSTEMCTL = """cd "$STATE"
[ "$1" != --quiet ] || shift
case $1 in
enable) touch "$2.enabled" ;;
start) touch "$2.active" ;;
disable) rm "$2.enabled" ;;
stop) rm "$2.active" ;;
is-*) [ -e "$2.${1#is-}" ] ;;
show) shift 3; for unit; do
    [ -e "$unit.active" ] && echo ActiveState=active || echo ActiveState=
    [ -e "$unit.enabled" ] && echo UnitFileState=enabled || echo UnitFileState=
    printf '%s\\n' NeedDaemonReload=no ActiveEnterTimestamp= ''
done ;;
esac"""
COMMANDS = {"systemctl": SYSTEMCTL, "dpkg-query": 'shift 3; for name; do echo "$name installed"; done'}


def monitor(installed: Path, folder: Path, *exporters: list[str], check: bool = False) -> PlaybookRun:
    """Run the role once for each list of exporters. Each subfolder of `folder` holds the state of a host."""
    hosts = "".join(f"{each.name}," for each in folder.iterdir() if each.is_dir())
    for name, script in COMMANDS.items():
        (folder / name).write_text(f"#!/bin/sh\n{script}\n")
        (folder / name).chmod(0o755)
    state = f"{folder}/{{{{ inventory_hostname }}}}"
    play: dict[str, Any] = {"hosts": "all", "connection": "local", "gather_facts": False}
    play.update(environment={"STATE": state}, roles=["evernat.aws.monitoring"])
    (folder / "play.yml").write_text(
        json.dumps([{**play, "vars": {"monitoring_exporters": each}} for each in exporters])
    )
    variables = {"ansible_python_interpreter": sys.executable, "__monitoring_record": f"{state}/record-"}
    environment = {"PATH": f"{folder}:{os.environ['PATH']}"}
    operator = Operator([], environment, installed, installed / "key", logs=installed / "logs")
    options = ("-i", hosts, "-e", json.dumps(variables), "-v", *["--check"] * check)
    return operator.playbook(str(folder / "play.yml"), *options, timeout=120)


def host(folder: Path, *files: str) -> Path:
    folder.mkdir()
    for name in files:
        (folder / name).touch()
    return folder


def state_of(folder: Path) -> set[str]:
    return {each.name for each in folder.iterdir()}


def test_only_an_exporter_that_the_role_has_enabled_is_stopped(installed: Path, tmp_path: Path) -> None:
    running = {f"{HACLUSTER}.enabled", f"{HACLUSTER}.active"}
    ours = host(tmp_path / "ours")
    users = host(tmp_path / "users", *running, f"{NODE}.active")
    by_hand = host(tmp_path / "by-hand", f"{HACLUSTER}.active")
    output = monitor(installed, tmp_path, ["hacluster"], ["hacluster"], []).output
    assert f'"services": ["{HACLUSTER}"]' in output.split("PLAY [")[1]
    assert "changed: [" not in output.split("PLAY [")[2]
    assert state_of(ours) == set()
    assert state_of(users) == {*running, f"{NODE}.active"}
    assert state_of(by_hand) == running


def test_check_mode_only_reports_the_changes(installed: Path, tmp_path: Path) -> None:
    before = {f"{NODE}.enabled", f"{NODE}.active", f"record-{NODE}"}
    ours = host(tmp_path / "ours", *before)
    assert f'"services": ["{NODE}", "{HACLUSTER}"]' in monitor(installed, tmp_path, ["hacluster"], check=True).output
    assert state_of(ours) == before


def test_the_record_precedes_the_package_that_enables_the_unit(tmp_path: Path) -> None:
    """The module returns at once if a package is missing. Its action then installs that, which may be interrupted."""
    ours = host(tmp_path / "ours")
    (tmp_path / "systemctl").write_text(f"#!/bin/sh\n{SYSTEMCTL}\n")
    (tmp_path / "systemctl").chmod(0o755)
    options = {"packages": ["evernat-absent"], "services": [{"name": NODE, "record": str(ours / "record")}]}
    (tmp_path / "options.json").write_text(json.dumps({"ANSIBLE_MODULE_ARGS": options}))
    environment = {**os.environ, "PATH": f"{tmp_path}:{os.environ['PATH']}", "STATE": str(ours)}
    command = [sys.executable, ROOT / "plugins/modules/host_state.py", tmp_path / "options.json"]
    result = json.loads(subprocess.check_output(command, env=environment, timeout=60))
    assert result["missing"] == ["evernat-absent"]
    assert state_of(ours) == {"record"}

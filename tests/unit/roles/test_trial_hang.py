# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the script of the trial's fault `hang`. It gets only mock commands, and a directory in place of /proc."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

SCRIPT = Path(__file__).resolve().parents[3] / "roles/trial/files/hang.sh"
DISCONNECT = [
    "timeout 10 systemctl kill --signal=STOP system.slice",
    "ip -oneline link",
    "ip link set ens5 down",
    "ip link set ens6 down",
    "sleep 45",
    "systemctl reboot --force --force",
]


def hang(folder: Path, changes: dict[str, str]) -> list[str]:
    """Run the script, and return the commands that it ran."""
    mocks = dict.fromkeys(("sync", "timeout", "systemctl", "sleep"), "")
    mocks |= {"systemd-detect-virt": "echo none; exit 1", "ip": r"printf '2: ens5: <UP>\n3: ens6@if9: <UP>\n'"}
    for name, body in (mocks | changes).items():
        (folder / name).write_text(f'#!/bin/sh\necho {name} "$@" >>{folder}/log\n{body}\n')
        (folder / name).chmod(0o755)
    (folder / "cut").symlink_to(str(shutil.which("cut")))
    script = SCRIPT.read_text().replace("/proc/", f"{folder}/")
    subprocess.run(["/bin/sh", "-c", script, "hang", "45"], env={"PATH": str(folder)}, check=True, timeout=60)
    return (folder / "log").read_text().splitlines()


def test_the_reset_is_scheduled_before_the_panic(tmp_path: Path) -> None:
    (tmp_path / "sysrq-trigger").touch()
    (tmp_path / "sys/kernel").mkdir(parents=True)
    hang(tmp_path, {})
    assert (tmp_path / "sys/kernel/panic").read_text() == "45\n"
    assert (tmp_path / "sysrq-trigger").read_text() == "c\n"


@pytest.mark.parametrize(
    "changes",
    [{"systemd-detect-virt": "echo lxc"}, {"systemd-detect-virt": "exit 127"}, {}],
    ids=["container", "unknown environment", "no reset"],
)
def test_an_unsafe_panic_is_avoided(tmp_path: Path, changes: dict[str, str]) -> None:
    (tmp_path / "sysrq-trigger").touch()
    if changes:  # otherwise the timeout cannot be written
        (tmp_path / "sys/kernel").mkdir(parents=True)
    assert hang(tmp_path, changes)[1:] == DISCONNECT
    assert not (tmp_path / "sys/kernel/panic").exists()
    assert (tmp_path / "sysrq-trigger").read_text() == ""


def test_without_sysrq_the_node_is_disconnected_even_if_freezing_fails(tmp_path: Path) -> None:
    assert hang(tmp_path, {"timeout": "exit 124"})[1:] == DISCONNECT

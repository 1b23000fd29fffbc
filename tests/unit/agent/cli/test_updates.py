# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Unattended upgrades never restart the cluster daemons on the active node."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from _evernat_core import upgrades
from evernat.cli import updates
from evernat.health import catalog, collector, needs_restart, troubles
from evernat.watcher.decision import ELSEWHERE
from tests.support.node.recorded import seen, seen_in_zones

SIMULATED = """Reading package lists...
Inst libc6 [2.41-12] (2.41-13 Debian:13.1/stable [amd64]) []
Inst corosync [3.1.9-2] (3.1.9-2+deb13u1 Debian-Security:13/stable-security [amd64])
Inst pacemaker-cli-utils [3.0.0-1] (3.0.0-1+deb13u1 Debian-Security:13/stable-security [amd64])
Conf corosync (3.1.9-2+deb13u1 Debian-Security:13/stable-security [amd64])
"""


def test_the_holder_leaves_the_clusters_packages_alone_and_the_standby_takes_them() -> None:
    assert not updates.may_restart(seen("nat-a"))
    assert updates.may_restart(seen("nat-b"))
    starting = seen("nat-a")
    starting.here = False  # Pacemaker has given it the interface, and the link is not there yet
    assert not updates.may_restart(starting)
    alone = seen("nat-a")
    alone.cluster = None  # it serves while Pacemaker does not answer
    assert not updates.may_restart(alone)


def test_a_node_that_may_be_about_to_take_over_is_not_restarted() -> None:
    found = seen("nat-b")
    assert found.cluster
    found.cluster.holder, found.barred_code = "", "released"
    assert not updates.may_restart(found)
    found.barred_code = ELSEWHERE
    assert updates.may_restart(found)
    found.cluster = None  # Pacemaker doesn't run here: there is nothing to end
    assert updates.may_restart(found)


def test_the_list_for_apt_and_the_deferred_packages(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    for name in ("APT_CONFIG_FILE", "PENDING_UPGRADES_FILE"):
        monkeypatch.setattr(updates, name, str(tmp_path / name))
    monkeypatch.setattr(needs_restart, "OUTDATED_PIDS_FILE", str(tmp_path / "OUTDATED_PIDS_FILE"))
    monkeypatch.setattr(collector, "take", lambda _is_root: [seen("nat-a")])
    monkeypatch.setattr(upgrades, "_simulate", lambda _arguments, _seconds: SIMULATED)
    assert updates.main(["hold"]) == updates.main(["tell"]) == 0
    assert '"^corosync$"; "^pacemaker"; "^conntrackd$";' in (tmp_path / "APT_CONFIG_FILE").read_text()
    assert (tmp_path / "PENDING_UPGRADES_FILE").read_text().split() == ["corosync", "pacemaker-cli-utils"]
    assert (tmp_path / "OUTDATED_PIDS_FILE").exists()
    assert updates.settings(restart=True) == "Unattended-Upgrade::Package-Blacklist {  };\n"
    assert updates.main([]) == 2
    assert capsys.readouterr().err.startswith("usage: evernat updates")


@pytest.mark.parametrize(("holder", "is_held"), [("nat-a", True), ("nat-b", False)])
def test_one_service_that_is_here_holds_the_clusters_packages_back(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, holder: str, is_held: bool
) -> None:
    own, other = seen_in_zones("nat-a")
    own.cluster.holder, own.here = holder, holder == "nat-a"
    monkeypatch.setattr(updates, "APT_CONFIG_FILE", str(tmp_path / "apt.conf"))
    monkeypatch.setattr(collector, "take", lambda is_root: [own, other] if is_root else [])
    assert updates.main(["hold"]) == 0
    assert ("corosync" in (tmp_path / "apt.conf").read_text()) == is_held


def test_a_deferred_restart_is_reported_on_each_node() -> None:
    found = seen("nat-b")
    found.restarts = ["corosync.service"]
    (trouble,) = troubles.find(found)
    assert (trouble.kind, trouble.text) == (
        "updates", "nat-b: upgraded packages wait for a restart: corosync.service",
    )  # fmt: skip


def test_the_active_node_lists_the_deferred_upgrades() -> None:
    found = seen("nat-a")
    found.updates = ["corosync"]
    (trouble,) = troubles.find(found)
    assert (trouble.kind, trouble.level) == ("updates", catalog.WARNING)
    assert "evernat.aws.upgrade" in trouble.remedy


@pytest.mark.parametrize(
    ("running", "installed", "newer"),
    [
        (
            "6.12.9+deb13-cloud-amd64",
            ["6.12.9+deb13-cloud-amd64", "6.12.10+deb13-cloud-amd64"],
            "6.12.10+deb13-cloud-amd64",
        ),
        ("6.12.10+deb13-cloud-amd64", ["6.12.9+deb13-cloud-amd64", "6.12.10+deb13-cloud-amd64"], ""),
        ("6.1.0-9-cloud-arm64", ["6.1.0-10-cloud-arm64"], "6.1.0-10-cloud-arm64"),
        ("6.12.9+deb13-cloud-amd64", ["6.12.57+deb13-amd64"], ""),  # of another kind, which nobody boots
        ("6.12.9+deb13-amd64", ["6.12.9+deb13-amd64", "6.12.57+deb13-amd64"], "6.12.57+deb13-amd64"),
        ("6.18.1", [], ""),
    ],
)
def test_the_newest_kernel_is_known(running: str, installed: list[str], newer: str) -> None:
    assert needs_restart.newer_kernel(running, installed) == newer


LIBRARY = "7f00-7f10 r-xp 0002b000 fe:01 1234                       /usr/lib/x86_64-linux-gnu/libssl.so.3"
UNITS = {"12": ("ssh.service", ""), "34": ("corosync.service", " (deleted)"), "56": ("", " (deleted)")}


@pytest.fixture
def host(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Path:
    """One service has a replaced library in use, and so has a user's shell, which is nobody's business."""
    for name in ("BOOT_DIR", "PROC_DIR"):
        (tmp_path / name).mkdir()
        monkeypatch.setattr(needs_restart, name, str(tmp_path / name))
    for name in ("REBOOT_REQUIRED_FILE", "OUTDATED_PIDS_FILE"):
        monkeypatch.setattr(needs_restart, name, str(tmp_path / name))
    for process, (unit, end) in UNITS.items():
        (tmp_path / "PROC_DIR" / process).mkdir()
        (tmp_path / "PROC_DIR" / process / "maps").write_text(
            f"7000-7001 rw-p 0 00:01 5   /memfd:x (deleted)\n{LIBRARY}{end}\n"
        )
        where = f"/system.slice/{unit}" if unit else "/user.slice/user-1000.slice/session-1.scope"
        (tmp_path / "PROC_DIR" / process / "cgroup").write_text(f"0::{where}\n")
    return tmp_path


def test_services_with_replaced_libraries_are_reported_until_they_restart(
    host: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    assert needs_restart.reasons() == []  # nobody has looked yet
    (host / "OUTDATED_PIDS_FILE").write_text(needs_restart.format_outdated_pids())
    assert (host / "OUTDATED_PIDS_FILE").read_text() == "34\n"
    (reason,) = needs_restart.reasons()
    assert reason == "replaced libraries are in use, for example by corosync.service"
    assert updates.main(["boot"]) == 0
    assert capsys.readouterr().out == f"{reason}\n"
    (host / "PROC_DIR" / "34" / "maps").write_text(f"{LIBRARY}\n")  # it was restarted
    assert needs_restart.reasons() == []
    (host / "REBOOT_REQUIRED_FILE").touch()
    assert needs_restart.reasons() == ["an upgraded package requires a reboot"]


def test_a_boot_that_waits_is_a_trouble_with_its_remedy() -> None:
    found = seen("nat-a")
    found.outdated = ["its kernel is 6.12.9, and 6.12.10 is installed"]
    (trouble,) = troubles.find(found)
    assert (trouble.kind, trouble.level) == ("reboot", catalog.WARNING)
    assert "evernat.aws.upgrade" in trouble.remedy


def test_a_boot_is_asked_for_by_what_is_so_now(
    host: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Nobody has looked before."""
    for name in ("BOOT_DIR/vmlinuz-6.12.10-amd64", "BOOT_DIR/config-6.12.11-amd64", "REBOOT_REQUIRED_FILE"):
        (host / name).touch()
    monkeypatch.setattr(os, "uname", lambda: SimpleNamespace(release="6.12.9-amd64"))
    assert updates.main(["boot"]) == 0
    assert capsys.readouterr().out.splitlines() == [
        "its kernel is 6.12.9-amd64, and 6.12.10-amd64 is installed",
        "replaced libraries are in use, for example by corosync.service",
    ]


def test_deferred_upgrades_are_remembered_when_apt_fails(
    host: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(updates, "PENDING_UPGRADES_FILE", str(host / "PENDING_UPGRADES_FILE"))
    monkeypatch.setenv("LC_ALL", "POSIX")
    for apt, code in (('[ "$LC_ALL" = C ] && echo Inst corosync', 0), ("exit 100", 1)):
        monkeypatch.setattr(upgrades, "APT_GET", ["sh", "-c", apt])
        assert (updates.main(["tell"]), (host / "PENDING_UPGRADES_FILE").read_text()) == (code, "corosync\n")
    assert "ended with 100" in capsys.readouterr().err
    monkeypatch.setattr(upgrades, "APT_GET", [str(host / "no-apt-get")])
    assert (updates.main(["tell"]), (host / "PENDING_UPGRADES_FILE").read_text()) == (1, "corosync\n")


def test_apt_gets_the_nodes_environment_and_a_timeout(host: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(updates, "PENDING_UPGRADES_FILE", str(host / "PENDING_UPGRADES_FILE"))
    run = Mock(return_value=subprocess.CompletedProcess([], 0, "", ""))
    monkeypatch.setattr(subprocess, "run", run)
    assert updates.main(["tell"]) == 0
    given = run.call_args.kwargs
    assert (given["stdin"], given["timeout"]) == (subprocess.DEVNULL, 60)
    assert given["env"]["PATH"].startswith(os.environ["PATH"])

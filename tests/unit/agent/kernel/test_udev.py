# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a start waits until udev has named the link."""

from __future__ import annotations

import os
import socket
from pathlib import Path
from unittest.mock import Mock

import pytest

from evernat.kernel import netconfig, udev
from evernat.kernel.netlink import Link
from evernat.util.deadline import Deadline

LINK = Link(3, "eth0", "02:00:00:00:00:01", up=False, carrier=False)
RENAMING = "I:538487153\nE:ID_RENAMING=1\nV:1\n"  # as systemd 252 and 257 write it
DONE = "I:538487153\nE:ID_NET_DRIVER=ena\nV:1\n"


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """/run/udev of a host whose udev serves this network; the link is called eth0."""
    (tmp_path / "control").touch()
    (tmp_path / "data").mkdir()
    monkeypatch.setattr(udev, "UDEV_RUN_DIR", str(tmp_path))
    monkeypatch.setattr(udev, "INIT_PROC_DIR", f"/proc/{os.getpid()}")
    monkeypatch.setattr(socket, "if_indextoname", {3: "eth0"}.get)
    return tmp_path


@pytest.mark.parametrize(
    ("record", "named"), [(None, False), ("", False), ("V:1\n", False), (RENAMING, False), (DONE, True)]
)
def test_the_udev_record_shows_whether_udev_is_done(run: Path, record: str | None, named: bool) -> None:
    if record is not None:
        (run / "data/n3").write_text(record)
    assert udev.wait_until_named(LINK, Deadline(0.01)) is named


def test_udev_is_waited_for_until_it_is_done(run: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    records = iter([RENAMING, DONE])
    monkeypatch.setattr(udev, "time", Mock(sleep=lambda seconds: (run / "data/n3").write_text(next(records))))
    assert udev.wait_until_named(LINK, Deadline(5.0, Mock(side_effect=range(10))))


def test_a_link_that_has_its_new_name_is_waited_for_no_longer(run: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (run / "data/n3").write_text(RENAMING)
    monkeypatch.setattr(socket, "if_indextoname", lambda index: "ens6")
    assert udev.wait_until_named(LINK, Deadline(0.01))


def test_there_is_no_wait_without_udev(run: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    assert not udev.wait_until_named(LINK, Deadline(0.0))
    (run / "control").unlink()
    assert udev.wait_until_named(LINK, Deadline(0.0))
    (run / "control").touch()
    monkeypatch.setattr(os.path, "samestat", lambda own, first: False)  # a network namespace of one's own
    assert udev.wait_until_named(LINK, Deadline(0.0))


def test_there_is_no_wait_outside_the_initial_network_namespace(run: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(udev, "INIT_PROC_DIR", str(run))
    assert udev.wait_until_named(LINK, Deadline(0.0))  # it cannot be seen
    (run / "ns/net").mkdir(parents=True)
    assert udev.wait_until_named(LINK, Deadline(0.0))


def test_a_link_is_handed_over_by_the_name_that_it_got(monkeypatch: pytest.MonkeyPatch) -> None:
    names = iter(["eth0", "ens6"])
    monkeypatch.setattr(netconfig, "_wait_until", lambda mac, there, deadline: Link(3, next(names), mac, False, False))
    monkeypatch.setattr(udev, "wait_until_named", lambda link, deadline: link.name == "eth0")
    found = netconfig.wait_for_link(LINK.mac, Deadline(1.0))
    assert found is not None
    assert found.name == "ens6"

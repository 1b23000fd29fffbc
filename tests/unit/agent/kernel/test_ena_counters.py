# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test reading the ENA driver's counters. watcher/checks/test_throttling.py covers their evaluation."""

from __future__ import annotations

import ctypes
import struct
from unittest.mock import Mock

import pytest

from evernat.kernel import ena_counters, procfs
from evernat.kernel.netlink import Link, Netlink

NAMES = b"tx_timeout", b"conntrack_allowance_exceeded", b"conntrack_allowance_available", b"bw_in" + b"_" * 19
NAMES += (b"unknown_allowance_exceeded",)


def driver(kernel: object, code: int, request: bytes) -> None:
    """Answers for ens6 as ENA does. Other links have no counters, or refuse."""
    link, address = struct.unpack("16sP16x", request)
    if not link.startswith(b"ens"):
        raise OSError("Operation not supported")
    asked, of_set, sets = struct.unpack("=IIQ", ctypes.string_at(address, 16))
    assert asked != 0x1B or of_set == 1  # the names of the counters, not of another set
    answer = {
        0x37: struct.pack("=QQI", 0, sets & 2 if link.startswith(b"ens6") else 0, 5),
        0x1B: bytes(12) + struct.pack("32s" * 5, *NAMES),
        0x1D: bytes(8) + struct.pack("=5Q", 1, 2, 3, 4, 5),
    }[asked]
    ctypes.memmove(address, answer, len(answer))


def test_only_links_whose_driver_has_counters_are_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    links = [Link(index, name, "", True, True) for index, name in enumerate(("lo", "ens5", "ens6"), 1)]
    counted = {("ens6", "rx_packets"): 100, ("ens6", "tx_packets"): 20}
    monkeypatch.setattr(Netlink, "links", lambda self: links)
    monkeypatch.setattr(ena_counters, "fcntl", Mock(ioctl=driver))
    monkeypatch.setattr(procfs, "link_counter", lambda *asked: counted[asked])
    monkeypatch.setattr(ena_counters, "_ethtool_ioctl", Mock(wraps=ena_counters._ethtool_ioctl))
    assert ena_counters.read() == {3: {"conntrack": 2, "packets": 120}}
    assert [each.args[3] for each in ena_counters._ethtool_ioctl.call_args_list[-2:]] == [5 * 32, 5 * 8]  # room for all


def test_there_is_room_for_the_counters_of_queues_that_come_meanwhile(monkeypatch: pytest.MonkeyPatch) -> None:
    """The kernel writes all that there are, whatever the room."""
    monkeypatch.setattr(ena_counters, "fcntl", Mock())
    assert len(ena_counters._ethtool_ioctl(Mock(), "ens6", bytes(12), 64)) >= 12 + 64 + ena_counters.SPARE_COUNTERS * 32

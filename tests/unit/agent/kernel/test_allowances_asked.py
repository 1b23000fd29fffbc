# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a link's driver is asked for its counters. What is made of them is in watcher/test_throttling.py."""

from __future__ import annotations

import ctypes
import struct
from unittest.mock import Mock

import pytest

from kernel import allowances, proc
from kernel.netlink import Link, Netlink

NAMES = b"tx_timeout", b"conntrack_allowance_exceeded", b"conntrack_allowance_available", b"bw_in" + b"_" * 19


def driver(kernel: object, code: int, request: bytes) -> None:
    """Answers for ens6 as ENA does. Other links have no counters, or refuse."""
    link, address = struct.unpack("16sP16x", request)
    if not link.startswith(b"ens"):
        raise OSError("Operation not supported")
    asked, _unused, sets = struct.unpack("=IIQ", ctypes.string_at(address, 16))
    answer = {
        0x37: struct.pack("=QQI", 0, sets & 2 if link.startswith(b"ens6") else 0, 4),
        0x1B: bytes(12) + struct.pack("32s" * 4, *NAMES),
        0x1D: bytes(8) + struct.pack("=4Q", 1, 2, 3, 4),
    }[asked]
    ctypes.memmove(address, answer, len(answer))


def test_only_links_whose_driver_counts_are_told(monkeypatch: pytest.MonkeyPatch) -> None:
    links = [Link(index, name, "", True, True) for index, name in enumerate(("lo", "ens5", "ens6"), 1)]
    monkeypatch.setattr(Netlink, "links", lambda self: links)
    monkeypatch.setattr(allowances, "fcntl", Mock(ioctl=driver))
    monkeypatch.setattr(proc, "link_counter", lambda link, name: {"rx_packets": 100, "tx_packets": 20}[name])
    assert allowances.read() == {3: {"conntrack": 2, "packets": 120}}

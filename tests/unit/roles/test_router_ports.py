# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test when roles/router/files/ports.py shortens the conntrack timeout of closed connections."""

from __future__ import annotations

import socket
import struct
from pathlib import Path
from unittest.mock import MagicMock, Mock

import pytest

from tests.support.scripts import load_script

PROGRAM = Path(__file__).parents[3] / "roles/router/files/ports.py"


@pytest.mark.parametrize(
    ("tracked", "now", "usual", "expected"),
    [
        (0, 120, 120, 120),
        (15_999, 120, 120, 120),
        (16_000, 120, 120, 55),
        (8_000, 55, 120, 55),  # it does not change its mind at each look
        (7_999, 55, 120, 120),
        (16_000, 30, 30, 30),  # a shorter time that somebody has set stays
        (100, 30, 30, 30),
    ],
)
def test_closed_connections_are_forgotten_sooner_while_there_are_many(
    tracked: int, now: int, usual: int, expected: int
) -> None:
    assert load_script(PROGRAM)["seconds_for"](tracked, now, usual) == expected


def test_the_hosts_own_time_comes_back_after_a_burst(tmp_path: Path) -> None:
    main, counts, seen = load_script(PROGRAM)["main"], [20_000, 10_000, 100], []
    closed, tracked, sweep = tmp_path / "nf_conntrack_tcp_timeout_time_wait", tmp_path / "nf_conntrack_count", Mock()
    closed.write_text("90")
    tracked.write_text("100")

    def next_look(seconds: float) -> None:
        seen.append((closed.read_text(), sweep.call_count))
        tracked.write_text(str(counts.pop(0)))

    main.__globals__.update(SWITCHES=str(tmp_path), sweep=sweep, time=Mock(sleep=next_look, process_time=float))
    with pytest.raises(IndexError):
        main()
    assert seen == [("90", 0), ("55", 1), ("55", 2), ("90", 2)]


def test_after_a_restart_in_a_burst_it_sweeps_with_a_hundredth_of_a_core(tmp_path: Path) -> None:
    main, sweep = load_script(PROGRAM)["main"], Mock()
    (tmp_path / "nf_conntrack_tcp_timeout_time_wait").write_text("55\n")
    (tmp_path / "nf_conntrack_count").write_text("20000\n")
    clock = Mock(**{"process_time.side_effect": [1.0, 1.5, 2.0, 2.01], "sleep.side_effect": [None, InterruptedError]})
    main.__globals__.update(SWITCHES=str(tmp_path), sweep=sweep, time=clock)
    with pytest.raises(InterruptedError):
        main()
    assert ([each.args[0] for each in clock.sleep.call_args_list], sweep.call_count) == ([50, 5], 2)


@pytest.mark.parametrize("last", [2, 3], ids=["NLMSG_ERROR", "NLMSG_DONE"])
def test_a_sweep_dumps_the_whole_conntrack_table(monkeypatch: pytest.MonkeyPatch, last: int) -> None:
    sweep, opened, kinds = load_script(PROGRAM)["sweep"], MagicMock(), [0x100, 0x100, last]
    kernel = opened.return_value.__enter__.return_value
    kernel.recv_into.side_effect = lambda room: struct.pack_into("=IH", room, 0, 20, kinds.pop(0))
    monkeypatch.setattr(socket, "socket", opened)
    sweep()
    opened.assert_called_once_with(socket.AF_NETLINK, socket.SOCK_RAW, 12)
    kernel.settimeout.assert_called_once_with(10.0)
    kernel.send.assert_called_once_with(struct.pack("=IHHIIB3x", 20, 0x101, 0x301, 1, 0, socket.AF_INET))
    assert kinds == []

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the packets that the SYN probe sends and captures. test_netconfig_real_kernel.py runs it on a real kernel."""

from __future__ import annotations

import socket
import struct
from typing import Any
from unittest.mock import MagicMock, Mock

import pytest

from evernat.kernel import bpf, syn_probe
from evernat.kernel.netlink import Link
from evernat.kernel.syn_probe import ACK, RST, SYN

MAC, CLIENT, SERVER = "02:00:00:00:00:01", "10.0.2.1", "192.0.2.10"
ANSWER = syn_probe.packet(SERVER, (CLIENT, 40000), 443, 1, SYN | ACK)
ASKED, TRANSLATED = (syn_probe.packet(each, (SERVER, 443), 40000, 0, SYN) for each in (CLIENT, "10.0.1.100"))
RESET = syn_probe.packet(SERVER, (CLIENT, 40000), 443, 0, RST | ACK)
LEAVES, ARRIVES, SILENCE = ("ens6", 0, socket.PACKET_OUTGOING), ("ens6", 0, socket.PACKET_HOST), TimeoutError()


@pytest.fixture
def machine(monkeypatch: pytest.MonkeyPatch) -> Mock:
    """Stands for the kernel, its devices and tc. No time passes."""
    made = MagicMock(O_RDWR=0, O_CLOEXEC=0, monotonic=lambda: 100.0)
    made.__enter__.return_value = made
    made.links.return_value = [Link(3, "ens6", MAC, True, True), Link(9, "nat-try0", "", False, False)]
    made.ioctl.return_value, made.run.return_value.returncode = b"nat-try0".ljust(40, b"\0"), 0
    for name in ("os", "fcntl", "time"):
        monkeypatch.setattr(syn_probe, name, made)
    for name in ("Netlink", "_watch"):
        monkeypatch.setattr(syn_probe, name, lambda *_unused: made)
    monkeypatch.setattr(syn_probe, "run", made.run)
    monkeypatch.setattr(syn_probe, "random", Mock(getrandbits=lambda bits: 7000, randint=lambda *ports: 40000))
    return made


@pytest.mark.parametrize(
    ("shown", "stage", "waits"),
    [
        ([SILENCE, (ANSWER, LEAVES)], syn_probe.PASSED, [1.0, 2.0]),
        ([(ASKED, ARRIVES), (RESET, LEAVES)], syn_probe.REJECTED, [1.0, 1.0]),
        ([(TRANSLATED, LEAVES), (RESET, ARRIVES), (RESET, LEAVES)], syn_probe.PASSED, [1.0, 1.0, 1.0]),
        ([SILENCE, SILENCE, (ANSWER, ARRIVES), SILENCE], syn_probe.REPLY_DROPPED, [1.0, 2.0, 3.5, 3.5]),
        ([(ANSWER[:9] + b"\x11" + ANSWER[10:], LEAVES), *[SILENCE] * 3], syn_probe.NOT_FORWARDED, [1.0, 1.0, 2.0, 3.5]),
        ([(ANSWER[:30], LEAVES), *[SILENCE] * 3], syn_probe.NOT_FORWARDED, [1.0, 1.0, 2.0, 3.5]),
        ([(ASKED, LEAVES), *[SILENCE] * 3], syn_probe.UNTRANSLATED, [1.0, 1.0, 2.0, 3.5]),
        (
            [(ANSWER[:19] + b"\x09" + ANSWER[20:], LEAVES), SILENCE, (TRANSLATED, LEAVES), SILENCE, SILENCE],
            syn_probe.REPLY_DROPPED,  # it left for another address, and the SYN that is sent again changes nothing
            [1.0, 1.0, 2.0, 2.0, 3.5],
        ),
    ],
)
def test_a_connection_is_tried_until_its_answer_is_back_and_then_ended(
    machine: Mock, shown: list[Any], stage: str, waits: list[float]
) -> None:
    machine.recvfrom.side_effect = shown
    assert syn_probe.connect(MAC, CLIENT, (SERVER, 443)) == stage
    assert [each.args[0] for each in machine.settimeout.call_args_list] == waits
    sent = [struct.unpack_from("!22xH9xB", each.args[1]) for each in machine.write.call_args_list]
    assert sent == [(443, SYN)] * len({*waits}) + [(443, RST)]
    numbers = [struct.unpack_from("!20xH2xI", each.args[1]) for each in machine.write.call_args_list]
    assert numbers == [(40000, 7000)] * len({*waits}) + [(40000, 7001)]  # the server takes no other reset
    machine.bind.assert_called_once_with(("ens6", 3))
    machine.set_link.assert_called_once_with(9, up=True)
    machine.close.assert_called_once_with(machine.open.return_value)


@pytest.mark.parametrize(("mac", "said"), [(MAC, "tc: no mirred"), ("02:00:00:00:00:02", "no link has the MAC")])
def test_a_missing_prerequisite_of_the_probe_is_no_forwarding_fault(machine: Mock, mac: str, said: str) -> None:
    machine.run.return_value = Mock(returncode=1, stderr="no mirred\n")
    with pytest.raises(syn_probe.ProbeUnavailable, match=said):
        syn_probe.connect(mac, CLIENT, (SERVER, 443))
    assert machine.close.call_count == machine.open.call_count


def test_a_host_without_tun_devices_cannot_try(machine: Mock) -> None:
    machine.open.side_effect = FileNotFoundError("no /dev/net/tun")
    with pytest.raises(syn_probe.ProbeUnavailable, match="no /dev/net/tun"):
        syn_probe.connect(MAC, CLIENT, (SERVER, 443))


def test_the_kernel_leaves_out_the_packets_of_others(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(socket, "socket", Mock())
    assert syn_probe._watch(7000).setsockopt.call_args.args[:2] == (socket.SOL_SOCKET, bpf.SO_ATTACH_FILTER)

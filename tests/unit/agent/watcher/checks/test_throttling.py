# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how counts of packets that exceed the network allowances of the instance are read, stored and reported."""

from __future__ import annotations

import re
import struct
from pathlib import Path
from unittest.mock import Mock

import pytest

from evernat.health import local_troubles, metrics, troubles
from evernat.kernel import ena_counters
from evernat.state import throttling as state_throttling
from evernat.watcher.checks import throttling
from tests.support.node.recorded import seen

DOCS = Path(__file__).resolve().parents[5] / "docs"


def link(packets: int, **throttled_packets: int) -> dict[str, int]:
    return {**dict.fromkeys(ena_counters.ALLOWANCES, 0), **throttled_packets, "packets": packets}


def test_the_drivers_counters_are_found_by_their_names() -> None:
    names = ("tx_timeout", "bw_in_allowance_exceeded", "conntrack_allowance_available", "pps_allowance_exceeded")
    packed = b"".join(struct.pack("32s", name.encode()) for name in names)
    assert ena_counters.parse(packed, struct.pack("=4Q", 9, 1, 5, 1 << 40), 4) == {"bw_in": 1, "pps": 1 << 40}
    assert ena_counters.parse(b"", b"", 0) == {}


def test_links_of_other_drivers_have_none() -> None:
    """This machine's: they answer, and none of them is AWS's."""
    assert state_throttling.advance(None, {}, 1.0) is None
    assert all("packets" in counters for counters in ena_counters.read().values())


def test_it_is_remembered_for_the_next_program(monkeypatch: pytest.MonkeyPatch) -> None:
    clock, packets = [5000.0], [0]
    monkeypatch.setattr(throttling.time, "monotonic", lambda: clock[0])
    read = Mock(side_effect=lambda: {2: link(0, bw_out=packets[0])})
    monkeypatch.setattr(ena_counters, "read", read)
    for _unused in range(5):
        throttling.poll_counters()
        throttling.poll_counters()  # another service's watcher
        clock[0] += state_throttling.INTERVAL_SECONDS - 0.01  # a thread may begin late, and the next one in time
        packets[0] += 100
    state = state_throttling.load()
    assert state is not None
    assert (state.totals["bw_out"], state.recent_limits(clock[0])) == (400, ["bw_out"])
    assert read.call_count == 5
    Path(state_throttling.STATE_FILE).write_text('{"at": 1}')
    assert state_throttling.load() is None


@pytest.mark.parametrize("reading", [OSError("no such device"), {}])
def test_a_reading_that_brings_nothing_leaves_nothing(monkeypatch: pytest.MonkeyPatch, reading: object) -> None:
    monkeypatch.setattr(ena_counters, "read", Mock(side_effect=[reading]))
    throttling.poll_counters()
    assert not Path(state_throttling.STATE_FILE).exists()


def test_the_watcher_reads_beside_its_loop() -> None:
    clock, looks = [100.0], []
    part = throttling.Throttling(lambda: looks.append(clock[0]), lambda: clock[0])
    for _unused in range(130):
        part.tick(True)
        if part._background.thread is not None:
            part._background.thread.join()
        clock[0] += 1.0
    assert len(looks) == 3


def test_the_trouble_names_the_limit_and_the_next_type() -> None:
    found = seen("nat-a")
    found.throttled_packets, found.limits, found.instance_type = {"bw_in": 5, "pps": 0}, ["bw_in"], "t3.small"
    (trouble,) = troubles.find(found)
    assert (trouble.kind, trouble.level) == ("throttled", "warning")
    assert "because t3.small has hit its limit of inbound bandwidth" in trouble.text
    assert "provision_instance_type: c6a.large" in trouble.remedy
    assert 'evernat_throttled_packets_total{pair="nat",reason="bw_in"} 5\n' in list(metrics.lines([found]))
    found.instance_type = "c7gn.medium"
    assert "docs/planning.md#instance-sizing" in troubles.find(found)[0].remedy
    found.limits = ["linklocal"]
    assert "larger types have the same limit" in troubles.find(found)[0].remedy


def test_the_types_are_those_of_the_manual() -> None:
    table = (DOCS / "planning.md").read_text().partition("## Instance sizing")[2].partition("\n- ")[0]
    assert tuple(re.findall(r"Gbit/s \| `([\w.]+)`", table)) == local_troubles.X86_INSTANCE_TYPES

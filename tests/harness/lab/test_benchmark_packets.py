# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how `lab/bench packets` derives the host's own cost from its samples."""

from __future__ import annotations

from lab.benchmark import packets
from lab.benchmark.instructions import Sample


def sample(number: int, path: str, instructions: float, load: str = "out") -> Sample:
    return Sample(round=number, path=path, load=load, instructions=instructions)


def test_the_cost_of_a_direct_link_is_subtracted_within_a_round() -> None:
    samples = [
        sample(0, "wire", 100),
        sample(0, "iptables", 1100),
        sample(1, "iptables", 1150),
        sample(1, "wire", 200),
        sample(2, "wire", 100),
        sample(2, "iptables", 1080),
    ]
    (row,) = packets.spent(samples)
    assert row == {"path": "iptables", "load": "out", "n": 3, "median": 980, "least": 950, "most": 1000}
    assert packets.text_of([row]) == "  iptables  packet out 980 (950 to 1,000)"


def test_a_goal_that_is_missed_is_named() -> None:
    loads = ("out", "in", "connection")
    needs = {"wire": 0.0, "forwarding": 300.0, "iptables": 1000.0, "fast-path": 250.0}
    needs |= {"zones": 1000.0, "zones-fast-path": 250.0}
    needs |= {f"{path}-egress": value * 1.05 for path, value in needs.items()}
    needs |= {f"{path}-nat64": value for path, value in needs.items()}
    met = [sample(0, path, value, load) for path, value in needs.items() for load in loads]
    assert packets.missed(packets.spent(met)) == []
    worse = [{**each, "instructions": 260.0} if each["path"] == "fast-path" else each for each in met]
    assert packets.missed(packets.spent(worse)) == [
        "a packet out: fast-path needs 0.26 of what iptables needs, wanted 0.25",
        "a packet in: fast-path needs 0.26 of what iptables needs, wanted 0.25",
    ]

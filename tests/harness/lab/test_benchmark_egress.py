# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The egress benchmark's evaluation of its samples."""

from __future__ import annotations

from lab.benchmark import egress
from lab.benchmark.egress import LONG_LIST, OURS, SURICATA


def test_goals_compare_turns_of_one_round_without_the_wire() -> None:
    packets = {name: [14.0, 28.0] for name in egress.VARIANTS} | {"wire": [10.0, 20.0], "zones-filter": [15.0, 30.0]}
    samples = {
        "single": {OURS: [100.0, 200.0], LONG_LIST: [110.0, 220.0], SURICATA: [80.0, 160.0]},
        "burst": {OURS: [50.0, 100.0], LONG_LIST: [65.0, 130.0], SURICATA: [60.0, 120.0]},
        "packet": packets,
    }
    rates = {"rotating": {"failed": 2, "connections": 3000}, "known": {"failed": 0, "connections": 9000}}
    result = {"samples": samples, "peak_mib": {OURS: 39.0, LONG_LIST: 41.0}, "rates": rates}
    assert egress.evaluate(result)["failures"] == [
        "single: nftables-filter / suricata is 1.25, but the goal is 1.0",
        "burst: 10000-names / nftables-filter is 1.30, but the goal is 1.2",
        "packet: zones-filter / zones is 1.25, but the goal is 1.1",
        "10000-names used 41.0 MiB, but the goal is 40.0",
        "rotating: 2 of 3000 connections failed",
    ]

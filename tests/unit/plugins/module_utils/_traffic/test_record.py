# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that late replies do not make the same downtime count twice."""

from __future__ import annotations

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._traffic.record import Outage, Probe, outages

LOST = None


@pytest.mark.parametrize(
    ("reply_times", "expected"),
    [
        pytest.param([LOST, 0.15, LOST, 0.35], [Outage(0.0, 0.15, 1), Outage(0.2, 0.35, 1)], id="prompt"),
        pytest.param([LOST, 1.1, LOST, LOST, 1.4, LOST, 1.6], [Outage(0.0, 1.6, 4)], id="late"),
        pytest.param([LOST, 1.1, LOST, 0.35], [Outage(0.0, 1.1, 2)], id="reordered"),
        pytest.param([LOST, 1.1, LOST], [Outage(0.0, None, 2)], id="still-down"),
    ],
)
def test_outages_are_merged_only_if_they_overlap(reply_times, expected):
    probes = [Probe(number, sent=number / 10, answered=time) for number, time in enumerate(reply_times)]
    assert outages(probes) == expected

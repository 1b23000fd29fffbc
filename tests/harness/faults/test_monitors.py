# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the search for started resources without a running monitor, on a recorded cluster."""

from __future__ import annotations

import xml.etree.ElementTree as ET

import pytest

from tests.faults.monitors import unmonitored
from tests.support.node.recorded import MONITOR, RECORDED


@pytest.mark.parametrize(
    ("entry", "change", "expected"),
    [
        ("eni_last_0", {}, []),
        ("eni_last_0", {"operation": "stop", "call-id": "999"}, ["eni on nat-a"]),  # an expired failure
        ("eni_last_0", {"operation": "monitor", "call-id": "999"}, []),  # a probe cancels nothing
        ("eni_last_0", {"call-id": "999"}, ["eni on nat-a"]),  # a start whose monitor has no result
        ("watch_last_0", {"operation": "stop", "call-id": "999"}, ["watch on nat-a"]),
    ],
)
def test_a_monitor_runs_only_if_nothing_has_cancelled_it(entry, change, expected):
    cib = ET.parse(RECORDED / "cib.xml").getroot()
    cib.find(f".//node_state[@uname='nat-a']//lrm_rsc_op[@id='{entry}']").attrib.update(change)
    assert unmonitored(ET.fromstring(MONITOR), cib) == expected

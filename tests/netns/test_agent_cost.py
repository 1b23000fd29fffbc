# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a monitor stays within its CPU time and memory budget."""

from __future__ import annotations

import subprocess
import sys

import pytest

from tests.support.netns.agent_world import ROOT

pytestmark = pytest.mark.slow


def test_monitor_stays_within_its_budget() -> None:
    command = [sys.executable, ROOT / "tests/netns/bench_monitor.py"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=180, check=False)
    assert done.returncode == 0, done.stdout + done.stderr

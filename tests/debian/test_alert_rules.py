# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test with promtool when each alert fires and resolves, and that nodes export the queried metrics. Needs no host."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path

import pytest

from lab import ROOT
from tests.support import prometheus as server


def test_the_alerts_come_and_go_when_they_should() -> None:
    test = [server.programs() / "promtool", "test", "rules", "evernat.rules.test.yml"]
    done = subprocess.run(test, cwd=Path(__file__).parent, timeout=60, check=False, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("name", ["evernat.rules.yml", "grafana.json"])
def test_only_metrics_that_hosts_write_are_asked_for(name: str) -> None:
    text = (ROOT / "agent/evernat/health/metrics.py").read_text()
    written = {f"evernat_{each}" for each in re.findall(r'"([a-z_]+)",?\s*(?:GAUGE|COUNTER)', text)}
    asked = set(re.findall(r"\bevernat_[a-z_]+(?=[{\[])", (ROOT / "roles/monitoring/files" / name).read_text()))
    assert asked
    assert asked <= written

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that Corosync starts only on an instance with a node's address, and so not on one restored from a backup."""

from __future__ import annotations

import re
import shlex
import subprocess
from pathlib import Path

import pytest

from lab import ROOT

DROP_IN = ROOT / "roles/cluster/templates/corosync.service.conf.j2"
NODES = """\
    node {
        ring0_addr: 10.0.1.4
        ring1_addr: 10.0.2.4
    }
    node {
        ring0_addr: 10.0.1.57
    }
"""


@pytest.mark.parametrize(
    ("addresses", "starts"),
    [
        ("10.0.1.4", True),
        ("172.17.0.1 10.0.1.57 2001:db8::1", True),
        ("10.0.2.4", True),
        ("10.0.1.5", False),
        ("10.0.1.44 110.0.1.4", False),
        ("", False),
    ],
)
def test_corosync_needs_a_nodes_address(tmp_path: Path, addresses: str, starts: bool) -> None:
    (tmp_path / "corosync.conf").write_text(NODES)
    [line] = re.findall(r"^ExecStartPre=(.*)", DROP_IN.read_text().replace("\\\n", " "), re.MULTILINE)
    shell, option, script = shlex.split(line.replace("$$", "$").replace("/etc/corosync", str(tmp_path)))
    script = f"hostname() {{ echo {addresses}; }}; {script}"
    done = subprocess.run([shell, option, script], capture_output=True, text=True, check=False, timeout=10)
    assert (done.returncode == 0, "no node of the cluster" not in done.stdout) == (starts, starts)

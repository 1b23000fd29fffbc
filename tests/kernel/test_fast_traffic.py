# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the table of traffic_cases.py on Debian's kernels, which have the fast path and the tc filters."""

from __future__ import annotations

from pathlib import Path

import pytest

from lab import ROOT
from lab.pc.nat_host import NatHost
from tests.support.kernel.sources import SECONDS, SOURCES
from tests.support.netns.small_clusters import CLUSTERS, render
from tests.support.netns.traffic_cases import CASES


@pytest.fixture(scope="module", params=["elastic_ip", "iptables", "two_azs"])
def folder(host: NatHost, request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Copy a cluster's files and the cases to the same paths in the VM."""
    rendered = render(CLUSTERS[request.param], tmp_path_factory.mktemp("files"))
    for file in (*rendered.glob("?/*"), *(ROOT / name for name in SOURCES)):
        script = 'mkdir -p "${1%/*}" && printf %s "$2" >"$1"'
        host.pc.run(["sh", "-euc", script, "sh", str(file), file.read_text()]).check_returncode()
    return rendered


@pytest.mark.parametrize("case", CASES)
def test_traffic(host: NatHost, folder: Path, case: str) -> None:
    argv = ["python3", str(ROOT / "tests/support/netns/traffic_cases.py"), str(folder), case]
    done = host.pc.run(argv, {"PYTHONPATH": f"{ROOT}:/usr/lib/ocf/lib/evernat-current"}, SECONDS)
    assert done.returncode == 0, done.stdout + done.stderr

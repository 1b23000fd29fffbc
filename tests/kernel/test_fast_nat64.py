# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the table of nat64_cases.py on Debian's kernels with the fast path, and with each release's TAYGA."""

from __future__ import annotations

import base64
import gzip
from pathlib import Path

import pytest

from lab import ROOT
from lab.pc import disk
from lab.pc.nat_host import NatHost
from tests.support.kernel.sources import SECONDS, SOURCES
from tests.support.netns.nat64_cases import CASES
from tests.support.netns.small_clusters import CLUSTERS, render_nat64

NAT64_SOURCES = (
    "lab/vpc/dns64.py",
    "roles/router/files/nat64_connections.py",
    "tests/support/netns/nat64_vpc.py",
    "tests/support/netns/nat64_cases.py",
)


def copy(host: NatHost, file: Path, target: Path) -> None:
    script = 'mkdir -p "${1%/*}" && printf %s "$2" | base64 -d | gzip -d >"$1" && chmod 755 "$1"'
    content = base64.b64encode(gzip.compress(file.read_bytes())).decode()
    host.pc.run(["sh", "-euc", script, "sh", str(target), content]).check_returncode()


@pytest.fixture(scope="module", params=["elastic_ip", "iptables"])
def folder(host: NatHost, request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Copy a cluster's files and the cases to the same paths in the VM, and add TAYGA."""
    rendered = render_nat64(CLUSTERS[request.param], tmp_path_factory.mktemp("files"))
    for file in (*rendered.glob("?/*"), *(ROOT / name for name in (*SOURCES, *NAT64_SOURCES))):
        copy(host, file, file)
    release, machine = host.shell(". /etc/os-release; echo $VERSION_CODENAME; uname -m").stdout.split()
    programs = disk.programs(release, "amd64" if machine == "x86_64" else "arm64", ["tayga"])
    copy(host, programs / "usr/sbin/tayga", rendered / "tayga")
    return rendered


def test_the_role_has_removed_nat64(host: NatHost) -> None:
    assert "evernat-nat64.service" in host.shell(f"ls {disk.OTHER}/nat64").stdout
    files = "find /etc /usr/sbin /usr/local -name '*tayga*' -o -name 'evernat-nat64*' -o -name nat64.rules"
    assert host.shell(f"{files}; grep nat64 /etc/passwd /etc/group").stdout == ""


@pytest.mark.parametrize("case", CASES)
def test_nat64(host: NatHost, folder: Path, case: str) -> None:
    argv = ["python3", str(ROOT / "tests/support/netns/nat64_cases.py"), str(folder), case]
    environment = {"PYTHONPATH": f"{ROOT}:/usr/lib/ocf/lib/evernat-current", "PATH": f"{folder}:/usr/sbin:/usr/bin"}
    done = host.pc.run(argv, environment, SECONDS)
    assert done.returncode == 0, done.stdout + done.stderr

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the table of nat64_cases.py with Elastic IP failover. tests/kernel/test_nat64_variants.py has the others."""

from __future__ import annotations

import functools
import os
from collections.abc import Callable
from pathlib import Path

import pytest
from debian_files import unpacked
from nat64_cases import CASES
from nat64_vpc import Nat64Vpc
from small_clusters import CLUSTERS, render_nat64
from small_vpc import small_vpc

pytestmark = pytest.mark.root


@pytest.fixture(scope="module")
def folder_of(tmp_path_factory: pytest.TempPathFactory) -> Callable[[str], Path]:
    return functools.cache(lambda cluster: render_nat64(CLUSTERS[cluster], tmp_path_factory.mktemp("files")))


@pytest.fixture(autouse=True)
def daemons(monkeypatch: pytest.MonkeyPatch) -> None:
    """The packages are only unpacked, because installing them would start daemons on this machine."""
    for package in ("conntrackd", "tayga"):
        monkeypatch.setenv("PATH", str(unpacked(package) / "usr/sbin"), prepend=":")
    for package in ("libnetfilter-cthelper0", "libnetfilter-queue1"):
        monkeypatch.setenv("LD_LIBRARY_PATH", str(next(unpacked(package).glob("usr/lib/*-linux-*"))), prepend=":")


@pytest.mark.parametrize("case", [name for name in CASES if name != "curl_and_ping_by_name"])  # runs in tests/kernel
def test_nat64(folder_of: Callable[[str], Path], case: str) -> None:
    with small_vpc(f"nat64-{os.getpid()}", folder_of("elastic_ip"), Nat64Vpc) as vpc:
        CASES[case](vpc)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for NAT64 in network namespaces: the rendered files, and Debian's daemons."""

from __future__ import annotations

import functools
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.support.debian_files import unpacked
from tests.support.netns.small_clusters import CLUSTERS, render_nat64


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

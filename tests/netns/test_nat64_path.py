# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the table of nat64_cases.py with Elastic IP failover. tests/netns/test_nat64_variants.py has the others."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.support.netns.nat64_cases import CASES
from tests.support.netns.nat64_fixtures import daemons, folder_of
from tests.support.netns.nat64_vpc import Nat64Vpc
from tests.support.netns.small_vpc import small_vpc

__all__ = ["daemons", "folder_of"]  # fixtures


@pytest.mark.parametrize("case", [name for name in CASES if name != "curl_and_ping_by_name"])  # runs in tests/kernel
def test_nat64(folder_of: Callable[[str], Path], case: str) -> None:
    with small_vpc(f"nat64-{os.getpid()}", folder_of("elastic_ip"), Nat64Vpc) as vpc:
        CASES[case](vpc)

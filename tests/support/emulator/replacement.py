# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Helpers for the tests of automatic instance replacement."""

from __future__ import annotations

import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from tests.support.emulator.emulated_site import Site

REPLACEMENT = Path(__file__).parent / "replacement.yml"
SECONDS = 60.0


def hosts(site: Site) -> dict[str, dict[str, Any]]:
    return {tag["Value"]: host for host in site.hosts() for tag in host["Tags"] if tag["Key"] == "Name"}


def eventually(is_so: Callable[[], bool]) -> None:
    deadline = time.monotonic() + SECONDS
    while not is_so():
        assert time.monotonic() < deadline
        time.sleep(0.5)

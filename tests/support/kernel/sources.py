# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that a VM needs to run the traffic cases."""

from __future__ import annotations

SECONDS = 600.0  # a VM on a busy machine is slow
SOURCES = (
    "lab/__init__.py",
    "lab/netns.py",
    "lab/vpc/icmp.py",
    "roles/router/files/connections.py",
    "tests/support/netns/data_path.py",
    "tests/support/netns/small_vpc.py",
    "tests/support/netns/traffic_cases.py",
)

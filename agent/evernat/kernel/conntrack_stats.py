# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kernel's table of connections: how full it is, and what it had to drop."""

from __future__ import annotations

from evernat.kernel import procfs

TRACKING = "/proc/sys/net/netfilter/nf_conntrack_"
NEARLY_FULL = 0.9  # of the table of connections; from 95 % on the kernel drops what is only half open
STATISTICS = "/proc/net/stat/nf_conntrack"  # a line of hexadecimal numbers for each processor
DROPS = ("insert_failed", "drop", "early_drop")


def connections() -> tuple[int | None, int | None]:
    """How many connections are tracked here, and how many can be; None while nothing is tracked."""
    try:
        count, most = (int(procfs.read(f"{TRACKING}{name}")) for name in ("count", "max"))
    except (OSError, ValueError):
        return None, None
    return count, most


def capacity_warnings() -> list[str]:
    """Whether the table of connections has hardly any room left. The other host's would fill as fast: nothing moves."""
    count, most = connections()
    if not most or count is None or count < most * NEARLY_FULL:
        return []
    return [f"the table of connections is nearly full (nf_conntrack_max is {most}): new ones may be dropped"]


def dropped() -> dict[str, int]:
    """How often a connection could not be made, by the kernel's own names, since this host booted."""
    try:
        with open(STATISTICS) as file:
            names, *processors = [line.split() for line in file]
        rows = [dict(zip(names, (int(value, 16) for value in row))) for row in processors]
    except (OSError, ValueError):
        return {}
    return {name: sum(row.get(name, 0) for row in rows) for name in DROPS}

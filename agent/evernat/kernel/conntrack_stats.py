# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the conntrack table's usage and drop counters from /proc, for health checks and metrics."""

from __future__ import annotations

from evernat.kernel import procfs

SYSCTL_PATH_PREFIX = "/proc/sys/net/netfilter/nf_conntrack_"
NEARLY_FULL_RATIO = 0.9  # warn at this fraction of the maximum; at 95 % the kernel drops half-open connections
STATISTICS_FILE = "/proc/net/stat/nf_conntrack"  # one line of hexadecimal counters per CPU
DROP_COUNTER_NAMES = ("insert_failed", "drop", "early_drop")


def connections() -> tuple[int | None, int | None]:
    """Return the current and maximum number of entries, or (None, None) if conntrack is not loaded."""
    try:
        count, maximum = (int(procfs.read(f"{SYSCTL_PATH_PREFIX}{name}")) for name in ("count", "max"))
    except (OSError, ValueError):
        return None, None
    return count, maximum


def capacity_warnings() -> list[str]:
    """Return a warning if the table is nearly full. A failover would not help: the peer's would fill as fast."""
    count, maximum = connections()
    if not maximum or count is None or count < maximum * NEARLY_FULL_RATIO:
        return []
    # tests/faults matches this text in the journal.
    return [f"the conntrack table is nearly full (nf_conntrack_max is {maximum}): new connections may be dropped"]


def dropped() -> dict[str, int]:
    """Return the conntrack drop counters since boot, summed over all CPUs and keyed by the kernel's names."""
    try:
        with open(STATISTICS_FILE) as file:
            names, *processors = [line.split() for line in file]
        rows = [dict(zip(names, (int(value, 16) for value in row))) for row in processors]
    except (OSError, ValueError):
        return {}
    return {name: sum(row.get(name, 0) for row in rows) for name in DROP_COUNTER_NAMES}

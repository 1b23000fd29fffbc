# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read how long this node has been running."""

from __future__ import annotations

import os
import time

INIT_STAT_FILE = "/proc/1/stat"
START_TIME_FIELD = 19  # counted from the field after the process name


def seconds() -> float:
    """Return the seconds since PID 1 started, or infinity if unknown."""
    try:
        with open(INIT_STAT_FILE) as file:
            began = int(file.read().rpartition(")")[2].split()[START_TIME_FIELD])
    except (OSError, ValueError, IndexError):
        return float("inf")
    return time.clock_gettime(time.CLOCK_BOOTTIME) - began / os.sysconf("SC_CLK_TCK")

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Timing constants and the exception shared by the modules of `evernat measure`."""

from __future__ import annotations

CALL_SECONDS = 10.0  # timeout for one AWS call
POLL_INTERVAL = 0.05  # seconds


class Refused(Exception):
    """The measurement cannot run or continue on this node."""

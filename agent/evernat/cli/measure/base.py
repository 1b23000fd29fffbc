# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shared constants and the exception of `evernat measure`, the command that times the EC2 calls of a failover."""

from __future__ import annotations

CALL_SECONDS = 10.0  # timeout for one AWS call
POLL_INTERVAL = 0.05  # seconds


class Refused(Exception):
    """The measurement cannot run or continue on this node."""

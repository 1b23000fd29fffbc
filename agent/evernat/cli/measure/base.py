# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Timing constants and the exception shared by the modules of `evernat measure`."""

from __future__ import annotations

CALL_SECONDS = 10.0
POLL_INTERVAL = 0.05


class Refused(Exception):
    """It cannot be measured here, or not now."""

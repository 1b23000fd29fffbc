# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the scenarios, which run several parts of the node library together."""

from __future__ import annotations

from tests.support.node.fixtures import environ, keep_off_this_machine, keep_signals, log, settings

__all__ = ["environ", "keep_off_this_machine", "keep_signals", "log", "settings"]

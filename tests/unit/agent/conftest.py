# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the unit tests of the node library."""

from __future__ import annotations

from tests.support.node.fixtures import egress_filter, environ, keep_off_this_machine, keep_signals, log, settings

__all__ = ["egress_filter", "environ", "keep_off_this_machine", "keep_signals", "log", "settings"]

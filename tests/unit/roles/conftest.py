# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the tests of the roles' scripts away from this machine's state."""

from __future__ import annotations

from tests.support.node.fixtures import keep_off_this_machine, keep_signals

__all__ = ["keep_off_this_machine", "keep_signals"]

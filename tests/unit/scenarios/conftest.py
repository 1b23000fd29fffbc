# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give the scenarios the import paths and fixtures of tests/unit/agent, including those that protect this machine."""

from __future__ import annotations

from ansible_collections.evernat.aws.tests.unit.agent.conftest import (
    _keep_off_this_machine,
    _keep_signals,
    environ,
    log,
    settings,
)

__all__ = ["_keep_off_this_machine", "_keep_signals", "environ", "log", "settings"]

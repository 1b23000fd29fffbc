# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the autouse fixtures of tests/unit/agent, which protect this machine, to the tests of the roles' scripts."""

from __future__ import annotations

from ansible_collections.evernat.aws.tests.unit.agent.conftest import (
    _keep_off_this_machine,
    _keep_signals,
)

__all__ = ["_keep_off_this_machine", "_keep_signals"]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the plugins that run in-process."""

from __future__ import annotations

from tests.support.emulator.fixtures import aws, server
from tests.support.snapshots.fixtures import direct_ssh

__all__ = ["aws", "direct_ssh", "server"]

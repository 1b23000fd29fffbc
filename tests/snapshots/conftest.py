# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the snapshot tests."""

from __future__ import annotations

from tests.support.snapshots.fixtures import direct_ssh

__all__ = ["direct_ssh"]

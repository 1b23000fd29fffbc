# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the tests that run Debian's Pacemaker tools."""

from __future__ import annotations

from tests.support.debian_pacemaker import host

__all__ = ["host"]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the conformance tests."""

from __future__ import annotations

from tests.support.emulator.fixtures import aws, pytest_runtest_logreport, server

__all__ = ["aws", "pytest_runtest_logreport", "server"]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the tests that need OpenTofu."""

from __future__ import annotations

from tests.support.terraform.fixtures import installed

__all__ = ["installed"]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests that run programs from Debian packages, which they download and extract. They need no root."""

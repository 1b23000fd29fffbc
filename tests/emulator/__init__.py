# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests against the emulated AWS, on loopback. They need no root, and no instance boots."""

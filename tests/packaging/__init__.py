# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of the release tarball, the manual and the released interfaces. They need the Git history."""

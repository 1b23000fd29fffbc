# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test tests/run, the gates, the layout and the snapshot comparison."""

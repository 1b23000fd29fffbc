# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pacemaker: its commands, its state, and a fence agent of ours."""

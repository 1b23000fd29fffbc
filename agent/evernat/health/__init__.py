# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cluster health: a snapshot of the state, the problems found in it, and metrics."""

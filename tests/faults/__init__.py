# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fault injection on a running cluster. README.md describes the runner and the catalogue."""

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mutation tests: plausible bugs, each with the test that detects it."""

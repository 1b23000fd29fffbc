# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lab benchmarks. Each is a subcommand of lab/bench, listed in main.py."""

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""General helpers: deadlines, locks, logging, subprocesses and threads."""

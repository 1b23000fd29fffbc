# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""State files in /run and /var/lib/evernat, shared by the agents, the watcher and the `evernat` command."""

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""This host's kernel: links, addresses, routes, rules and the table of connections."""

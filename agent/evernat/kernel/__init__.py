# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Access to Linux networking on this node: links, addresses, routes, rules and the conntrack table."""

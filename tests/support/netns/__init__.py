# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""NAT data paths, agents, clients and servers in network namespaces."""

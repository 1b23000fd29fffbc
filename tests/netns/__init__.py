# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of the agents and firewall rules with real packets. They need root, to create network namespaces."""

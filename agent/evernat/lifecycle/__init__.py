# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hooks that systemd and the package manager run during the life of a NAT instance.

They handle boot, shutdown, Spot interruptions, Auto Scaling group membership and package upgrades.
"""

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Conntrack table replication with conntrackd, which lets client connections survive a failover.

The standby keeps a replica of the active node's connections in conntrackd's external cache. `follower` keeps the
replica complete, and `commit` loads it into the kernel during a failover.
"""

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A model test of a cluster's life cycle: random commands and faults in an untidy account, checked against rules.

account   the action plugins on the emulator, with virtual time and a fault for each command
reads     the cache that makes this fast enough, and serves the stale reads
world     the VPCs, the user's commands, and which routes really have NAT
sequence  draws one seed's steps, and checks the rules after each

It uses only the actions' options and results, and the emulator's state, so it also runs on an earlier release.
"""

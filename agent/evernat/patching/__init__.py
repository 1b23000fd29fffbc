# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Patch the nodes in the weekly maintenance window, one at a time. evernat-patch.service runs this on each node.

There is no coordinator. Each node shows its progress (state/patching.py) in a private Pacemaker attribute, and names
the node whose turn it is. A node begins only when all nodes name it, so a partition cannot have two nodes patched.
The turn ends when that node has carried traffic again. If it fails or does not return, the run ends on all nodes.

Pure modules: `runs` (when a run begins and ends), `turns` (what a node does during a run) and `obstacles`.
I/O: `board` (the attribute) and `steps` (updates, switchovers and the reboot). `loop` joins them.
"""

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The watcher: the OCF agent `watch` and its daemon, which decides whether this node may become active.

Start reading at loop.py.
"""

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point for `python3 -I -S LIBRARY COMMAND`, as the shell starters of every release call it."""

import os
import sys

from evernat.main import main

code = main()
sys.stdout.flush()
sys.stderr.flush()
os._exit(code)  # a normal exit takes 10 ms longer, and the peer's start waits for this node's stop

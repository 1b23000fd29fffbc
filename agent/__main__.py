# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point of the evernat program on a NAT instance.

The wrapper scripts of every release run it as `python3 -I -S LIBRARY COMMAND`, where LIBRARY is this directory.
"""

import os
import sys

from evernat.main import main

code = main()
sys.stdout.flush()
sys.stderr.flush()
# Skip Python's cleanup, which takes 10 ms. In a failover, the peer cannot start until this node's stop action exits.
os._exit(code)

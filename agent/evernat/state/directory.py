# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The directory for state that survives a reboot, such as the failover history and the DNS cache."""

from __future__ import annotations

import os

PATH = "/var/lib/evernat"


def make() -> None:
    """Create the directory, world-readable regardless of the umask. Raises OSError."""
    if not os.path.isdir(PATH):
        os.makedirs(PATH, exist_ok=True)
        os.chmod(PATH, 0o755)

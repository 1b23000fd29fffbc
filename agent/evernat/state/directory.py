# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The folder of what a host remembers for longer than until it boots."""

from __future__ import annotations

import os

PATH = "/var/lib/evernat"


def make() -> None:
    """Everybody may read what is in it, whatever the umask. Raises OSError."""
    if not os.path.isdir(PATH):
        os.makedirs(PATH, exist_ok=True)
        os.chmod(PATH, 0o755)

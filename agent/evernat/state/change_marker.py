# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Mark this node while its configuration or packages are being changed, so that it requests no failback.

Terraform's rollout uses this module. The playbooks `site`, `configure` and `upgrade` touch and remove the same file.
"""

from __future__ import annotations

import contextlib
import os
import time

MARKER_FILE = "/run/evernat-rollout"
EXPIRY_SECONDS = 1800.0  # a run that fails or is killed leaves the file behind


def begin() -> None:
    """Set or renew the marker. Raises OSError."""
    with open(MARKER_FILE, "w"):
        os.utime(MARKER_FILE)


def end() -> None:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(MARKER_FILE)


def is_set() -> bool:
    try:
        return abs(time.time() - os.stat(MARKER_FILE).st_mtime) < EXPIRY_SECONDS  # the clock may have been set back
    except OSError:
        return False

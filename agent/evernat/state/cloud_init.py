# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of cloud-init's failures on this instance. lifecycle/cloud_init.py writes it, and the user removes it.

cloud-init deletes its own result at each boot, but runs most of the user data only once. The record is in cloud-init's
directory for the current instance, so that a replacement does not inherit it from an AMI.
"""

from __future__ import annotations

import os

INSTANCE_DIR = "/var/lib/cloud/instance"  # a link to instances/INSTANCE_ID
RECORD_NAME = "evernat-failed"  # the names of the failed modules, one per line
OUTSIDE_MODULES = "-"  # takes the place of a name if no module caused the error


def record_file() -> str:
    return f"{INSTANCE_DIR}/{RECORD_NAME}"


def read() -> list[str]:
    """Return the names of the failed modules. Empty if nothing has failed, or cloud-init has not yet finished."""
    try:
        with open(record_file(), encoding="utf-8") as file:
            return file.read(4096).split()
    except (OSError, ValueError):
        return []


def add(modules: set[str]) -> None:
    """Add failed modules to the record, which any user may read. Raises OSError."""
    if not modules:
        return
    temporary = f"{record_file()}.new"
    with open(temporary, "w", encoding="utf-8") as file:
        file.writelines(f"{name}\n" for name in sorted(modules.union(read())))
        file.flush()
        os.fchmod(file.fileno(), 0o644)
        os.fsync(file.fileno())
    os.replace(temporary, record_file())

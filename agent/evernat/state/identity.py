# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Store the instance ID and the IAM role's credentials, so that a failover does not need the metadata service.

Only root can read the file. It is on a tmpfs, so it reaches no disk, snapshot or AMI.
"""

from __future__ import annotations

import contextlib
import os

FILE = "/run/evernat-identity/current"


class Identity:
    """checked_at: the monotonic time of the last attempt to refresh it. keys: access key, secret key and token."""

    def __init__(self, checked_at: float, instance_id: str, keys: tuple[str, str, str]) -> None:
        self.checked_at = checked_at
        self.instance_id = instance_id
        self.keys = keys


def read() -> Identity | None:
    try:
        with open(FILE, encoding="ascii") as file:
            checked_at, instance_id, access_key, secret_key, token = file.read().split()
        return Identity(float(checked_at), instance_id, (access_key, secret_key, token))
    except (OSError, ValueError):
        return None


def write(identity: Identity) -> None:
    """Replace the file atomically. Several processes may do so at once. Raises OSError."""
    os.makedirs(os.path.dirname(FILE), mode=0o700, exist_ok=True)
    draft = f"{FILE}.{os.getpid()}"
    try:
        with open(os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w", encoding="ascii") as file:
            print(identity.checked_at, identity.instance_id, *identity.keys, sep="\n", file=file)
        os.replace(draft, FILE)
    finally:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(draft)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is written down of the replica in /run, for the next start and for the watcher."""

from __future__ import annotations

import contextlib
import os

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    Run = Callable[[Sequence[str], float], str]


# This kernel may hold connections of the clients, since a start that began at the time within (monotonic seconds).
MARK = "/run/evernat-connections"
# What the Follower thinks of the replica, for a start to tell.
STATE = "/run/evernat-replica"


def path_for(service: str, path: str) -> str:
    """The file of one service, where the pair has several. service: the id of its Elastic IP, or empty."""
    return f"{path}-{service}" if service else path


def read_state(service: str = "") -> bool:
    """Whether the Follower takes the replica for whole; False where none has told."""
    try:
        with open(path_for(service, STATE), "rb") as file:
            return file.read().strip() == b"1"
    except OSError:
        return False


def mark(began: float, service: str = "") -> None:
    """Where /run is full there is none: that connections live on counts for more than that old ones are cleared."""
    for path in dict.fromkeys((MARK, path_for(service, MARK))):
        try:
            write(path, str(began))
        except OSError:
            with contextlib.suppress(OSError):
                os.unlink(path)  # an empty one would have what is committed now cleared


def marked(service: str = "") -> float | None:
    """When the last start of a service on this host began, of any service without one; None where none did.

    Raises ValueError or OSError for a mark that cannot be read.
    """
    try:
        with open(path_for(service, MARK)) as file:
            return float(file.read())
    except FileNotFoundError:
        return None


def write(path: str, text: str) -> None:
    with open(path, "w") as file:
        file.write(text)

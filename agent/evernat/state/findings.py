# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the slow check found, one reason a line: written by the watcher's daemon, shown by eni's monitor.

DRIFT: what EC2 showed and what should not be so. TROUBLE: why EC2 could not be asked, or would not let this host take
the interface; that is no finding about the interface, and no monitor tells of it. CLOCK: how far this host's clock is
off EC2's. RIGHTS: what this host may not ask, and so would not notice. NOT_FORWARDING: why the clients get no answers,
and what to do, in two lines; the first begins with this word, as the monitor tells it. `evernat status` has all.
"""

from __future__ import annotations

import contextlib
import os

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence


FILE = "/run/evernat-{}.{}"
DRIFT, TROUBLE, CLOCK, RIGHTS = "drift", "ec2", "clock", "rights"
NOT_FORWARDING = "not-forwarding"


def read(service_id: str, kind: str = DRIFT) -> list[str]:
    """The reasons; none where nothing was found, or nobody looks."""
    try:
        with open(FILE.format(service_id, kind)) as file:
            return file.read().splitlines()
    except (OSError, ValueError):
        return []


def worst_first(service_id: str) -> list[str]:
    """What a monitor tells, of which Pacemaker keeps the beginning."""
    return [*read(service_id, NOT_FORWARDING)[:1], *read(service_id)]


def write(service_id: str, reasons: Sequence[str], kind: str = DRIFT) -> None:
    """All reasons at once, for root alone; no file where there are none. Raises OSError."""
    path = FILE.format(service_id, kind)
    if not reasons:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
        return
    new = f"{path}.new"
    with contextlib.suppress(FileNotFoundError):
        os.unlink(new)
    with open(os.open(new, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o600), "w") as file:
        file.write("".join(f"{reason}\n" for reason in reasons))
    os.replace(new, path)

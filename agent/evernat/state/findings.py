# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Store the problems found by the watcher's checks, in one file per kind with one message per line.

The watcher writes the files. `evernat status` shows all kinds; the OCF monitor action shows DRIFT and NOT_FORWARDING.

DRIFT: AWS resources differ from their expected configuration.
EC2_ERROR: EC2 could not be queried, or would deny this node a failover. This is not a fault of the monitored resource.
CLOCK_SKEW: this node's clock differs from EC2's.
PERMISSIONS: IAM permissions for a check are missing, so some drift would go unnoticed.
NOT_FORWARDING: clients get no replies. Line 1 is the cause, prefixed with the kind for the monitor; line 2 is the fix.
"""

from __future__ import annotations

import contextlib
import os

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence


FINDINGS_FILE = "/run/evernat-{}.{}"  # service ID (of the floating ENI or Elastic IP), kind
DRIFT, EC2_ERROR, CLOCK_SKEW, PERMISSIONS = "drift", "ec2", "clock", "rights"
NOT_FORWARDING = "not-forwarding"


def read(service_id: str, kind: str = DRIFT) -> list[str]:
    """Return the messages of one kind. The list is empty if the check found nothing or is not running."""
    try:
        with open(FINDINGS_FILE.format(service_id, kind)) as file:
            return file.read().splitlines()
    except (OSError, ValueError):
        return []


def worst_first(service_id: str) -> list[str]:
    """Return the messages for the monitor action, most severe first because Pacemaker truncates exit reasons."""
    return [*read(service_id, NOT_FORWARDING)[:1], *read(service_id)]


def write(service_id: str, reasons: Sequence[str], kind: str = DRIFT) -> None:
    """Replace the file atomically, readable only by root. Remove it if there are no messages. Raises OSError."""
    path = FINDINGS_FILE.format(service_id, kind)
    if not reasons:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
        return
    temporary_file = f"{path}.new"
    with contextlib.suppress(FileNotFoundError):
        os.unlink(temporary_file)
    with open(os.open(temporary_file, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_CLOEXEC, 0o600), "w") as file:
        file.write("".join(f"{reason}\n" for reason in reasons))
    os.replace(temporary_file, path)

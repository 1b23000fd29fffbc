# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Store the problems that the watcher, each node's monitoring daemon, has found.

Each kind of problem has its own file, with one message per line. `evernat status` shows all kinds. The resource agents'
monitor action reports only DRIFT, NOT_FORWARDING and UNREADY to Pacemaker.

DRIFT: AWS resources differ from their expected configuration.
EC2_ERROR: EC2 could not be queried, or would deny this node's failover calls. The NAT resource itself has not failed.
CLOCK_SKEW: this node's clock differs from EC2's.
METADATA: the credentials cannot be refreshed from the instance metadata service.
PERMISSIONS: IAM permissions for a check are missing, so some drift would go unnoticed.
NOT_FORWARDING: clients get no replies. The file has two lines: the cause and the fix. The cause starts with the name of
    this kind, for use by the monitor action.
NO_NAT: subnets are routed to the cluster but are not clients. subnets.py defines the format.
OUTDATED: the names of the nodes that have outdated settings.
UNREADY: why the standby's own ENI could not carry client traffic.
"""

from __future__ import annotations

import contextlib
import os

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence


FINDINGS_FILE = "/run/evernat-{}.{}"  # filled with `service_id` (the ID of the ENI or Elastic IP) and the kind
DRIFT, EC2_ERROR, CLOCK_SKEW, PERMISSIONS = "drift", "ec2", "clock", "rights"
METADATA, NOT_FORWARDING = "metadata", "not-forwarding"
NO_NAT, OUTDATED, UNREADY = "no-nat", "outdated", "unready"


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


def of_standby(service_id: str) -> list[str]:
    """Return the messages for the standby's monitor action. The peer recognizes UNREADY by its prefix."""
    return [*(f"{UNREADY}: {reason}" for reason in read(service_id, UNREADY)), *read(service_id)]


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

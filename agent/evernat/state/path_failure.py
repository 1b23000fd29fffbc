# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record that client traffic failed on this node, and has not worked here since.

A standby cannot test the clients' path, because it lacks their egress IP. The record therefore prevents a failback
until traffic has passed again, and delays a failover from a peer whose path fails. It survives a reboot. It names the
instance, so that a replacement does not inherit it from an AMI. `service_id` is the ID of the floating ENI or
Elastic IP.
"""

from __future__ import annotations

import contextlib
import os

from evernat.state import directory

# Two lines: the instance ID and the reason. The second file is used only if the disk is full or read-only.
RECORD_FILES = f"{directory.PATH}/path-failure-{{}}", "/run/evernat-{}.path-failure"
INSTANCE_ID_FILE = "/var/lib/cloud/data/instance-id"  # from cloud-init; reading it needs no metadata service


def record(service_id: str | None, reason: str) -> None:
    """Store the reason. Errors are ignored, because they must not prevent a failover."""
    with contextlib.suppress(OSError):
        directory.make()
    for path in RECORD_FILES:
        with contextlib.suppress(OSError):
            with open(path.format(service_id), "w", encoding="utf-8") as file:
                file.write(f"{_instance_id()}\n{' '.join(reason.split())}\n")
            return


def read(service_id: str | None) -> str:
    """Return the reason, or "" if this instance has no record."""
    for path in RECORD_FILES:
        instance_id, _newline, reason = _content(path.format(service_id)).partition("\n")
        if reason and instance_id == _instance_id():
            return reason.strip()
    return ""


def clear(service_id: str | None) -> None:
    for path in RECORD_FILES:
        with contextlib.suppress(OSError):
            os.unlink(path.format(service_id))


def _instance_id() -> str:
    return _content(INSTANCE_ID_FILE).strip()


def _content(path: str) -> str:
    try:
        with open(path, encoding="utf-8") as file:
            return file.read()
    except (OSError, ValueError):
        return ""

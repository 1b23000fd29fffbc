# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out why this node's events do not arrive, or would not. Requires root, and sends nothing.

The checks follow an event's path: the settings, the systemd units, the queue, and the results of past deliveries.
"""

from __future__ import annotations

import contextlib
import os
import pwd
import time

from evernat.events import failures, spool
from evernat.util.log import one_line
from evernat.util.process import failure_reason, run

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence


SETUP, STORAGE, DELIVERY = "setup", "storage", "delivery"  # causes, each with its own fix
PATH_UNIT_FILE = "/etc/systemd/system/evernat-events.path"  # exists if the monitoring role has set up a target
TRIGGER_UNITS = ("evernat-events.path", "evernat-metrics.timer")  # must be active
CHECK_UNIT = "evernat-metrics.service"  # queues the events for lasting problems
SENDER_UNIT = "evernat-events.service"  # each event starts it anew, so a past failure does not matter
SENDER_USER = "hacluster"
SYSTEMCTL_SECONDS = 5.0
OVERDUE_SECONDS = 60.0  # time in the queue that counts as a problem; it allows for three retries
DROPPED_SECONDS = 300.0  # how long a loss is reported although later events arrive; long enough to raise an alert
READ, READ_WRITE_SEARCH = 0o4, 0o7  # permission bits


def find(has_alert_agent: bool = True) -> list[tuple[str, str]]:
    """Return the cause and description of each problem. `has_alert_agent`: whether Pacemaker reports its events."""
    targets = spool.targets(spool.read_settings())
    if not targets:
        return [(SETUP, f"{spool.SETTINGS_FILE} is missing or damaged")] if os.path.exists(PATH_UNIT_FILE) else []
    setup = [*_unit_problems(), *_access_problems(targets)]
    if not has_alert_agent:
        setup.append("Pacemaker's configuration lacks the alert evernat")
    return [
        *((STORAGE, text) for text in _storage_problems()),
        *((SETUP, text) for text in setup),
        *((DELIVERY, one_line(text)) for target in targets for text in _delivery_problems(target, time.time())),
    ]


def _unit_problems() -> Iterator[str]:
    names = (*TRIGGER_UNITS, CHECK_UNIT, SENDER_UNIT)
    done = run(["systemctl", "show", "--property=LoadState,ActiveState", *names], SYSTEMCTL_SECONDS)
    if done.returncode:
        yield failure_reason(done)
        return
    for name, block in zip(names, done.stdout.split("\n\n")):
        unit = dict(line.partition("=")[::2] for line in block.splitlines())
        loaded, state = unit.get("LoadState"), unit.get("ActiveState")
        if loaded != "loaded":
            yield f"{name} is {loaded}"
        elif state == "failed" and name != SENDER_UNIT:
            yield f"{name} has failed"
        elif state != "active" and name in TRIGGER_UNITS:
            yield f"{name} is {state}"


def _access_problems(targets: Sequence[str]) -> Iterator[str]:
    queues = [spool.SPOOL_DIR, *(f"{spool.SPOOL_DIR}/{target}" for target in targets)]
    for path, needed in {spool.SETTINGS_FILE: READ, **dict.fromkeys(queues, READ_WRITE_SEARCH)}.items():
        if _sender_permissions(path) & needed != needed:
            yield f"the user {SENDER_USER} cannot access {path}"


def _sender_permissions(path: str) -> int:
    try:
        user, file = pwd.getpwnam(SENDER_USER), os.stat(path)
    except (KeyError, OSError):
        return 0
    return file.st_mode >> (6 if file.st_uid == user.pw_uid else 3 if file.st_gid == user.pw_gid else 0)


def _storage_problems() -> Iterator[str]:
    for directory in (spool.SPOOL_DIR, spool.FALLBACK_DIR):
        with contextlib.suppress(OSError):
            disk = os.statvfs(directory)
            if disk.f_flag & os.ST_RDONLY:
                yield f"the file system of {directory} is read-only"
            elif (disk.f_blocks and not disk.f_bavail) or (disk.f_files and not disk.f_favail):
                yield f"the file system of {directory} is full"


def _delivery_problems(target: str, now: float) -> Iterator[str]:
    label, queued = spool.TARGET_LABELS[target], spool.waiting(target)
    configured = _modified(spool.SETTINGS_FILE, now)  # earlier failures say nothing about the current settings
    if queued and abs(now - _modified(queued[0], now)) > OVERDUE_SECONDS:  # the clock may have been set back
        reason = failures.read(target, failures.RETRYING, configured) or f"{SENDER_UNIT} has not emptied the queue"
        yield f"events for the {label} have waited for over {OVERDUE_SECONDS:.0f} s ({len(queued)} queued): {reason}"
    if reason := failures.read(target, failures.FAILED, configured):
        yield f"the last event did not reach the {label}: {reason}"
    elif reason := failures.read(target, failures.DROPPED, max(configured, now - DROPPED_SECONDS)):
        yield f"an event for the {label} was dropped: {reason}"


def _modified(path: str, default: float) -> float:
    try:
        return os.stat(path).st_mtime
    except OSError:
        return default

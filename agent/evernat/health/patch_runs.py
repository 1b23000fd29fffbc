# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Report the patch runs of the maintenance window, and keep what is normal during one from raising alerts. No I/O."""

from __future__ import annotations

import time

from _evernat_core import fix_phrases
from evernat.health.catalog import INFO, PATCH_FAILED, PATCHING, WARNING, Trouble
from evernat.state.patching import FAILED, SKIPPED

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any

    from evernat.health.snapshot import Snapshot

DAY_SECONDS = 86400
UNPATCHED_SECONDS = 22 * DAY_SECONDS  # three windows have passed
SUPPORT_NOTICE_SECONDS = 90 * DAY_SECONDS
DEFERRED_KINDS = ("updates", "reboot")  # the window fixes these
# What a node causes while it reboots and rejoins.
REBOOT_KINDS = ("host-lost", "no-cluster", "replication", "unguarded", "unready", "watcher")


def find(snapshot: Snapshot) -> Iterator[Trouble]:
    yield from _end_of_support(snapshot)
    progress = snapshot.patch_progress
    if snapshot.patch_settings is None:
        return
    if progress.turn:
        yield Trouble(PATCHING, "", f"{progress.turn} is being patched")
    elif progress.last_result in (FAILED, SKIPPED):
        what = "was stopped" if progress.last_result == FAILED else "has not patched all nodes"
        reason = progress.last_reason.rstrip(".")
        yield Trouble(PATCH_FAILED, "", f"the patch run of {_utc(progress.last_run)} {what}: {reason}")
    if progress.source_error:
        message = f"{snapshot.name or 'this node'} gets no updates from an apt source: {progress.source_error}"
        yield Trouble("apt-source", snapshot.name, message.rstrip("."))
    since = progress.succeeded_at or snapshot.patch_settings.since
    if since and snapshot.at - since > UNPATCHED_SECONDS:
        message = f"no successful patch run is recorded since {_utc(since)}"
        yield Trouble("unpatched", "", message, harm="security updates may be missing")


def _end_of_support(snapshot: Snapshot) -> Iterator[Trouble]:
    if snapshot.end_of_support:
        release, last_day = snapshot.end_of_support
        if last_day <= time.strftime("%Y-%m-%d", time.gmtime(snapshot.at + SUPPORT_NOTICE_SECONDS)):
            message = f"{snapshot.name or 'this node'} runs {release}, which gets no security updates after {last_day}"
            yield Trouble("end-of-support", snapshot.name, message)


def mark_if_expected(trouble: Trouble, snapshot: Snapshot) -> None:
    """Turn a warning into information if the maintenance window causes or fixes it."""
    settings = snapshot.patch_settings
    if settings is None or trouble.level != WARNING:
        return
    if trouble.kind in DEFERRED_KINDS and not (trouble.kind == "reboot" and settings.boot == "never"):
        start = _utc(settings.window.next_start(snapshot.at))
        trouble.level, trouble.remedy = INFO, f"wait for the maintenance window of {start}, or {fix_phrases.PATCH_NOW}"
    elif trouble.kind in REBOOT_KINDS and trouble.host and trouble.host == snapshot.patch_progress.turn:
        trouble.level, trouble.remedy = INFO, f"wait: {trouble.host} is being patched"


def as_data(snapshot: Snapshot) -> dict[str, Any] | None:
    """Return the field `patching` of `evernat status --json`."""
    if snapshot.patch_settings is None:
        return None
    progress = snapshot.patch_progress
    last = {"at": progress.last_run, "result": progress.last_result, "reason": progress.last_reason}
    current = {"at": progress.run, "host": progress.turn or None, "waits_for": progress.waits_for}
    return {
        "next_run": snapshot.patch_settings.window.next_start(snapshot.at),
        "last_run": last if progress.last_run else None,
        "current_run": current if progress.is_open else None,
    }


def lines(snapshot: Snapshot) -> Iterator[str]:
    """Yield the lines for `evernat status`."""
    if data := as_data(snapshot):
        last, current = data["last_run"], data["current_run"]
        before = f"{_utc(last['at'])} ({last['result']})" if last else "none"
        yield f"Last patch run: {before}. Next: {_utc(data['next_run'])}."
        if current:
            waits = f" It is waiting: {current['waits_for'].rstrip('.')}." if current["waits_for"] else ""
            yield f"A run has been open since {_utc(current['at'])}.{waits}"
        yield ""


def _utc(at: float) -> str:
    return time.strftime("%a %Y-%m-%d %H:%M UTC", time.gmtime(at))

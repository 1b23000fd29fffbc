# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives up what this host serves before AWS takes it back. AWS does so with spot instances, two minutes after a notice.

The notice may come late or never. Then the other host takes over as from any host that is lost.
"""

from __future__ import annotations

import json
import time
from datetime import datetime, timezone
from typing import TYPE_CHECKING

from _evernat_core.api import ApiError
from evernat.aws.imds import NoSuchItem
from evernat.events import alert, spool
from evernat.lifecycle.handover import hand_over, own_name
from evernat.pacemaker.names import TAKEN_BACK
from evernat.util.process import failure_reason, run

if TYPE_CHECKING:
    from evernat.aws.imds import Metadata
    from evernat.util.log import Log


SPOT = "spot"
LIFE_CYCLE, NOTICE = "instance-life-cycle", "spot/instance-action"
ASK_SECONDS = 5.0  # between two looks, as AWS recommends
CALL_SECONDS = 2.0
MOVE_SECONDS = 100.0
EVENT = "taken-back"


def follow(metadata: Metadata, log: Log) -> None:
    """Returns at once if this is no spot instance, else never."""
    while (found := is_spot(metadata)) is None:
        time.sleep(ASK_SECONDS)
    if not found:
        return
    told = ""
    while True:
        told = poll_notice(metadata, log, told)
        time.sleep(ASK_SECONDS)


def is_spot(metadata: Metadata) -> bool | None:
    """None if the metadata service does not answer."""
    try:
        return metadata.item(LIFE_CYCLE, CALL_SECONDS) == SPOT
    except NoSuchItem:
        return False
    except ApiError:
        return None


def poll_notice(metadata: Metadata, log: Log, told: str) -> str:
    """Heed the notice, if there is one. told: the one that is known. Returns that of now."""
    try:
        notice = metadata.item(NOTICE, CALL_SECONDS)
    except ApiError:  # there is none, or the next answer tells it
        return told
    leave(log, taken_back_at(notice, time.time()), is_news=notice != told)
    return notice


def taken_back_at(notice: str, now: float) -> int:
    """When AWS ends this host, in seconds of the epoch. Pure. A notice that can't be read is one all the same."""
    try:
        at = datetime.strptime(json.loads(notice)["time"], "%Y-%m-%dT%H:%M:%SZ")
    except (ValueError, LookupError, TypeError):
        return int(now)
    return int(at.replace(tzinfo=timezone.utc).timestamp())


def leave(log: Log, at: int, is_news: bool) -> None:
    """Tell it, and have the other host serve. Repeated, because something may have come back, or was refused."""
    name = own_name()
    if is_news:
        _tell(name, at)
        run(["attrd_updater", "--name", TAKEN_BACK, "--update", str(at)], CALL_SECONDS)
    began = time.monotonic()
    done = hand_over(name, MOVE_SECONDS)
    if done.returncode:
        log("warning", action="leave", reason=f"the other host does not take over yet: {failure_reason(done)}")
    elif is_news:
        log("notice", action="leave", seconds=time.monotonic() - began, told=done.stdout)


def _tell(name: str, at: int) -> None:
    text = f"AWS takes {name} back at {time.strftime('%H:%M:%S', time.localtime(at))}, because it is a spot instance"
    alert.to_journal(
        {
            "MESSAGE": text,
            "PRIORITY": str(alert.NOTICE),
            "SYSLOG_IDENTIFIER": "evernat",
            "EVERNAT_EVENT": EVENT,
            "EVERNAT_HOST": name,
        }
    )
    settings = spool.read_settings()
    event = {"pair": settings.get("pair"), "at": int(time.time()), "event": EVENT, "host": name, "text": text}
    spool.enqueue_for_all(event, settings)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Switch traffic over to the peer when this Spot Instance receives an interruption notice.

AWS reclaims the instance two minutes after the notice. If the notice comes late or not at all, the peer takes over as
after any node failure. The command `evernat group` (autoscaling.py) starts at boot and runs `follow()` in a thread.
"""

from __future__ import annotations

import json
import time
from datetime import UTC, datetime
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


SPOT_LIFE_CYCLE = "spot"
LIFE_CYCLE_PATH, NOTICE_PATH = "instance-life-cycle", "spot/instance-action"  # instance metadata paths
POLL_SECONDS = 5.0  # the interval that AWS recommends
CALL_SECONDS = 2.0  # timeout of a metadata request or a local command
SWITCHOVER_SECONDS = 100.0  # timeout of the switchover
INTERRUPTION_EVENT = "taken-back"  # event name in the journal and in notifications


def follow(metadata: Metadata, log: Log) -> None:
    """Poll for interruption notices forever. Return at once if this is not a Spot Instance."""
    while (is_spot_instance := is_spot(metadata)) is None:
        time.sleep(POLL_SECONDS)
    if not is_spot_instance:
        return
    last_notice = ""
    while True:
        last_notice = poll_notice(metadata, log, last_notice)
        time.sleep(POLL_SECONDS)


def is_spot(metadata: Metadata) -> bool | None:
    """Return whether this is a Spot Instance, or None if the metadata service does not respond."""
    try:
        return metadata.item(LIFE_CYCLE_PATH, CALL_SECONDS) == SPOT_LIFE_CYCLE
    except NoSuchItem:
        return False
    except ApiError:
        return None


def poll_notice(metadata: Metadata, log: Log, last_notice: str) -> str:
    """Act on the interruption notice, if any. Return the latest notice, to be passed to the next call."""
    try:
        notice = metadata.item(NOTICE_PATH, CALL_SECONDS)
    except ApiError:  # no notice, or a transient error that the next poll covers
        return last_notice
    leave(log, interruption_time(notice, time.time()), is_new=notice != last_notice)
    return notice


def interruption_time(notice: str, now: float) -> int:
    """Return the interruption time in seconds since the epoch. A malformed notice still counts, and yields `now`."""
    try:
        at = datetime.strptime(json.loads(notice)["time"], "%Y-%m-%dT%H:%M:%SZ")
    except (ValueError, LookupError, TypeError):
        return int(now)
    return int(at.replace(tzinfo=UTC).timestamp())


def leave(log: Log, at: int, is_new: bool) -> None:
    """Report a new notice and switch over. Run at every poll: a switchover can be refused or a service can return."""
    name = own_name()
    if is_new:
        _report_interruption(name, at)
        run(["attrd_updater", "--name", TAKEN_BACK, "--update", str(at)], CALL_SECONDS)
    began = time.monotonic()
    done = hand_over(name, SWITCHOVER_SECONDS)
    if done.returncode:
        log("warning", action="leave", reason=f"the peer has not taken over yet: {failure_reason(done)}")
    elif is_new:
        log("notice", action="leave", seconds=time.monotonic() - began, told=done.stdout)


def _report_interruption(name: str, at: int) -> None:
    text = f"AWS reclaims {name} at {time.strftime('%H:%M:%S', time.localtime(at))}, because it is a Spot Instance"
    alert.to_journal(
        {
            "MESSAGE": text,
            "PRIORITY": str(alert.NOTICE),
            "SYSLOG_IDENTIFIER": "evernat",
            "EVERNAT_EVENT": INTERRUPTION_EVENT,
            "EVERNAT_HOST": name,
        }
    )
    settings = spool.read_settings()
    event = {
        "pair": settings.get("pair"),
        "at": int(time.time()),
        "event": INTERRUPTION_EVENT,
        "host": name,
        "text": text,
    }
    spool.enqueue_for_all(event, settings)

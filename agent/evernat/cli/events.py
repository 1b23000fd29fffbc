# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat events [--test]`: show this node's notification targets (webhook, SNS topic), or send them a test event."""

from __future__ import annotations

import os
import sys
import time

from _evernat_core.api import ApiError
from evernat.cli import usage
from evernat.events import delivery, diagnosis, failures, spool
from evernat.events.delivery import Refused
from evernat.events.spool import TARGET_LABELS
from evernat.health import fixes
from evernat.state import managed

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from typing import Any


OK, NOT_SENT, UNKNOWN = 0, 1, 3  # exit codes
TARGET_VARIABLES = "monitoring_webhook or monitoring_topic_arn"  # the role variables that set a target


def main(arguments: Sequence[str]) -> int:
    """Show or test each configured target, and print what keeps events from arriving."""
    if list(arguments) not in ([], ["--test"]):
        return usage.main(["events", *arguments])
    if os.geteuid() != 0:
        sys.stderr.write("Only root may read the notification targets. Run: sudo evernat events\n")
        return UNKNOWN
    settings = spool.read_settings()
    codes = [_test(target, settings) if arguments else _show(target) for target in spool.targets(settings)]
    # A test bypasses the queue and its units, and has already printed its own failure.
    problems = [each for each in diagnosis.find() if not (arguments and each[0] == diagnosis.DELIVERY and any(codes))]
    tool = managed.read_tool()
    for cause, text in problems:
        print(f"Events may not arrive: {text}. Fix: {fixes.for_events(cause, tool)}.", file=sys.stderr)
    if not codes and not problems:
        print(f"No notification target is configured. {fixes.SET_VARIABLES[tool].format(TARGET_VARIABLES)}")
    return NOT_SENT if arguments and (problems or any(codes) or not codes) else OK


def _show(target: str) -> int:
    """Print how many events are queued for a target. Omit the webhook URL, which is often a secret."""
    waiting = len(spool.waiting(target))
    print(f"Events are sent to the {TARGET_LABELS[target]}. {f'{waiting} are' if waiting != 1 else '1 is'} waiting.")
    return OK


def _test(target: str, settings: Mapping[str, Any]) -> int:
    """Send a test event directly, bypassing the spool, so that the user sees any delivery error."""
    event = {
        "pair": settings.get("pair"),
        "at": int(time.time()),
        "event": "test",
        "host": settings.get("host"),
        "text": f"This is a test from {settings.get('host')}. Nothing is wrong",
    }
    try:
        delivery.SENDERS[target](event, settings)
    except (Refused, ApiError, OSError) as error:
        print(f"The {TARGET_LABELS[target]} did not accept the test event: {error}", file=sys.stderr)
        failures.record(target, str(error), failures.FAILED)
        return NOT_SENT
    failures.clear(target, failures.FAILED, failures.DROPPED)
    print(f"The {TARGET_LABELS[target]} accepted the test event.")
    return OK

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat events [--test]`: show this node's notification targets (webhook, SNS topic), or send them a test event."""

from __future__ import annotations

import os
import sys
import time

from _evernat_core.api import ApiError
from evernat.cli import usage
from evernat.events import delivery, spool
from evernat.events.delivery import Refused
from evernat.health import fixes
from evernat.state import managed

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from typing import Any


OK, NOT_SENT, UNKNOWN = 0, 1, 3  # exit codes
TARGET_LABELS = {spool.WEBHOOK: "webhook", spool.TOPIC: "SNS topic"}
TARGET_VARIABLES = "monitoring_webhook or monitoring_topic_arn"  # the role variables that set a target


def main(arguments: Sequence[str]) -> int:
    """Show or test each configured target, and return the highest exit code."""
    if list(arguments) not in ([], ["--test"]):
        return usage.main(["events", *arguments])
    if os.geteuid() != 0:
        sys.stderr.write("Only root may read the notification targets. Run: sudo evernat events\n")
        return UNKNOWN
    settings = spool.read_settings()
    targets = [target for target in TARGET_LABELS if settings.get(target)]
    if not targets:
        print(
            f"No notification target is configured. {fixes.SET_VARIABLES[managed.read_tool()].format(TARGET_VARIABLES)}"
        )
        return NOT_SENT if arguments else OK
    return max([_test(target, settings) if arguments else _show(target) for target in targets])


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
        return NOT_SENT
    print(f"The {TARGET_LABELS[target]} accepted the test event.")
    return OK

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat events`: where this host sends events, and a test of that."""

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


TOLD, NOT_TOLD, UNKNOWN = 0, 1, 3
NAMES = {spool.WEBHOOK: "webhook", spool.TOPIC: "SNS topic"}
VARIABLES = "monitoring_webhook or monitoring_topic_arn"


def main(arguments: Sequence[str]) -> int:
    if list(arguments) not in ([], ["--test"]):
        return usage.main(["events", *arguments])
    if os.geteuid() != 0:
        sys.stderr.write("Only root may know where events are sent. Run: sudo evernat events\n")
        return UNKNOWN
    settings = spool.read_settings()
    targets = [target for target in NAMES if settings.get(target)]
    if not targets:
        print(f"Events are sent to nobody. {fixes.SET_VARIABLES[managed.read_tool()].format(VARIABLES)}")
        return NOT_TOLD if arguments else TOLD
    return max([_test(target, settings) if arguments else _show(target) for target in targets])


def _show(target: str) -> int:
    """Not the webhook's URL, which often is a secret."""
    waiting = len(spool.waiting(target))
    print(f"Events are sent to the {NAMES[target]}. {f'{waiting} are' if waiting != 1 else '1 is'} waiting.")
    return TOLD


def _test(target: str, settings: Mapping[str, Any]) -> int:
    """At once, and not by way of the spool: who waits for it sees why it did not come."""
    event = {
        "pair": settings.get("pair"),
        "at": int(time.time()),
        "event": "test",
        "host": settings.get("host"),
        "text": f"This is a test by {settings.get('host')}. Nothing is wrong",
    }
    try:
        delivery.SENDERS[target](event, settings)
    except (Refused, ApiError, OSError) as error:
        print(f"The {NAMES[target]} did not take the test event: {error}", file=sys.stderr)
        return NOT_TOLD
    print(f"The {NAMES[target]} has taken the test event.")
    return TOLD

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat deliver`: sends the spool's files to a webhook and to an SNS topic, the oldest first.

A target that is away costs the cluster nothing. It runs as the user hacluster.
"""

from __future__ import annotations

import contextlib
import json
import os
import time

from evernat.events import alert, spool
from evernat.pacemaker import cluster, commands
from evernat.util.deadline import Deadline
from evernat.util.log import Log

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence
    from typing import Any


SEND_SECONDS = 10.0
AGAIN_SECONDS = 5.0, 60.0  # the first pause after a failure, and the longest
FRESH = 60.0  # seconds for which the cluster's last reason is this event's
LATER = (408, 425, 429)  # HTTP's words for "not now" among those for "never"
NEVER = ("InvalidParameter", "InvalidParameterValue", "ParameterValueInvalid")  # SNS's


def explain(event: Mapping[str, Any], now: Callable[[], float] = time.time) -> Mapping[str, Any]:
    """The event with the reason that Pacemaker keeps, in place of where to ask for it."""
    text = str(event.get("text", ""))
    at = event.get("at")
    if alert.ASK not in text or not isinstance(at, int) or now() - at > FRESH:
        return event
    reason = ask_for_reason(str(event.get("event")), str(event.get("host")), str(event.get("service", "")))
    return {**event, "text": text.replace(alert.ASK, reason)} if reason else event


def ask_for_reason(name: str, host: str, service: str = "") -> str:
    """Why an operation failed on a host, or what it complains of; empty where Pacemaker does not tell.

    service: the one of several that the operation was for.
    """
    deadline = Deadline(SEND_SECONDS)
    children = [commands.begin(argv) for argv in (commands.MONITOR, commands.CIB)]
    (_unused, monitor), (_unused, cib) = [commands.end(child, deadline) for child in children]
    try:
        wanted = [each for each in cluster.services(cib) if service in ("", each.name)]
        seen = [cluster.parse(monitor, cib, each).hosts.get(host) for each in wanted]
    except ValueError:
        return ""
    told = (about.monitor_message if name == alert.DEGRADED else about.failed for about in seen if about is not None)
    return next(filter(None, told), "")


class Refused(Exception):
    """A target has an event, and will never take it."""


class Target:
    """Somebody who wants to be told. One that is away is asked less and less often, and holds up no other."""

    def __init__(self, name: str, send: Callable[[Mapping[str, Any], Mapping[str, Any]], None], log: Log) -> None:
        self.name = name
        self.due = 0.0  # monotonic seconds
        self._send = send
        self._log = log
        self._pause = AGAIN_SECONDS[0]
        self._told = ""

    def tick(self, path: str, now: Callable[[], float]) -> None:
        trouble = self._try(path)
        if not trouble:
            self._pause, self._told = AGAIN_SECONDS[0], ""
            return
        if trouble != self._told:
            self._log("warning", action="deliver", target=self.name, reason=trouble)
        self._told = trouble
        self.due = now() + self._pause
        self._pause = min(self._pause * 2, AGAIN_SECONDS[1])

    def _try(self, path: str) -> str:
        """Why it could not be sent; empty if it was, or if it is no event."""
        from _evernat_core.api import ApiError

        try:
            with open(path, encoding="utf-8") as file:
                event = json.load(file)
            self._send(explain(event), spool.read_settings())
        except FileNotFoundError:
            return ""  # the spool was full, and this one the oldest
        except Refused as error:  # what comes after it must not wait for ever
            self._log("warning", action="deliver", target=self.name, dropped=event.get("text"), reason=str(error))
        except ValueError:
            pass  # half an event, of a host that lost its power
        except (ApiError, OSError) as error:
            return str(error)
        with contextlib.suppress(OSError):
            os.unlink(path)
        return ""


def deliver(
    targets: Sequence[Target] | None = None,
    now: Callable[[], float] = time.monotonic,
    sleep: Callable[[float], None] = time.sleep,
) -> int:
    """Send all that waits, however long the targets are away. Returns 0 once nothing waits any more."""
    if targets is None:
        log = Log("evernat", os.environ)
        targets = [Target(name, send, log) for name, send in SENDERS.items()]
    while True:
        waiting = [(target, files[0]) for target in targets if (files := spool.waiting(target.name))]
        if not waiting:
            return 0
        for target, oldest in waiting:
            if target.due <= now():
                target.tick(oldest, now)
        pause = min(target.due for target, _unused in waiting) - now()
        if pause > 0:
            sleep(min(pause, AGAIN_SECONDS[0]))  # something new may have come for another


def _post(event: Mapping[str, Any], settings: Mapping[str, Any]) -> None:
    """To a webhook, as JSON. Raises ApiError, or Refused. Its URL may be a secret, and is in no error."""
    from _evernat_core.api import ApiError
    from evernat.aws.http_client import HttpClient

    try:
        server = HttpClient(str(settings[spool.WEBHOOK]), "the webhook")
    except ValueError:
        raise Refused("the webhook's URL is none") from None
    headers = {"Host": server.host_header, "Content-Type": "application/json"}
    token = settings.get("token")
    if token:
        headers["Authorization"] = f"Bearer {token}"
    try:
        answer = server.request("POST", server.target, headers, json.dumps(event).encode(), SEND_SECONDS)
    except ApiError as error:
        if error.code != "BadAnswer":
            raise
        raise ApiError(error.code, "the webhook's URL or its answer is no HTTP") from None
    if 300 <= answer.status < 500 and answer.status not in LATER:
        raise Refused(f"the webhook answered HTTP {answer.status}")
    if not 200 <= answer.status < 300:
        raise ApiError("Unavailable", f"the webhook answered HTTP {answer.status}")


def _publish(event: Mapping[str, Any], settings: Mapping[str, Any]) -> None:
    """To an SNS topic, in the topic's own region. Raises ApiError, or Refused."""
    from _evernat_core.api import ApiError
    from evernat.aws import session

    topic = str(settings[spool.TOPIC])
    region = region_of(topic) or str(settings["region"])
    try:
        session.service_client("sns", region).ask(message_of(event, topic), SEND_SECONDS)
    except ApiError as error:
        if error.code in NEVER:
            raise Refused(str(error)) from error
        raise


def region_of(arn: str) -> str:
    """The region that an ARN names: arn:PARTITION:SERVICE:REGION:ACCOUNT:NAME."""
    parts = arn.split(":")
    return parts[3] if len(parts) > 5 else ""


def message_of(event: Mapping[str, Any], topic: str) -> dict[str, str]:
    """The parameters of SNS's Publish. A FIFO topic wants a group, in which it keeps the order, and an id for each."""
    message = json.dumps(event)
    kind = [str(event.get("level", "")).upper(), event.get("kind")] if event.get("kind") else []
    words = [event.get("event"), *kind, event.get("service")]
    subject = f"{event.get('pair')}: {' '.join(str(word) for word in words if word)}"
    parameters = {
        "Action": "Publish",
        "TopicArn": topic,
        "Subject": subject[:100],  # SNS takes no longer one
        "Message": message,
    }
    if topic.endswith(".fifo"):
        import hashlib

        parameters["MessageGroupId"] = str(event.get("pair"))
        parameters["MessageDeduplicationId"] = hashlib.sha256(message.encode()).hexdigest()
    return parameters


SENDERS = {spool.WEBHOOK: _post, spool.TOPIC: _publish}

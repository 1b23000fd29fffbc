# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pacemaker alert agent: write cluster events to the journal and queue them for delivery.

Pacemaker runs the agent as the user hacluster and describes the event in CRM_alert_* environment variables. The agent
makes no queries and never blocks; delivery.py sends the queued events later.
"""

from __future__ import annotations

import contextlib
import os
import socket
import time

from evernat.events import rate_limit, spool
from evernat.pacemaker import ocf
from evernat.pacemaker.names import Service
from evernat.state.managed import AUTOSCALING_UNIT_FILE
from evernat.util.log import one_line

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping


JOURNAL_SOCKET = "/run/systemd/journal/socket"
NOTICE, WARNING = 5, 4  # syslog priorities
# Name prefixes of the Pacemaker resources that provide NAT, and of those that run the monitoring daemon ("watcher").
NAT_RESOURCE_PREFIXES, WATCHER_PREFIX = ("eni", "eip"), "watch"
CANCELLED = "1"  # Pacemaker's status code for a cancelled operation
LOST, JOINED = "host-lost", "host-joined"  # event types for a node
FAILED, DEGRADED = "failed", "degraded"  # event types for a resource operation
# `evernat deliver` replaces this text with the reason for a failure, which Pacemaker does not pass to alerts.
# It follows the first ": " of a FAILED or DEGRADED event.
REASON_PLACEHOLDER = "`sudo evernat status` there shows why"


class Event:
    """A cluster event that is worth reporting.

    name: the machine-readable event type.
    host: the affected node.
    text: the human-readable message.
    is_bad: True if the event reports a problem.
    service: the name of the affected service (an egress IP and its routes), or empty.
    """

    def __init__(self, name: str, host: str, text: str, is_bad: bool = False, service: str = "") -> None:
        self.name = name
        self.host = host
        self.text = text
        self.is_bad = is_bad
        self.service = service


def read_alert(environ: Mapping[str, str]) -> Event | None:
    """Convert a Pacemaker alert to an event. Return None for routine alerts."""
    alert = {
        name: environ.get(f"CRM_alert_{name}", "") for name in ("kind", "node", "desc", "task", "rsc", "rc", "status")
    }
    kind, host = alert["kind"], alert["node"]
    if kind == "node":
        if alert["desc"] == "lost":
            replaced = ". AWS will replace it unless it recovers" if os.path.exists(AUTOSCALING_UNIT_FILE) else ""
            return Event(LOST, host, f"{host} is lost: it has left the cluster{replaced}", True)
        return Event(JOINED, host, f"{host} is in the cluster")
    if kind == "fencing":
        is_bad = alert["rc"] != "0"
        return Event("fencing-failed" if is_bad else "fenced", host, f"fencing: {alert['desc']}", is_bad)
    return _operation_event(alert) if kind == "resource" else None


def _operation_event(alert: Mapping[str, str]) -> Event | None:
    host, task, resource = alert["node"], alert["task"], alert["rsc"]
    agent, _unused, name = resource.partition("-")
    serves, service = agent in NAT_RESOURCE_PREFIXES, name if agent in (*NAT_RESOURCE_PREFIXES, WATCHER_PREFIX) else ""
    whom = Service(service).whom
    if alert["status"] == CANCELLED:
        return None
    is_probe = task == "monitor" and alert["rc"] == str(ocf.OCF_NOT_RUNNING)
    if alert["rc"] == str(ocf.OCF_DEGRADED):
        return Event(
            DEGRADED, host, f"{resource} on {host} is active but needs attention: {REASON_PLACEHOLDER}", True, service
        )
    if alert["rc"] != "0" or alert["status"] not in ("0", ""):
        if is_probe and not serves:
            return None
        return Event(FAILED, host, f"{task} of {resource} failed on {host}: {REASON_PLACEHOLDER}", True, service)
    if serves and task in ("start", "migrate_from"):
        return Event("serves", host, f"{host} is active for {whom}", service=service)
    if serves and task == "stop":
        return Event("gave-up", host, f"{host} is no longer active for {whom}", service=service)
    return None


def is_failed_stop(environ: Mapping[str, str]) -> bool:
    event = read_alert(environ)
    return event is not None and event.name == FAILED and environ.get("CRM_alert_task") == "stop"


def handle_alert(environ: Mapping[str, str]) -> int:
    """Log and queue one alert. Always return 0, because Pacemaker cannot act on a failure."""
    event = read_alert(environ)
    if event is None:
        return 0
    at = environ.get("CRM_alert_timestamp_epoch", "") or f"{time.time():.0f}"
    service = {"service": event.service} if event.service else {}
    to_journal(
        {
            "MESSAGE": event.text,
            "PRIORITY": str(WARNING if event.is_bad else NOTICE),
            "SYSLOG_IDENTIFIER": "evernat",
            "EVERNAT_EVENT": event.name,
            "EVERNAT_HOST": event.host,
            **{f"EVERNAT_{name.upper()}": value for name, value in service.items()},
        }
    )
    settings = spool.read_settings()
    # Membership alerts reach every node, including the affected one. Only its peer queues the event.
    if event.name in (LOST, JOINED) and event.host == settings.get("host"):
        return 0
    action = environ.get("CRM_alert_rsc", ""), environ.get("CRM_alert_task", "")
    if event.name == FAILED and not rate_limit.admit(*action):
        return 0
    payload = {
        "pair": settings.get("pair"),
        "at": int(at),
        "event": event.name,
        "host": event.host,
        **service,
        "text": event.text,
    }
    spool.enqueue_for_all(payload, settings)
    return 0


def to_journal(fields: Mapping[str, str]) -> None:
    """Send an entry with journald's native protocol. The socket is nonblocking in case journald hangs."""
    lines = "".join(f"{name}={one_line(value)}\n" for name, value in fields.items())
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
        sender.setblocking(False)
        sender.sendto(lines.encode(errors="replace"), JOURNAL_SOCKET)

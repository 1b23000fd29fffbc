# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An alert agent of Pacemaker: turns what happens to the pair into lines of the journal, and into files of the spool.

It asks nobody and waits for nobody. It runs as the user hacluster.
"""

from __future__ import annotations

import contextlib
import os
import socket
import time

from evernat.events import spool
from evernat.pacemaker import ocf
from evernat.pacemaker.names import Service
from evernat.util.log import one_line

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping


JOURNAL = "/run/systemd/journal/socket"
NOTICE, WARNING = 5, 4  # syslog's
AGENTS, WATCHER = ("eni", "eip"), "watch"  # how our resources begin
CANCELLED = "1"  # Pacemaker's status of an operation that it has called off
GROUP_UNIT = "/etc/systemd/system/evernat-group.service"  # there if hosts are replaced
LOST, JOINED = "host-lost", "host-joined"
FAILED, DEGRADED = "failed", "degraded"
ASK = "`sudo evernat status` there shows why"  # in a text until `deliver` knows the reason: no alert has it


class Event:
    """name: a word for programs. host: which one it is about. text: for people. service: empty if it is about none."""

    def __init__(self, name: str, host: str, text: str, is_bad: bool = False, service: str = "") -> None:
        self.name = name
        self.host = host
        self.text = text
        self.is_bad = is_bad
        self.service = service


def read_alert(environ: Mapping[str, str]) -> Event | None:
    """What Pacemaker's alert means; None for what is everyday business."""
    alert = {
        name: environ.get(f"CRM_alert_{name}", "") for name in ("kind", "node", "desc", "task", "rsc", "rc", "status")
    }
    kind, host = alert["kind"], alert["node"]
    if kind == "node":
        if alert["desc"] == "lost":
            replaced = ". Unless it comes back by itself, AWS replaces it" if os.path.exists(GROUP_UNIT) else ""
            return Event(LOST, host, f"{host} is lost: it has left the cluster{replaced}", True)
        return Event(JOINED, host, f"{host} is in the cluster")
    if kind == "fencing":
        is_bad = alert["rc"] != "0"
        return Event("fencing-failed" if is_bad else "fenced", host, f"fencing: {alert['desc']}", is_bad)
    return _of_operation(alert) if kind == "resource" else None


def _of_operation(alert: Mapping[str, str]) -> Event | None:
    host, task, resource = alert["node"], alert["task"], alert["rsc"]
    agent, _unused, name = resource.partition("-")
    serves, service = agent in AGENTS, name if agent in (*AGENTS, WATCHER) else ""
    whom = Service(service).whom
    if alert["status"] == CANCELLED:
        return None
    is_probe = task == "monitor" and alert["rc"] == str(ocf.OCF_NOT_RUNNING)
    if alert["rc"] == str(ocf.OCF_DEGRADED):
        return Event(DEGRADED, host, f"{resource} on {host} serves, but needs attention: {ASK}", True, service)
    if alert["rc"] != "0" or alert["status"] not in ("0", ""):
        if is_probe and not serves:
            return None
        return Event(FAILED, host, f"{task} of {resource} failed on {host}: {ASK}", True, service)
    if serves and task in ("start", "migrate_from"):
        return Event("serves", host, f"{host} serves {whom}", service=service)
    if serves and task == "stop":
        return Event("gave-up", host, f"{host} has given {whom} up", service=service)
    return None


def handle_alert(environ: Mapping[str, str]) -> int:
    """The alert agent: journal, and spool. Always 0: Pacemaker could do nothing about it."""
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
    # Each host hears of a host that comes or goes, that one itself too: the other one tells.
    if event.name in (LOST, JOINED) and event.host == settings.get("host"):
        return 0
    known = {
        "pair": settings.get("pair"),
        "at": int(at),
        "event": event.name,
        "host": event.host,
        **service,
        "text": event.text,
    }
    spool.enqueue_for_all(known, settings)
    return 0


def to_journal(fields: Mapping[str, str]) -> None:
    """By the journal's own protocol. Never waits: a stuck journal holds nothing up."""
    lines = "".join(f"{name}={one_line(value)}\n" for name, value in fields.items())
    with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
        sender.setblocking(False)
        sender.sendto(lines.encode(errors="replace"), JOURNAL)

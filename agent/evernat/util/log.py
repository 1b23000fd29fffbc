# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write structured key=value log lines to syslog.

The Pacemaker (OCF) resource agents use this instead of `logging`, which is slow to import.
"""

from __future__ import annotations

import contextlib
import os
import socket
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any


MAX_REASON_CHARS = 200  # limit for an OCF exit reason, and for the syslog tag
MAX_LINE_CHARS = 1500

_PRIORITIES = {"error": 3, "warning": 4, "notice": 5, "info": 6, "debug": 7}
_FACILITIES = {"user": 1, "daemon": 3, **{f"local{n}": 16 + n for n in range(8)}}


class Log:
    """A logger that writes to syslog, or to stderr on a terminal.

    It honors HA_LOGFACILITY and HA_debug like other OCF agents. It never blocks, because a stuck journal must not
    delay stopping a resource.
    """

    def __init__(self, tag: str, environ: Mapping[str, str], device: str = "/dev/log") -> None:
        self.tag = one_line(tag)[:MAX_REASON_CHARS]
        self.debug_on = environ.get("HA_debug", "0").strip() not in ("", "0")
        name = environ.get("HA_LOGFACILITY") or "daemon"
        self.facility = _FACILITIES.get(name)  # None for "none"
        self.device = device

    def __call__(self, level: str, **fields: Any) -> None:
        if level == "debug" and not self.debug_on:
            return
        line = " ".join(f"{key}={quote(value)}" for key, value in fields.items() if value is not None)[:MAX_LINE_CHARS]
        if sys.stderr.isatty():
            sys.stderr.write(f"{self.tag}: {level}: {line}\n")
        elif self.facility is not None:
            self._send(f"<{self.facility * 8 + _PRIORITIES[level]}>{self.tag}[{os.getpid()}]: {line}")

    def _send(self, message: str) -> None:
        # Syslog may be down or overloaded. The OCF exit reason still reports a failure.
        with contextlib.suppress(OSError), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
            sender.setblocking(False)
            sender.sendto(message.encode(errors="replace"), self.device)


def quote(value: object) -> str:
    """Format a log value on one line, quoted if necessary."""
    text = f"{value:.3f}" if isinstance(value, float) else one_line(str(value))
    if text and not any(char in text for char in ' "='):
        return text
    return '"' + text.replace('"', "'") + '"'


def one_line(text: str) -> str:
    printable = text if text.isprintable() else "".join(char if char.isprintable() else " " for char in text)
    return " ".join(printable.split())

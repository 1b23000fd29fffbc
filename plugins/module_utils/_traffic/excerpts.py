# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Serve excerpts of the test client's record (see record.py) over HTTP.

The record grows by 1 MB a minute, and a NAT instance reads it every second. So a response has only the events from the
time `since` in the query, or those of the last seconds. Before them come the earlier events that have changed a state.

PRIVATE to the collection.
"""

from __future__ import annotations

import argparse
import bisect
import json
import threading
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, BinaryIO
from urllib.parse import parse_qs, urlsplit

RECENT_SECONDS = 10.0  # more than waiting.is_established() evaluates


class Excerpts:
    """An index of a growing record. It parses each line once."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._lock = threading.Lock()
        self._end = 0  # the offset after the last indexed line
        self._seconds = [0]  # each whole second that has an event
        self._offsets = [0]  # the offset of its first event
        self._states: dict[str, object] = {}
        self._changes: list[tuple[int, bytes]] = []  # the offset and line of each event that has changed a state

    def read(self, since: float | None) -> bytes:
        """Return the lines that are necessary to evaluate the traffic from that time on, or the current traffic."""
        with self._lock, self._path.open("rb") as file:
            self._catch_up(file)
            moment = self._seconds[-1] - RECENT_SECONDS if since is None else since
            start = self._offsets[max(0, bisect.bisect_right(self._seconds, moment) - 1)]
            file.seek(start)
            return b"".join(line for offset, line in self._changes if offset < start) + file.read(self._end - start)

    def _catch_up(self, file: BinaryIO) -> None:
        file.seek(self._end)
        for line in file:
            if not line.endswith(b"\n"):  # it is still being written
                break
            event = json.loads(line)
            if int(event["t"]) > self._seconds[-1]:
                self._seconds.append(int(event["t"]))
                self._offsets.append(self._end)
            state = _state_of(event)
            if not state.items() <= self._states.items():
                self._states.update(state)
                self._changes.append((self._end, line))
            self._end += len(line)


def _state_of(event: dict[str, Any]) -> dict[str, object]:
    """Return what an event shows that remains true until a later event changes it."""
    if event["kind"] == "flow" and event["event"] in ("opening", "open", "closed"):
        return {f"flow {event['flow']}": event["event"]}
    if event["kind"] == "udp":
        return {"source": event["seen"]}
    if event["kind"] == "icmp":
        return {"icmp": event["came"]}
    return {}


def create_server(record: Path, address: str, port: int) -> ThreadingHTTPServer:
    excerpts = Excerpts(record)

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            since = parse_qs(urlsplit(self.path).query).get("since")
            try:
                body = excerpts.read(float(since[0]) if since else None)
            except FileNotFoundError:  # the client has not started yet
                body = b""
            self.send_response(HTTPStatus.OK)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    return ThreadingHTTPServer((address, port), Handler)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("record", type=Path, help="the file that the client writes")
    parser.add_argument("address", help="the address to listen on")
    parser.add_argument("port", type=int)
    options = parser.parse_args()
    create_server(options.record, options.address, options.port).serve_forever()


if __name__ == "__main__":
    main()

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of `trial` that grow with its length: a node's poll of the test client, and the report."""

from __future__ import annotations

import argparse
import contextlib
import io
import json
import sys
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from lab.benchmark.growth.rows import Row, link_collection, timed
from plugins.module_utils._traffic import excerpts

MINUTES = (3, 30, 240)  # the default trial takes about 30, and a long one several hours
ROUND_SECONDS = 60  # since the fault
RESULTS = (12, 120, 1200)  # faults, times runs, times test clients
FLOWS = 21
SEEN = "198.51.100.7:40000"
POLL = """
import sys, urllib.request
sys.path.insert(0, ".")
from plugins.module_utils._impl.trial_traffic import evaluate
from plugins.module_utils._traffic.record import parse
direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
result = evaluate(parse(direct.open(sys.argv[1]).read().decode()), float(sys.argv[2]))
sys.exit(not result["settled"] or result["connections_alive"] != result["connections"])
"""
REPORT = """
import sys
sys.path.insert(0, sys.argv[1])
from ansible_collections.evernat.aws.plugins.plugin_utils._trial_report import report
traffic = {
    "outage_ms": 6000, "connections": 22, "connections_alive": 22, "died": [], "longest_pause_ms": 7000,
    "settled": True,
    "addresses": ["198.51.100.7"], "answers": [[0.0, 1.0, True], [1.01, 7.0, False], [7.01, 20.0, True]],
}
run = {"from": "nat-a", "to": "nat-b", "phases": {"associate": 1.0}, "traffic": traffic}
runs = [{**run, "fault": ("planned move", "reboot", "crash", "stop")[each % 4]} for each in range(int(sys.argv[2]))]
report(runs, {"name": "nat", "measured": "", "elastic_ips": traffic["addresses"], "ec2": {}, "answers": []})
"""


def measure(options: argparse.Namespace, folder: Path) -> Iterator[Row]:
    yield from _polls(options.runs, folder / "record.jsonl")
    link_collection(folder)
    for count in RESULTS:
        samples = [timed(sys.executable, "-I", "-S", "-c", REPORT, folder, str(count)) for _run in range(options.runs)]
        yield Row("`trial`, the report", f"{count:,} results", samples)


def _polls(runs: int, record: Path) -> Iterator[Row]:
    with excerpts.create_server(record, "127.0.0.1", 0) as server, record.open("w") as file:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for begin, end in zip((0, *MINUTES), MINUTES):
            for second in range(60 * begin, 60 * end):
                file.writelines(f"{json.dumps(event)}\n" for event in _events(second))
            file.flush()
            since = str(60 * end - ROUND_SECONDS)
            url = f"http://127.0.0.1:{server.server_port}/record.jsonl?since={since}"
            with contextlib.redirect_stderr(io.StringIO()):  # the server logs each request
                samples = [timed(sys.executable, "-I", "-S", "-c", POLL, url, since) for _run in range(runs)]
            yield Row("`trial`, one poll on a node", f"after {end} minutes", samples)
        server.shutdown()


def _events(second: int) -> Iterator[dict[str, Any]]:
    """Yield what the test client logs in one second."""
    for number in range(FLOWS):
        event = "alive" if second else "open"
        yield {"t": second, "kind": "flow", "flow": f"echo-{number}", "event": event, "last": second}
    for number in range(100 * second, 100 * second + 100):
        sent = number / 100
        yield {"t": sent + 0.001, "kind": "udp", "n": number, "sent": sent, "seen": SEEN}
        if number % 10 == 0:
            yield {"t": sent + 0.002, "kind": "tcp", "start": sent, "ok": True, "server": "192.0.2.1", "seen": SEEN}
            yield {"t": sent + 0.003, "kind": "flow", "flow": "echo-0", "event": "alive", "last": sent, "bytes": number}

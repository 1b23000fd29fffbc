# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Record the traffic of two clients while a playbook runs."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import replace

from lab.lab import Lab
from lab.vpc.traffic import Traffic, TrafficSettings
from plugins.module_utils._traffic.record import Record

LIMIT = 60.0  # seconds
# Light traffic, because it shares the CPU with playbooks.
FEW = TrafficSettings(udp_interval=0.05, tcp_interval=0.5, echo_flows=2, download_flows=2, bulk=False)
ALL_OF_FEW = (5, 5)
SILENCE = 40  # probes; they take longer than the longest pause of a live connection


def watched(lab: Lab, names: tuple[str, str], act: Callable[[], object]) -> list[Record]:
    """Return each client's record of the time during and after an action."""
    with ExitStack() as stack:
        clients = []
        for name in names:
            record = lab.state / f"{name}-{time.monotonic_ns()}.jsonl"
            traffic = Traffic(lab.fabric, record, name, replace(FEW, serve=name == names[0]))
            clients.append(stack.enter_context(traffic))
            traffic.start(time.monotonic() + LIMIT)
            traffic.wait_until_open(time.monotonic() + LIMIT)
        act()
        done = time.monotonic()
        for traffic in clients:
            traffic.wait_until_flowing(done + LIMIT, since=done, probes=SILENCE)
        return [traffic.stop() for traffic in reversed(clients)][::-1]  # the first client runs the servers

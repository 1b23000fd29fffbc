# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`takeovers.py NUMBER`: move the interface back and forth between two NAT hosts under traffic.

Before every second failover, conntrackd is restarted on the active host. Exits with an error if a connection stalls or
is not on the fast path.
"""

from __future__ import annotations

import json
import select
import subprocess
import sys
import time
from pathlib import Path

SECONDS = 60.0  # for each step
INTERVAL = 0.5
TOLD_SECONDS = 3.0  # by then a new conntrackd has told the other host what it found in the kernel
FOLDER = Path(__file__).parent
SERVER = "192.0.2.10"
BUSY = {"download": 19, "echo": 7, "exchange": 10}  # with the server's ports
IDLE = ("first idle", "second idle")


class Process:
    """A program beside this file, in a network namespace. It answers each line with a line."""

    def __init__(self, namespace, *argv):
        self.name = namespace
        with open(FOLDER / f"{namespace}.log", "w") as log:
            self.child = subprocess.Popen(
                ["ip", "netns", "exec", namespace, *argv],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
            )
        self.expect("ready")

    def ask(self, order):
        self.child.stdin.write(f"{order}\n")
        self.child.stdin.flush()
        return self.read()

    def read(self):
        if not select.select([self.child.stdout], [], [], SECONDS)[0]:
            raise SystemExit(f"{self.name} has not answered within {SECONDS:g} s")
        return self.child.stdout.readline().strip()

    def expect(self, answer, order=""):
        found = self.ask(order) if order else self.read()
        if found != answer:
            raise SystemExit(f"{self.name}: {order} ended with {found!r}, not {answer!r}\n{self.log_tail()}")

    def log_tail(self):
        return (FOLDER / f"{self.name}.log").read_text()[-2000:]


class Host(Process):
    def __init__(self, name):
        super().__init__(name, "sh", "-eu", FOLDER / "enter", name)

    def connections(self):
        return Path(f"/proc/{self.child.pid}/net/nf_conntrack").read_text()

    def diagnostics(self):
        clients = [line for line in self.connections().splitlines() if SERVER in line]
        return "\n".join([f"{self.name}:", *clients, json.loads(self.ask("dump")), self.log_tail()])

    def offloads(self):
        """Whether all that talk skip the rules."""
        offloaded = [line for line in self.connections().splitlines() if "[OFFLOAD]" in line]
        return all(any(f" dport={port} " in line for line in offloaded) for port in BUSY.values())

    def has_replica(self):
        """Whether it has all connections of the other one."""
        return len(json.loads(self.ask("replica"))) >= len(BUSY) + len(IDLE)


def wait_until(what, holds, *hosts):
    end = time.monotonic() + SECONDS
    while not holds():
        if time.monotonic() > end:
            seen = "\n".join(host.diagnostics() for host in hosts)
            raise SystemExit(f"{what}: not so after {SECONDS:g} s\n{seen}")
        time.sleep(INTERVAL)


class Client(Process):
    def __init__(self):
        super().__init__("client", "python3", FOLDER / "endpoints.py", "client", SERVER)

    def carried(self, order="tell"):
        return json.loads(self.ask(order))

    def all_live(self, names, order="tell"):
        """Returns what tells whether each of these connections has carried something since."""
        before = self.carried(order)

        def have_carried():
            now = self.carried()
            return all(now.get(name, 0) > before.get(name, 0) for name in names)

        return have_carried


def play(number):
    active, standby = Host("nat-a"), Host("nat-b")
    active.expect("0", "start")
    _server = Process("server", "python3", FOLDER / "endpoints.py", "server", SERVER)
    client = Client()
    for done in range(number + 1):
        if done:
            subprocess.run(["ip", "-n", active.name, "link", "set", "eni", "netns", "vpc"], check=True)
            active, standby = standby, active
            active.expect("0", "start")
        wait_until(f"takeover {done}: all connections live", client.all_live(BUSY), active, standby)
        wait_until(f"takeover {done}: they skip the rules", active.offloads, active)
        if done % 2:
            active.expect("0", "restart")
            time.sleep(TOLD_SECONDS)
        wait_until(f"takeover {done}: the standby has them all", standby.has_replica, active, standby)
        print(f"takeover {done}: {client.carried()}", flush=True)
    wait_until("idle connections live", client.all_live(IDLE, "speak"), active, standby)


play(int(sys.argv[1]))

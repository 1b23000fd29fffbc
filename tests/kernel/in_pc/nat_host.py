# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""One of two NAT hosts in network namespaces: run the watcher daemon and read commands from standard input.

`start` runs the agent's real start, with `ip link set` in place of EC2. `restart` restarts conntrackd. `replica` prints
the peer's connections once the watcher considers the replica complete. Parameters come from the environment, as with
Pacemaker, which does not run here.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from types import SimpleNamespace

sys.path.insert(0, os.path.realpath("/usr/lib/ocf/lib/evernat-current"))

from _evernat_core.api import MonotonicClock
from evernat.pacemaker.ocf import Call, Failure
from evernat.replication import markers
from evernat.replication.commit import Commit
from evernat.resources import start as resources_start
from evernat.resources.eni.agent import AGENT as ENI
from evernat.resources.eni.mover import EniMover
from evernat.util.deadline import Deadline
from evernat.watcher import daemon, heartbeat
from evernat.watcher.agent import AGENT as WATCH

SECONDS = 60.0


class Plugged(EniMover):
    """The interface's link waits in the VPC's network."""

    def is_ours(self):
        return False

    def take(self, fenced, until):
        subprocess.run(["ip", "-n", "vpc", "link", "set", "eni", "netns", str(os.getpid())], check=True)
        return SimpleNamespace(previous_instance_id=None, forced=False, phases={})


def log(level, **fields):
    print(level, *(f"{name}={value}" for name, value in fields.items()), file=sys.stderr, flush=True)


def call_of(agent):
    return Call("start", os.environ, agent.settings_of(os.environ), Deadline(SECONDS), log)


def start():
    """Run the start action in its own process, as Pacemaker does."""
    child = os.fork()
    if child:
        return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    tools = SimpleNamespace(
        clock=MonotonicClock(),
        commit=lambda log: Commit(log, data_path="/usr/local/sbin/evernat-router"),
        attrd=lambda *_: (True, ""),
        has_lost_a_host=lambda _seconds: True,
    )
    try:
        os._exit(resources_start.start(call_of(ENI), tools, Plugged))
    except Failure as failure:
        log("error", reason=failure.reason)
    finally:
        os._exit(1)


def restart():
    """As its unit does."""
    stop = "conntrackd -k; while conntrackd -s; do sleep 0.1; done; rm -f /run/conntrackd.lock"
    return subprocess.run(["sh", "-c", f"({stop}) >/dev/null 2>&1; exec conntrackd -d >&2"]).returncode


def replica():
    if not markers.is_replica_complete():
        return []
    return subprocess.run(["conntrackd", "-e"], capture_output=True, text=True).stdout.splitlines()


def dump():
    """Return conntrackd's caches and counters, for a failure report."""
    script = 'for option in -i -e -s "-s network"; do echo "conntrackd $option"; conntrackd $option; done'
    return f"replica complete: {markers.is_replica_complete()}\n{subprocess.getoutput(script)}"


COMMANDS = {"start": start, "restart": restart, "replica": replica, "dump": dump}

if os.fork() == 0:
    watch = call_of(WATCH)
    daemon._run_daemon(watch, heartbeat.HEARTBEAT_FILE.format(watch.settings.attribute))
print("ready", flush=True)
for order in sys.stdin:
    print(json.dumps(COMMANDS[order.strip()]()), flush=True)

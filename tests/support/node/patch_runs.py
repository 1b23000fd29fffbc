# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the patch loop on simulated nodes, which take turns in random order on a virtual clock."""

from __future__ import annotations

import random
from dataclasses import dataclass, field
from types import SimpleNamespace

from _evernat_core.maintenance_window import FIRST_MONDAY, WEEK, Window
from evernat.patching import loop, steps, turns
from evernat.state import patching
from evernat.state.patching import Progress

START, BOOT_SECONDS = FIRST_MONDAY + 2900 * WEEK, 90
SETTINGS = patching.Settings(Window(0, 3600), "needed", 600)


class Reboot(BaseException):
    """The end of the loop's process."""


@dataclass
class Node:
    name: str
    instance: str
    progress: Progress = field(default_factory=Progress)
    shown: Progress | None = None
    up_at: float = 0
    sleeps_until: float = 0
    has_updates: bool = True
    fault: str = ""  # what the update breaks: "boot", "kernel", "readiness" or "forwarding"
    has_path_failure: bool = False
    unready: str = ""  # a problem that any update without a fault fixes


class Cluster:
    """`homes` are the preferred nodes. Without any, the cluster has a floating ENI."""

    def __init__(self, monkeypatch, names, homes, seed):
        self.nodes = {name: Node(name, f"i-{name}") for name in names}
        self.holders = {home: home for home in homes} or {"eni": names[0]}
        self.now, self.random, self.events = START - 300, random.Random(seed), []
        self.obstacle, self.is_partitioned = "", False
        self.is_requested = self.fails_back = False
        self.settings = SETTINGS
        self.proofs = []
        clock = SimpleNamespace(time=lambda: self.now, sleep=self.pause)
        replacements = {
            loop: {"time": clock, "_view": self.view, "_take_request": self.take_request},
            loop.identity: {"read": lambda: SimpleNamespace(instance_id=self.node.instance)},
            loop.board: {
                "own_name": lambda: self.node.name,
                "read": lambda: {each.name: each.shown for each in self.members() if each.shown},
                "show": lambda progress: setattr(self.node, "shown", progress),
            },
            patching: {"SETTINGS_FILE": __file__, **self.storage()},
            steps: {
                "require_drained": lambda: None,
                **{name: getattr(self, name) for name in ("drain", "restart", "prove")},
                **self.package_steps(),
            },
        }
        for module, values in replacements.items():
            for name, value in values.items():
                monkeypatch.setattr(module, name, value)

    def members(self):
        return [self.node] if self.is_partitioned else [each for each in self.nodes.values() if each.up_at <= self.now]

    def storage(self):
        return {
            "read": lambda: self.node.progress,
            "write": lambda new: setattr(self.node, "progress", new),
            "is_on_disk": lambda: True,
        }

    def package_steps(self):
        return {
            "check": lambda boot, may_postpone: turns.Findings(self.node.has_updates),
            "find_restarts": lambda boot: steps.Restarts([], True),
            "install": self.install,
            "verify": self.verify,
        }

    def pause(self, seconds):
        self.node.sleeps_until = self.now + seconds

    def take_request(self):
        is_requested, self.is_requested = self.is_requested, False
        return is_requested

    def view(self, settings, own, shown):
        """A partition is no obstacle here, so that only the votes protect the nodes."""
        is_short = len(self.members()) < len(self.nodes) and not self.is_partitioned
        name, obstacle = self.node.name, self.obstacle or ("a node is lost" if is_short else "")
        active = {*self.holders.values()}
        view = turns.View(
            self.now, name, [*self.nodes], shown, active, name in self.holders, obstacle, self.node.unready, 600
        )
        to_repair = turns.node_to_repair(own, view)
        if any((each.has_path_failure or each.unready) and each.name != to_repair for each in self.members()):
            view = view._replace(obstacle=obstacle or "a node is not ready")
        is_scheduled = own.run == settings.window.last_start(own.run)
        return view._replace(has_path_failure=self.node.has_path_failure, is_scheduled=is_scheduled)

    def drain(self, name):
        names = [*self.nodes]
        for service, holder in self.holders.items():
            if holder == name:
                self.move(service, names[(names.index(name) + 1) % len(names)])

    def move(self, service, to):
        if self.holders[service] != to:
            self.holders[service] = to
            self.events.append(f"traffic to {to}")

    def install(self):
        assert all(each.up_at <= self.now for each in self.nodes.values()), "two nodes would be down"
        self.node.has_updates = False
        self.node.unready = "conntrackd does not run" if self.node.fault == "readiness" else ""
        self.events.append(f"patch {self.node.name}")
        return ""

    def verify(self, boot):
        if self.node.fault == "kernel":
            raise steps.StepError("has not booted its newest kernel")

    def restart(self, restarts):
        self.node.up_at, self.node.shown = float("inf") if self.node.fault == "boot" else self.now + BOOT_SECONDS, None
        raise Reboot

    def prove(self, name, is_home):
        self.proofs.append(name)
        self.node.has_path_failure = self.node.fault == "forwarding"
        if self.node.has_path_failure:
            raise steps.StepError("did not forward traffic")
        self.move(name if is_home else next(iter(self.holders)), name)

    def run(self, seconds=4000):
        """Return the results that the running nodes report."""
        for _round in range(seconds // 5):
            self.now += 5
            self.select(self.random.choice([*self.nodes.values()]))
            is_home = self.node.name in self.holders and self.node.up_at <= self.now
            if self.fails_back and is_home and not patching.suspends_failback():
                self.move(self.node.name, self.node.name)
            if max(self.node.up_at, self.node.sleeps_until) <= self.now:
                try:
                    loop._round(self.settings)
                except Reboot:
                    continue
        return {each.progress.last_result for each in self.nodes.values() if each.up_at <= self.now}

    def select(self, node):
        self.node = node

    def next_window(self):
        self.now = self.settings.window.next_start(self.now) - 60
        return self.run()

    def patched(self):
        return [each.removeprefix("patch ") for each in self.events if each.startswith("patch ")]

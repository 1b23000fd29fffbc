# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fake node from which a health snapshot is taken."""

from __future__ import annotations

import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from evernat.health import collector, needs_restart, peers, replacements, saved_config
from evernat.kernel import conntrack_stats, data_path, foreign_rules, netconfig
from evernat.pacemaker import commands, daemons
from evernat.state import findings, restarts
from evernat.watcher.checks import fast_path
from evernat.watcher.heartbeat import Heartbeat
from tests.support.node.recorded import CIB, MONITOR, ZONES_CIB, ZONES_MONITOR

LOST = MONITOR.replace('name="nat-b" id="2" online="true"', 'name="nat-b" id="2" online="false"')


STATISTICS = "cache external:\ncurrent active connections: 21\nUDP traffic\n80 Pckts sent 79 Pckts recv\n2 Error send"
TAKES = '<r><actions><rsc_action action="move" resource="eni" dest="nat-b"/></actions></r>'
LINKS = "nodeid: 2 reachable\n   LINK: 0 udp (10.0.1.4->10.0.1.5) enabled {} mtu: 1397\n"
BOTH_WAYS = {foreign_rules.INPUT, foreign_rules.OUTPUT}
ZONES = {" ".join(commands.CRM_MON_COMMAND): (0, ZONES_MONITOR), " ".join(commands.CIB): (0, ZONES_CIB)}


class Host:
    """A healthy active node. Tests change the results of its commands, its kernel and its watcher."""

    def __init__(self, patch: pytest.MonkeyPatch, folder: Path) -> None:
        self.folder = folder
        self.outputs: dict[str, tuple[int, str]] = {
            " ".join(commands.CRM_MON_COMMAND): (0, MONITOR),
            " ".join(commands.CIB): (0, CIB),
            " ".join(commands.NODE_NAME_COMMAND): (0, "nat-a\n"),
            " ".join(commands.SIMULATE_COMMAND): (0, TAKES),
            "corosync-cfgtool -n": (0, LINKS.format("connected")),
            **{f"crmadmin -S nat-{each}": (0, "S_NOT_DC") for each in "ab"},
            "conntrackd -s": (0, STATISTICS),
            "conntrackd -s runtime": (0, "netlink overrun: 4"),
            "conntrackd -s queue": (0, "queue rsqueue:\ncurrent elements: 3"),
        }
        self.serves = True
        self.faults: list[str] = []
        self.missing: list[str] = []
        self.watcher: int | None = 4711
        self.beat: Heartbeat | None = Heartbeat(time.monotonic() + 1, 0, 1, None, "active")
        self.is_outdated = False
        self.is_unchanged = False
        self.files: list[str] = []  # of the watchers that were asked for
        self.paths: list[tuple[str | None, str]] = []  # the command and the memory of each data path that was checked
        for name in ("PENDING_UPGRADES_FILE", "ELASTIC_IP_FILE", "INSTANCE_TYPE_FILE", "HOSTS_FILE"):
            patch.setattr(collector, name, str(folder / name))
        patch.setattr(saved_config, "CIB_FILE", str(folder / "CIB_FILE"))
        patch.setattr(findings, "FINDINGS_FILE", f"{folder}/{{0}}.{{1}}")
        stand_ins: dict[Any, dict[str, Any]] = {
            commands: {"begin": self.begin, "wait": lambda *_: True, "end": lambda asked, *more: self.outputs[asked]},
            netconfig: {
                "read_view": self.look,
                "is_stopped": lambda view, config: not (view.of is config and self.serves),
                "faults": lambda view, config: self.faults if view.of is config else [],
            },
            data_path.DataPath: {
                "is_unchanged": lambda path: self.is_unchanged,
                "missing": lambda path, deadline: self.check(path),
                "repair_warnings": lambda path: ["repaired 3 times"],
            },
            collector: {
                "lock_holder": lambda file: self.files.append(file) or self.watcher,
                "read_beat": lambda file: self.beat,
                "is_outdated": lambda file: self.is_outdated,
            },
            saved_config: {"own_macs": lambda: ["02:00:00:26:61:18"]},
            conntrack_stats: {
                "connections": lambda: (120, 65536),
                "capacity_warnings": lambda: ["full"],
                "dropped": lambda: {"drop": 4},
            },
            fast_path: {"why_off": lambda: "it lost packets", "yields_to": lambda: ["DOCKER-USER"]},
            peers: {"answers_ping": lambda address, mac: False},
            daemons: {"missing": lambda: ["pacemaker-fenced"]},
            needs_restart: {"reasons": lambda: ["a new kernel"]},
            restarts: {"waiting": lambda: ["corosync.service"]},
            replacements: {"uses_autoscaling": lambda: False},
            foreign_rules: {"blocking_chains": lambda hooks: ["a chain of others"] * ({*hooks} == BOTH_WAYS)},
        }
        for owner, functions in stand_ins.items():
            for name, function in functions.items():
                patch.setattr(owner, name, function)

    def begin(self, argv: list[str], takes_input: bool = False) -> str:
        assert takes_input == (argv == commands.SIMULATE_COMMAND)
        return " ".join(argv)

    def look(self, config: netconfig.LinkConfig) -> Any:
        if self.faults == ["unreadable"]:
            raise netconfig.HostError("the kernel's state could not be read")
        return SimpleNamespace(of=config)

    def check(self, path: data_path.DataPath) -> list[str]:
        self.paths.append((path.command, path.file))
        if self.missing == ["unknown"]:
            raise data_path.PathError("no answer within 5 s")
        return self.missing

    def write(self, name: str, text: str) -> None:
        (self.folder / name).write_text(text)

    def seen(self, *fields: str, is_root: bool = True) -> tuple[Any, ...]:
        (found,) = collector.take(is_root)
        return tuple(getattr(found, name) for name in fields)

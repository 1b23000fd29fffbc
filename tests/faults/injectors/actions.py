# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make a node's agent actions fail or hang, once or for as long as the fault lasts."""

from __future__ import annotations

import os
import resource
import uuid
from collections.abc import Iterator
from typing import Literal

from tests.faults.injectors.registry import injector
from tests.faults.scene import Scene

AGENTS = "/usr/lib/ocf/resource.d/evernat"
# Stands in for an agent's launcher. The fault is active while its marker exists.
WRAPPER = """#!/bin/sh
task=$1
[ "$task" != monitor ] || [ "${{OCF_RESKEY_CRM_meta_interval:-0}}" != 0 ] || task=probe
if [ "$task" = {task} ] && [ -e {marker} ]; then
    {once}
    {fault}
fi
exec {launcher} "$@"
"""
FAULTS = {
    "killed": "kill -KILL $$",
    "killed at its end": '{launcher} "$@"; kill -KILL $$',
    "hangs": "while [ -e {marker} ]; do sleep 0.5; done",
}


@injector
def action_fails(
    scene: Scene,
    instance: str,
    *,
    task: Literal["start", "stop", "migrate_to", "monitor", "probe"],
    how: Literal["killed", "killed at its end", "hangs"] = "killed",
    agent: Literal["nat", "watcher"] = "nat",
    once: bool = False,
) -> Iterator[None]:
    """Make every action of this kind fail, or only the next one."""
    path = f"{AGENTS}/{scene.agent if agent == 'nat' else 'watch'}"
    launcher = f"{path}.{uuid.uuid4().hex[:8]}"
    marker = f"{launcher}.active"
    fault = FAULTS[how].format(launcher=launcher, marker=marker)
    wrapper = WRAPPER.format(
        task=task, marker=marker, once=f"rm {marker}" if once else "", fault=fault, launcher=launcher
    )
    install = f'cp -p {path} {launcher} && touch {marker} && printf %s "$1" >{path}.new && chmod +x {path}.new'
    scene.pair.run(instance, "sh", "-c", f"{install} && mv {path}.new {path}", "sh", wrapper)
    try:
        yield
    finally:
        # If the one failure got the node fenced, the wrapper can stay: it has removed its own marker.
        is_fenced = once and not scene.lab.hosts[instance].is_on()
        if not is_fenced:
            # The launcher's copy stays, because an action that hangs runs it when it continues.
            restore = f"rm -f {marker} && cp -p {launcher} {path}.new && mv {path}.new {path}"
            scene.pair.run(instance, "sh", "-c", restore)


@injector
def monitor_rescheduled(scene: Scene, instance: str) -> Iterator[None]:
    """Make Pacemaker probe the NAT resource, and then schedule its monitor again."""
    node = scene.pair.name(instance)
    scene.pair.run(instance, "crm_resource", "--refresh", "--resource", scene.resource, "--node", node)
    yield


@injector
def agent_missing(scene: Scene, instance: str) -> Iterator[None]:
    """Remove the NAT resource's agent, as a broken deployment would."""
    path = f"{AGENTS}/{scene.agent}"
    scene.pair.run(instance, "mv", path, f"{path}.missing")
    try:
        yield
    finally:
        scene.pair.run(instance, "mv", f"{path}.missing", path)


@injector
def out_of_descriptors(scene: Scene, instance: str) -> Iterator[None]:
    """Leave Pacemaker's executor no file descriptor for an agent's pipes."""
    pid = scene.lab.hosts[instance].daemon_pid("pacemaker-execd")
    soft, hard = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (len(os.listdir(f"/proc/{pid}/fd")) + 1, hard))
    try:
        yield
    finally:
        resource.prlimit(pid, resource.RLIMIT_NOFILE, (soft, hard))


@injector
def out_of_processes(scene: Scene, instance: str) -> Iterator[None]:
    """Let the node start no process or thread."""
    host = scene.lab.hosts[instance]
    host.forbid_forks(True)
    try:
        yield
    finally:
        host.forbid_forks(False)

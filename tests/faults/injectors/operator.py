# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inject operator actions on the cluster and its systemd units."""

from __future__ import annotations

import json
import re
import xml.etree.ElementTree as ET
from collections.abc import Iterable, Iterator
from concurrent import futures
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from subprocess import CompletedProcess
from typing import Literal

from lab.cluster import wait_for
from lab.lab import CHECK_IP_NAME, LabError
from lab.vpc.fabric import SERVER_ADDRESSES
from tests.faults.injectors.registry import injector
from tests.faults.scene import Scene

PATH_TARGETS = f"{SERVER_ADDRESSES[0]}:80,{CHECK_IP_NAME}:443"
MOVE_SECONDS = 20
TOOLS = ("systemctl", "crm_attribute", "crm_resource", "crm_standby", "evernat-router")
UNIT_SECONDS = 120.0  # Pacemaker first stops its resources
OVERRIDE = "corosync-cmapctl -s quorum.cancel_wait_for_all u8 1"  # from the runbook
OTHER_KEY = """
cp --preserve /etc/corosync/authkey /etc/corosync/authkey.own
head -c 192 /dev/urandom | base64 --wrap=0 >/etc/corosync/authkey
"""
OWN_KEY = "mv /etc/corosync/authkey.own /etc/corosync/authkey"


@injector
def standby_mode(scene: Scene, instance: str) -> Iterator[None]:
    """Put the node into Pacemaker's standby mode until the end."""
    name, other = scene.pair.name(instance), scene.lab.peer(instance)  # use the peer, because this node may be fenced
    scene.pair.run(other, "crm_standby", "--node", name, "--update", "on")
    try:
        yield
    finally:
        scene.pair.run(other, "crm_standby", "--node", name, "--delete")


@injector
def planned_move(scene: Scene, *, head_start: float | None = None, fails: bool = False) -> Iterator[None]:
    """Run `evernat move` to the standby. Raise LabError if its exit code misreports the result.

    head_start: the next step begins so many seconds after EC2 has made the change, instead of after the command.
    fails: the command must exit with 1, which means that the switchover failed and NAT still works.
    """
    with ThreadPoolExecutor(1) as pool:
        move = pool.submit(_move, scene)
        if head_start is None:
            done = move.result()
            if (fails and done.returncode != 1) or (done.returncode == 0 and not scene.is_moved()):
                output = (done.stdout + done.stderr).strip()
                raise LabError(f"evernat move exited with {done.returncode}, and {scene.where()}: {output}")
        else:
            wait_for("EC2 has moved it", scene.is_moved, MOVE_SECONDS, scene.where)
            futures.wait([move], head_start)
        yield
        move.result()


def _move(scene: Scene) -> CompletedProcess[str]:
    move = ["evernat", "move", scene.pair.name(scene.standby), f"--service={scene.suffix.removeprefix('-')}"]
    return scene.lab.hosts[scene.holder].run([*move, f"--timeout={MOVE_SECONDS}"], timeout=MOVE_SECONDS + 120)


@injector
def maintenance(scene: Scene) -> Iterator[None]:
    """Put the cluster into maintenance mode until the end."""
    name = ("crm_attribute", "--name", "maintenance-mode")
    scene.pair.run(scene.standby, *name, "--update", "true")
    try:
        yield
    finally:
        scene.pair.run(scene.standby, *name, "--delete")


@injector
def wait(scene: Scene) -> Iterator[None]:
    """Inject nothing, and only wait for the step's condition."""
    yield


@injector
def advice(scene: Scene, instance: str) -> Iterator[None]:
    """Run each command that `evernat status` suggests on this node, in order."""
    said = json.loads(scene.pair.run(instance, "evernat", "status", "--json", check=False))
    for command in commands_in(trouble["remedy"] for trouble in said["troubles"]):
        scene.pair.run(instance, "sh", "-c", command, check=False)
    yield


def commands_in(remedies: Iterable[str]) -> list[str]:
    """Return the commands that change a node, except those with placeholders such as HOST."""
    found = [
        match
        for remedy in remedies
        for match in re.findall(rf"\brun ((?:{'|'.join(TOOLS)}) .*?)(?= on that node|[;,:]|$)", remedy)
    ]
    return [command for command in dict.fromkeys(found) if not re.search(r"\b[A-Z]{3,}\b", command)]


@injector
def unit_stopped(scene: Scene, instance: str, *, unit: str) -> Iterator[None]:
    """Stop a systemd unit, and start it at the end."""
    _systemctl(scene, instance, "stop", unit)
    try:
        yield
    finally:
        _systemctl(scene, instance, "start", unit)


@injector
def unit_stopped_everywhere(scene: Scene, *, unit: str) -> Iterator[None]:
    """Stop a unit on the standby and then on the holder. At the end, start both simultaneously."""
    for instance in (scene.standby, scene.holder):
        _systemctl(scene, instance, "stop", unit)
    try:
        yield
    finally:
        with ThreadPoolExecutor(2) as pool:
            for run in [pool.submit(_systemctl, scene, instance, "start", unit) for instance in scene.both]:
                run.result()


def _systemctl(scene: Scene, instance: str, verb: str, unit: str) -> None:
    scene.pair.run(instance, "systemctl", verb, unit, timeout=UNIT_SECONDS)


@injector
def parameter(scene: Scene, *, resource: Literal["nat", "watch"], name: str, value: str) -> Iterator[None]:
    """Change a resource parameter until the end."""
    with _parameter(scene, resource, name, value):
        yield


@contextmanager
def _parameter(scene: Scene, resource: str, name: str, value: str) -> Iterator[None]:
    resource = scene.resource if resource == "nat" else resource + scene.suffix
    change = ("crm_resource", "--resource", resource)
    before = scene.pair.run(scene.standby, *change, "--get-parameter", name, check=False).strip()
    scene.pair.run(scene.standby, *change, "--set-parameter", name, "--parameter-value", value)
    try:
        yield
    finally:
        back = ("--set-parameter", name, "--parameter-value", before) if before else ("--delete-parameter", name)
        scene.pair.run(scene.standby, *change, *back)


@injector
def quorum_override(scene: Scene, instance: str) -> Iterator[None]:
    """Tell a node to stop waiting for its peer, as an operator would who knows that the peer is dead."""
    scene.pair.run(instance, *OVERRIDE.split())
    yield


@injector
def wrong_key(scene: Scene, instance: str) -> Iterator[None]:
    """Rejoin with a different Corosync key, as after restoring the wrong backup, until the end."""
    _restart_with(scene, instance, OTHER_KEY)
    try:
        yield
    finally:
        _restart_with(scene, instance, OWN_KEY)


def _restart_with(scene: Scene, instance: str, key: str) -> None:
    scene.pair.run(instance, "sh", "-euc", key)
    for verb, unit in (("stop", "pacemaker"), ("restart", "corosync"), ("start", "pacemaker")):
        _systemctl(scene, instance, verb, unit)


@injector
def path_health(scene: Scene, *, holddown: int = 600) -> Iterator[None]:
    """Enable the watchers' probes of internet servers until the end."""
    with (
        _parameter(scene, "watch", "path_holddown", str(holddown)),
        _parameter(scene, "watch", "path_targets", PATH_TARGETS),
    ):
        yield


@injector
def start_timeout(scene: Scene, *, seconds: int) -> Iterator[None]:
    """Set the timeout of the resource's start operation until the end."""
    query = ("cibadmin", "--query", "--xpath", "//primitive[@id='eni']//op[@name='start']")
    operation = ET.fromstring(scene.pair.run(scene.standby, *query))
    before = operation.get("timeout", "")
    _set_timeout(scene, operation, f"{seconds}s")
    try:
        yield
    finally:
        _set_timeout(scene, operation, before)


def _set_timeout(scene: Scene, operation: ET.Element, timeout: str) -> None:
    operation.set("timeout", timeout)
    text = ET.tostring(operation, encoding="unicode")
    scene.pair.run(scene.standby, "cibadmin", "--modify", "--scope", "resources", "--xml-text", text)

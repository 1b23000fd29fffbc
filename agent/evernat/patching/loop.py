# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Main loop of evernat-patch.service. A timer starts it every minute, and it exits unless a run is open."""

from __future__ import annotations

import contextlib
import os
import time

from _evernat_core.apt import PackageError, Postponed
from evernat.health import collector, snapshot
from evernat.patching import board, obstacles, runs, steps, turns
from evernat.state import change_marker, identity, patching, path_failure
from evernat.state.patching import FAILED, REJOINING, STARTED, Progress, Settings

REQUEST_FILE = "/run/evernat-patch-request"  # created by `evernat patch --now`
POLL_SECONDS, RETRY_SECONDS = 5.0, 60.0


def main() -> int:
    while (settings := patching.read_settings()) and _round(settings):
        time.sleep(POLL_SECONDS)
    return 0


def _round(settings: Settings) -> bool:
    """Take at most one step. Return whether the run is still open."""
    own, known = patching.read(), identity.read()
    if known:
        own = runs.for_instance(own, known.instance_id)
    elif not (own.is_open and own.stage in STARTED):  # the cluster has not started since the boot
        return False
    name, shown = board.own_name(), board.read()
    peers = {other: each for other, each in shown.items() if other != name}
    own = runs.learn_result(own, peers)
    if name:
        own = runs.begin_if_due(own, peers, settings.window, time.time(), _take_request())
    if not own.is_open:
        _record(own)
        return False
    view = _view(settings, own, shown)
    own, action = turns.decide(own, view)
    _record(own)
    try:
        _record(_act(action, own, view, settings))
    except (PackageError, steps.StepError) as error:
        own = patching.read()  # the action may have made progress
        reason = f"{view.name} {error}"
        if action == turns.CHECK or isinstance(error, Postponed):
            _record(turns.postpone(own, reason))
            time.sleep(RETRY_SECONDS)
        else:
            _record(runs.end(own, FAILED, reason))
    return True


def _take_request() -> bool:
    with contextlib.suppress(FileNotFoundError):
        os.unlink(REQUEST_FILE)
        return True
    return False


def _view(settings: Settings, own: Progress, shown: dict[str, Progress]) -> turns.View:
    snapshots = collector.take(is_root=True)
    name = snapshots[0].name or os.uname().nodename
    hosts = snapshot.hosts_of(snapshots)
    members = {each: shown[each] for each, host in hosts.items() if host.online and each in shown}
    is_deploying = change_marker.is_set() or patching.is_held()
    view = turns.View(
        now=int(time.time()),
        name=name,
        nodes=[*hosts],
        shown=members,
        active=obstacles.active_nodes(snapshots),
        is_home=any(seen.service.name == name for seen in snapshots),
        obstacle="",
        unready=obstacles.of_this_node(snapshots),
        boot_timeout=settings.boot_timeout,
        has_path_failure=any(path_failure.read(seen.settings.service_id) for seen in snapshots if seen.settings),
        is_scheduled=own.run == settings.window.last_start(own.run),
    )
    return view._replace(obstacle=obstacles.of_cluster(snapshots, is_deploying, turns.node_to_repair(own, view)))


def _act(action: str, own: Progress, view: turns.View, settings: Settings) -> Progress:
    """Carry out an action, and return the progress after it. Raises PackageError or StepError."""
    if action == turns.CHECK:
        return turns.after_check(own, steps.check(settings.boot, turns.may_postpone(own, view.now)), view)
    if action == turns.INSTALL:
        return _install(own, view.name, settings.boot)
    if action == turns.VERIFY:
        steps.verify(settings.boot)
        return turns.after_turn(own)
    if action == turns.PROVE:
        steps.verify(settings.boot)
        steps.prove(view.name, view.is_home)
        return turns.after_turn(own._replace(is_unproven=False))
    return own


def _install(own: Progress, name: str, boot: str) -> Progress:
    if not patching.is_on_disk():
        raise Postponed("has no free disk space to record its progress")
    steps.drain(name)
    own = own._replace(is_unproven=True)
    _record(own)
    shortfall = steps.install()
    restarts = steps.find_restarts(boot)
    steps.require_drained()  # a peer may have failed meanwhile
    own = own._replace(stage=REJOINING, rejoining_since=int(time.time()), shortfall=own.shortfall or shortfall)
    _record(own)
    steps.restart(restarts)
    return own


def _record(progress: Progress) -> None:
    """Store and log the progress if it has changed, and show it to the peers."""
    before = patching.read()
    if patching.parse(patching.dump(progress)) != before or not patching.is_on_disk():
        patching.write(progress)
        if (text := _describe(patching.read())) != _describe(before):
            print(text, flush=True)
    board.show(progress)


def _describe(progress: Progress) -> str:
    if not progress.is_open:
        return ": ".join(filter(None, (f"Last patch run: {progress.last_result or 'none'}", progress.last_reason)))
    turn = f" It is the turn of {progress.turn}." if progress.turn else ""
    return f"Patch run: this node is {progress.stage}.{turn}{progress.waits_for and f' Waiting: {progress.waits_for}.'}"

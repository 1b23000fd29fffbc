# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide what this node does next in an open patch run, and whose turn it is. No I/O."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from evernat.patching import runs
from evernat.state.patching import (
    CHECKING,
    DONE,
    FAILED,
    INSTALLING,
    PENDING,
    PROVING,
    REJOINING,
    SKIPPED,
    STARTED,
    SUCCEEDED,
    Progress,
)

if TYPE_CHECKING:
    from collections.abc import Collection, Mapping, Sequence

# The actions, which steps.py carries out. VERIFY checks the patched node, and PROVE also gives it the traffic.
WAIT, CHECK, INSTALL, VERIFY, PROVE = "wait", "check", "install", "verify", "prove"
TURN_SECONDS = 3 * 3600  # longer than the timeouts of a node's steps together


class View(NamedTuple):
    """The cluster as this node sees it."""

    now: int
    name: str
    nodes: Sequence[str]  # all nodes, in the cluster's order
    shown: Mapping[str, Progress]  # what each member shows, including this node
    active: Collection[str]  # the nodes that carry traffic
    is_home: bool  # this node is the preferred one of an egress IP
    obstacle: str  # why no node may begin
    unready: str  # why this node could not take over
    boot_timeout: float
    has_path_failure: bool = False  # client traffic has failed on this node, and has not passed since
    is_scheduled: bool = False  # the window has begun the run, and not a user


class Findings(NamedTuple):
    """The result of this node's check for updates. `Progress` explains the last two fields."""

    has_updates: bool
    is_unfinished: bool = False  # an earlier installation has failed, or was interrupted
    shortfall: str = ""
    source_error: str = ""


class Decision(NamedTuple):
    """The progress to store and show, and the action that follows."""

    progress: Progress
    action: str = WAIT


def decide(own: Progress, view: View) -> Decision:
    if own.stage in STARTED:
        return _continue_own_turn(own, view)
    if own.turn not in ("", view.name) and (watched := _watch_turn(own, view)):
        return Decision(watched)
    nodes = {name: each for name, each in {**view.shown, view.name: own}.items() if each.run == own.run}
    if started := next((name for name, each in nodes.items() if each.stage in STARTED), ""):
        return Decision(_give_turn(own, started, view))
    if view.nodes and all(name in nodes and nodes[name].stage == DONE for name in view.nodes):
        return Decision(_conclude(own, nodes))
    if view.now >= own.until:
        reasons = (each.waits_for for each in nodes.values() if each.waits_for)
        return Decision(runs.end(own, SKIPPED, view.obstacle or next(reasons, "the window was too short")))
    if view.obstacle:
        return Decision(_wait(own, view.obstacle))
    if own.stage == CHECKING:
        return Decision(own, CHECK)
    return _take_turns(own, nodes, view)


def after_check(own: Progress, found: Findings, view: View) -> Progress:
    """Record the findings. A node that an installation may repair counts as unproven, so that it goes first."""
    is_broken = bool(view.unready) or view.has_path_failure
    is_unproven = own.is_unproven or found.is_unfinished or (is_broken and found.has_updates)
    return own._replace(
        stage=PENDING if found.has_updates or is_unproven else DONE,
        is_unproven=is_unproven,
        has_updates=found.has_updates,
        shortfall=found.shortfall,
        source_error=found.source_error,
        waits_for="",
    )


def after_turn(own: Progress) -> Progress:
    return _wait(own._replace(stage=DONE), "")


def postpone(own: Progress, reason: str) -> Progress:
    """Give up the turn, and begin again with the check."""
    return _wait(own._replace(stage=CHECKING), reason)


def may_postpone(own: Progress, now: int) -> bool:
    """Return whether to wait for a mirror. The second half of the window is for the updates that are available."""
    return now < (own.run + own.until) / 2


def node_to_repair(own: Progress, view: View) -> str:
    """Return the standby whose problems are no obstacle, because an update may be their fix, or an empty string.

    Any standby may check for updates. If it is broken and finds some, it gets the next turn. So does the standby that
    a failed run has left behind.
    """
    standbys = [name for name in reversed(view.nodes) if name in view.shown and name not in view.active]
    for name in standbys:
        node = view.shown[name]
        has_joined = node.run == own.run
        if not node.is_unproven or (has_joined and node.stage == DONE):
            continue
        if own.suspects_updates or (has_joined and node.has_updates):
            return name
    return view.name if own.stage == CHECKING and view.name in standbys else ""


def _conclude(own: Progress, nodes: Mapping[str, Progress]) -> Progress:
    """End a run in which all nodes are done."""
    for name, node in sorted(nodes.items()):
        if node.shortfall:
            return runs.end(own, SKIPPED, f"{name} {node.shortfall}")
    return runs.end(own, SUCCEEDED)


def _take_turns(own: Progress, nodes: Mapping[str, Progress], view: View) -> Decision:
    """Name the next node, once all know their updates. A patched node goes first, and then the standbys."""
    if silent := [name for name in view.nodes if name not in nodes]:
        return Decision(_wait(own, f"{' and '.join(silent)} did not take part: see journalctl -u evernat-patch there"))
    pending = [name for name in reversed(view.nodes) if nodes[name].stage == PENDING]
    if not pending or any(each.stage == CHECKING for each in nodes.values()):
        return Decision(_wait(own, ""))
    first = min(pending, key=lambda name: (not nodes[name].is_unproven, name in view.active))
    # Its own vote counts only as the peers see it. Otherwise two nodes could each act on the other's last vote.
    is_agreed = all(name in view.shown and view.shown[name].turn == first for name in view.nodes)
    own = _give_turn(own, first, view)
    if first != view.name or not is_agreed:
        return Decision(own)
    own = own._replace(was_unready=bool(view.unready))
    if own.has_updates:
        return Decision(own._replace(stage=INSTALLING), INSTALL)
    if view.has_path_failure and view.is_scheduled:  # the same test would cost the same downtime each week
        return Decision(runs.end(own, FAILED, f"{view.name} has failed to forward, and has no update that could help"))
    return Decision(own._replace(stage=REJOINING, rejoining_since=view.now))


def _continue_own_turn(own: Progress, view: View) -> Decision:
    if own.stage == INSTALLING:
        return Decision(runs.end(own, FAILED, f"{view.name} was interrupted while it installed updates"))
    if view.unready:
        if view.now - own.rejoining_since < view.boot_timeout:
            return Decision(own)
        when = ", and was not ready before this run either" if own.was_unready else " after its updates"
        return Decision(runs.end(own, FAILED, f"{view.name} could not take over{when}: {view.unready}"))
    if any(name not in view.shown for name in view.nodes) and view.now - own.rejoining_since < view.boot_timeout:
        return Decision(own)
    has_successor = any(each.run == own.run and each.stage == PENDING for each in view.shown.values())
    needs_proof = view.is_home or has_successor or view.name in view.active or view.has_path_failure
    if needs_proof:
        return Decision(own._replace(stage=PROVING), PROVE)
    return Decision(own, VERIFY)  # with a floating ENI, another switchover would be downtime


def _watch_turn(own: Progress, view: View) -> Progress | None:
    """Return the progress while a peer has the turn, or after it has failed. None if the turn is open again."""
    peer, name = view.shown.get(own.turn), own.turn
    if peer is None:
        since = own.absent_since or view.now
        if view.now - since < view.boot_timeout:
            return own._replace(absent_since=since)
        return runs.end(own, FAILED, f"{name} has not returned within {view.boot_timeout:.0f} s after it was patched")
    if peer.instance != own.turn_instance:
        return runs.end(own, FAILED, f"{name} did not return after it was patched, and was replaced")
    if peer.stage not in STARTED or not peer.is_open:
        return None
    if view.now - own.turn_since > TURN_SECONDS:
        return runs.end(own, FAILED, f"{name} is stuck: it is still {peer.stage}")
    return own._replace(absent_since=0)


def _give_turn(own: Progress, name: str, view: View) -> Progress:
    if own.turn == name:
        return own
    instance = view.shown[name].instance if name != view.name else own.instance
    return own._replace(waits_for="", turn=name, turn_instance=instance, turn_since=view.now, absent_since=0)


def _wait(own: Progress, reason: str) -> Progress:
    return own._replace(waits_for=reason, turn="", turn_instance="", turn_since=0, absent_since=0)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide when a patch run begins and ends on this node. No I/O.

`own` is this node's progress, and `peers` has that of the other members, by name.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from evernat.state.patching import CHECKING, RESULTS, Progress

if TYPE_CHECKING:
    from collections.abc import Mapping

    from _evernat_core.maintenance_window import Window


def for_instance(own: Progress, instance_id: str) -> Progress:
    """Discard the progress of the instance from whose image this one was launched."""
    return own if own.instance == instance_id else Progress(instance_id)


def learn_result(own: Progress, peers: Mapping[str, Progress]) -> Progress:
    """Adopt the newest result, and of one run the worst. It ends that run here too."""

    def rank(each: Progress) -> tuple[int, int]:
        return each.last_run, RESULTS.index(each.last_result) if each.last_result in RESULTS else -1

    nodes = [own, *peers.values()]
    newest = max(nodes, key=rank)
    # Progress.succeeded_at adds the newest run if its worst result is a success, so only earlier ones are merged.
    successes = [each.last_success for each in nodes]
    successes += [each.succeeded_at for each in nodes if each.last_run < newest.last_run]
    own = own._replace(
        last_run=newest.last_run,
        last_result=newest.last_result,
        last_reason=newest.last_reason,
        last_success=max(successes),
        last_failure=max(each.failed_at for each in nodes),
    )
    return close(own) if own.is_open and own.run <= own.last_run else own


def begin_if_due(
    own: Progress, peers: Mapping[str, Progress], window: Window, now: float, is_requested: bool
) -> Progress:
    """Join a peer's run, or begin one on request or in the window."""
    if own.is_open and own.turn:
        return own
    latest = max(own.run, own.last_run)
    newer = [each for each in peers.values() if each.is_open and each.run > latest]
    if newer:
        newest = max(newer, key=lambda each: each.run)
        return _begin(own, newest.run, newest.until)
    if own.is_open:
        return own
    if is_requested:
        return _begin(own, max(int(now), latest + 1), int(now) + window.seconds)
    start = window.last_start(now)
    if latest < start and now < start + window.seconds:
        return _begin(own, start, start + window.seconds)
    return own


def _begin(own: Progress, run: int, until: int) -> Progress:
    return close(own)._replace(run=run, until=until, is_open=True, stage=CHECKING, has_updates=False, shortfall="")


def end(own: Progress, result: str, reason: str = "") -> Progress:
    ended = close(own)._replace(last_success=own.succeeded_at, last_failure=own.failed_at)
    return ended._replace(last_run=own.run, last_result=result, last_reason=reason)


def close(own: Progress) -> Progress:
    return own._replace(is_open=False, waits_for="", turn="", turn_instance="", turn_since=0, absent_since=0)

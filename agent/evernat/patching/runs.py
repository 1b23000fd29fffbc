# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide when a patch run begins and ends on this node. No I/O.

`own` is this node's progress, and `peers` has that of the other members, by name.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from evernat.state.patching import CHECKING, DONE, FAILED, RESULTS, Progress

if TYPE_CHECKING:
    from collections.abc import Mapping

    from _evernat_core.maintenance_window import Window

CATCH_UP_SECONDS = 1800  # how long a new instance waits for the cluster to be ready for its updates


def for_instance(own: Progress, instance_id: str) -> Progress:
    """Discard the progress of the instance from whose image this one was launched."""
    return own if own.instance == instance_id else Progress(instance_id, is_new=True)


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
    own: Progress, peers: Mapping[str, Progress], name: str, window: Window, now: float, is_requested: bool
) -> Progress:
    """Join a peer's run, or begin one: on request, in the window, or for this new instance to catch up."""
    if own.is_open and own.turn:
        return own
    latest, start = max(own.run, own.last_run), window.last_start(now)
    newer = [each for each in peers.values() if each.is_open and each.run > latest]
    if newer:
        run = max(newer, key=lambda each: each.run)
        return _begin(own, name, run.run, run.until, run.only)
    if own.is_open:
        return own
    if is_requested:
        return _begin(own, name, max(int(now), latest + 1), int(now) + window.seconds)
    if latest < start and now < start + window.seconds:
        return _begin(own, name, start, start + window.seconds)
    # After a failure, the same updates could break each replacement in turn.
    if own.is_new and peers and own.last_run and not own.suspects_updates:
        return _begin(own, name, max(int(now), latest + 1), int(now) + CATCH_UP_SECONDS, only=name)
    return own


def _begin(own: Progress, name: str, run: int, until: int, only: str = "") -> Progress:
    takes_part = only in ("", name)
    begun = close(own)._replace(run=run, until=until, is_open=True, only=only, has_updates=False, shortfall="")
    return begun._replace(stage=CHECKING if takes_part else DONE, is_new=own.is_new and not takes_part)


def end(own: Progress, result: str, reason: str = "") -> Progress:
    """End the run. That of a new instance is recorded only if it fails, because the next window does the same."""
    if own.only and result != FAILED:
        return close(own)
    ended = close(own)._replace(last_success=own.succeeded_at, last_failure=own.failed_at)
    return ended._replace(last_run=own.run, last_result=result, last_reason=reason)


def close(own: Progress) -> Progress:
    return own._replace(is_open=False, waits_for="", turn="", turn_instance="", turn_since=0, absent_since=0)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decide each step with which a failover takes the Elastic IP. No I/O: takeover_loop.py makes the calls.

A node reads the association, checks that the peer is not active, and writes. If the read is proven fresh, one
call moves the address. Otherwise two calls do, as a compare-and-swap. After an error, the node begins with another
read. docs/development/protocol.md has the reasons for the rules.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError
from _evernat_core.eni_move import MoveError
from evernat.pacemaker import membership
from evernat.resources.eip.association import FOREIGN, OUTSIDE_CLUSTER_MESSAGE, UNASSOCIATED, WITH_PEER
from evernat.resources.eip.renewals import PEEK_SECONDS

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.resources.eip.association import Association

# The steps.
BEGIN = "begin"
READ = "read"  # a plain read, which may be stale
READ_FRESH = "read fresh"  # write a mark, and read until it appears
READ_WITHOUT_MARK = "read without a mark"  # a plain read, because the mark has failed
PING = "ping"  # ask whether the peer is active
CHECK_MEMBERSHIP = "check membership"  # ask whether the peer has been a cluster member during this start
REASSOCIATE = "reassociate"  # take the Elastic IP from wherever it is
DISASSOCIATE = "disassociate"  # remove only the association that was read
ASSOCIATE = "associate"  # fails unless the Elastic IP is free
CONFIRM = "confirm"  # check by a write that the Elastic IP is here
DONE = "done"
FAILED = "failed"
AFTER_READS = (PING, CHECK_MEMBERSHIP, REASSOCIATE, DISASSOCIATE, ASSOCIATE, CONFIRM)

# The peer's state when the start began.
SILENT = "silent"  # it does not reply at all
STOPPED = "stopped"  # it is a cluster member, so Pacemaker has stopped NAT there
SPLIT = "split"  # it replies on its primary address, but is outside this node's Corosync partition

REREAD_INTERVAL = 0.2  # seconds before a possibly stale read is repeated
READ_VALID_SECONDS = 3.0  # a read justifies a write only for this long, because the peer may write a claim meanwhile
CLAIM_WAIT_SECONDS = membership.POLL_SECONDS + 1.0  # time for the peer to detect a Corosync partition and claim


class Reading(NamedTuple):
    """The latest response of DescribeAddresses."""

    seen: Association
    location: str  # see Association.location
    is_here: bool  # on this node's address and its present ENI
    age: float  # the seconds since the response
    is_marked: bool  # it has a recent mark of this node, which proves it fresh
    is_claimed: bool  # the peer had a valid claim at the time that it reflects


class View(NamedTuple):
    """What this node knows after a step."""

    error: ApiError | None  # of that step
    peer_answers: bool  # the result of the latest PING
    is_peer_member: bool  # the result of the latest CHECK_MEMBERSHIP
    reading: Reading
    peer: str
    is_fenced: bool
    trusts_mark: bool  # a mark by the watcher counts, because it has found no claim or the peer has stopped
    have_renewals_ended: bool  # see renewals.py
    has_api_errors: bool  # a call of this start was throttled or lost
    follows_failed_start: bool
    has_tried_long: bool  # long enough to give way to a peer that could start instead
    seconds_spent: float
    seconds_left: float
    backoff: Callable[[int], float]  # the delay after a number of failures


class State(NamedTuple):
    """The next step, and what later decisions need from earlier ones."""

    step: str = BEGIN
    delay: float = 0.0  # the seconds to wait before the step
    failure: MoveError | None = None  # with FAILED
    with_routes: bool = False  # with REASSOCIATE: write the routes at the same time
    accepts_stale_reads: bool = False  # any read counts, because none can be proven fresh
    has_read_after_errors: bool = False  # a fresh read has followed the first EC2 error
    first: Association | None = None  # the first read that counted. No other association is ever replaced.
    last_id: str = ""  # the association ID of the last read that counted
    must_swap: bool = False  # only the compare-and-swap may be used from now on
    may_renew_mark: bool = False  # each REASSOCIATE allows one renewal of an expired mark
    restarts: int = 0  # how often an error has led to another read
    retries: int = 0  # of the current write
    mark_error: ApiError | None = None  # why the latest READ_FRESH failed
    denial: ApiError | None = None  # with ASSOCIATE: IAM's refusal of the DISASSOCIATE before it


def decide(state: State, view: View) -> State:
    """Return the state with the step that follows `state.step`."""
    if view.error is not None:
        return _after_error(state, view, view.error)
    if state.step == BEGIN:
        return _read(state, view)
    if state.step in (READ, READ_FRESH, READ_WITHOUT_MARK):
        return _after_read(state, view)
    if state.step in (PING, CHECK_MEMBERSHIP):
        return _after_peer_check(state, view)
    if state.step == DISASSOCIATE:
        return _associate(state)
    return _go(state, DONE)


# --- reads


def _read(state: State, view: View, delay: float = 0.0) -> State:
    return _read_fresh(state, view, delay) if _has_new_errors(state, view) else _go(state, READ, delay)


def _read_fresh(state: State, view: View, delay: float = 0.0) -> State:
    if state.first is None and view.peer == SPLIT:
        delay = max(delay, CLAIM_WAIT_SECONDS - view.seconds_spent)
    return _go(state, READ_FRESH, delay)


def _has_new_errors(state: State, view: View) -> bool:
    return view.has_api_errors and _error_needs_fresh_read(state)


def _error_needs_fresh_read(state: State) -> bool:
    """Return whether an EC2 error calls for a fresh read. The first does, because it may have delayed a claim too."""
    return not (state.has_read_after_errors or state.accepts_stale_reads)


def _after_read(state: State, view: View) -> State:
    if state.step == READ and not _is_reliable(state, view):
        return _read_fresh(state, view)
    if state.step == READ_FRESH:
        state = state._replace(accepts_stale_reads=False, has_read_after_errors=view.has_api_errors)
    if state.step == READ_WITHOUT_MARK and state.mark_error is not None:
        # If only the mark fails, waiting for it could prevent the failover for good.
        if not (view.is_fenced or view.peer == STOPPED or view.have_renewals_ended):
            return _restart(state, view, state.mark_error)
        state = state._replace(accepts_stale_reads=True)
    return _evaluate(state, view)


def _is_reliable(state: State, view: View) -> bool:
    """Return whether a plain read counts. The watcher's mark saves the first one a write."""
    if state.accepts_stale_reads:
        return True
    if _has_new_errors(state, view):
        return False
    if state.first is not None:
        return True
    return view.trusts_mark and view.reading.is_marked and not view.reading.is_claimed and view.peer != SPLIT


def _evaluate(state: State, view: View) -> State:
    """Act on a read that counts."""
    reading, seen = view.reading, view.reading.seen
    first = state.first or seen
    is_repeated = seen.association_id == state.last_id
    state = state._replace(first=first, last_id=seen.association_id, retries=0)
    if reading.is_here:
        return _go(state, CONFIRM if state.accepts_stale_reads else DONE)
    if reading.location == UNASSOCIATED:
        return _associate(state)
    if seen.association_id == first.association_id:
        return _check_peer(state, view)
    if not is_repeated:  # a single read may be stale, and show an earlier holder
        return _read_later(state, view, REREAD_INTERVAL, "a second read of the association")
    # Without a mark, the watcher needs time to see the new association too, or the next start would replace it.
    delay = min(PEEK_SECONDS + 1.0, view.seconds_left) if state.accepts_stale_reads else 0.0
    return _fail(state, f"lost the race: {seen}", "LostRace", delay)


# --- the peer


def _check_peer(state: State, view: View, delay: float = 0.0) -> State:
    """Begin the checks that precede each attempt to end the association."""
    if view.reading.location == FOREIGN:
        return _yield(state, view, OUTSIDE_CLUSTER_MESSAGE)
    if view.is_fenced:
        return _take(state, view, delay)
    if view.reading.location == WITH_PEER:
        return _go(state, PING, delay)
    return _check_claim(state, view, delay)  # the Elastic IP is on an ENI that this node had earlier


def _after_peer_check(state: State, view: View) -> State:
    if state.step == PING:
        if view.peer_answers:
            return _yield(state, view, "that node answers probes, so it is active")
        return _check_claim(state, view)
    if view.peer == SPLIT and view.is_peer_member:  # it then withdraws its claim
        return _yield(state, view, "that node has rejoined the cluster, and may be active")
    if view.peer == STOPPED and not view.is_peer_member:
        return _yield(state, view, "that node has claimed it, so it is active")
    return _take(state, view)


def _check_claim(state: State, view: View, delay: float = 0.0) -> State:
    """Respect a claim, unless the peer has stopped and is still a member: a stop does not withdraw the claim."""
    if view.reading.is_claimed and view.peer != STOPPED:
        return _yield(state, view, "that node has claimed it, so it is active")
    if view.reading.is_claimed or view.peer == SPLIT:
        return _go(state, CHECK_MEMBERSHIP, delay)
    return _take(state, view, delay)


# --- writes


def _take(state: State, view: View, delay: float = 0.0) -> State:
    if view.reading.age > READ_VALID_SECONDS:
        return _restart(state, view, ApiError("Timeout", "the association was read too long ago"))
    if state.must_swap:
        return _go(state, DISASSOCIATE, delay)
    if view.reading.is_marked and not state.accepts_stale_reads:
        return _reassociate(state, view, delay)
    if state.may_renew_mark:  # the compare-and-swap could free the address, and then fail as the reassociation did
        return _read_fresh(state._replace(may_renew_mark=False), view, delay)
    return _go(state._replace(must_swap=True), DISASSOCIATE, delay)


def _reassociate(state: State, view: View, delay: float) -> State:
    is_likely_to_fail = view.follows_failed_start or view.has_api_errors
    with_routes = view.reading.location == WITH_PEER and not is_likely_to_fail
    return _go(state._replace(with_routes=with_routes, may_renew_mark=True), REASSOCIATE, delay)


def _associate(state: State, denial: ApiError | None = None) -> State:
    return _go(state._replace(retries=0, denial=denial), ASSOCIATE)


# --- errors


def _after_error(state: State, view: View, error: ApiError) -> State:
    if state.step == READ_FRESH:
        return _go(state._replace(mark_error=error), READ_WITHOUT_MARK)
    if state.step == REASSOCIATE:
        return _after_failed_reassociation(state, view, error)
    if state.step == DISASSOCIATE:
        return _after_failed_disassociation(state, view, error)
    if state.step == ASSOCIATE:
        return _after_failed_association(state, view, error)
    return _restart(state, view, error)


def _after_failed_reassociation(state: State, view: View, error: ApiError) -> State:
    if error.stale:  # EC2 objects to the peer's association or instance, so that association must end first
        return _restart(state._replace(must_swap=True), view, error)
    return _take_again(state, view, error)


def _after_failed_disassociation(state: State, view: View, error: ApiError) -> State:
    # The association may be gone already, and EC2 may then deny the call. The next one fails if it is not.
    if error.code == UNAUTHORIZED_CODE:
        return _associate(state, denial=error)
    if error.lost or error.stale:
        return _associate(state)
    return _take_again(state, view, error)


def _take_again(state: State, view: View, error: ApiError) -> State:
    """Repeat a write that a busy EC2 has rejected. A read before each attempt would take the longest."""
    if error.busy and (view.is_fenced or not _error_needs_fresh_read(state)):
        delay = view.backoff(state.retries + 1)
        if delay < min(READ_VALID_SECONDS - view.reading.age, view.seconds_left):
            return _check_peer(state._replace(retries=state.retries + 1), view, delay)
    return _restart(state, view, error)


def _after_failed_association(state: State, view: View, error: ApiError) -> State:
    """Retry without another read, because NAT is down while the Elastic IP is free."""
    if error.busy or error.lost:
        delay = view.backoff(state.retries + 1)
        if delay < view.seconds_left:
            return _go(state._replace(retries=state.retries + 1), ASSOCIATE, delay)
    if error.stale and state.denial is not None:
        return _restart(state, view, state.denial)
    return _restart(state, view, error)


def _restart(state: State, view: View, error: ApiError) -> State:
    """Begin again with a read, if the error may pass."""
    if not (error.lost or error.busy or error.stale):
        return _fail(state, f"EC2 refused: {error}", error.code)
    if view.peer == STOPPED and view.has_tried_long and not error.stale:
        return _fail(state, f"EC2 is unavailable, and the peer may not need it: {error}", "Timeout")
    restarts = state.restarts + 1
    delay = 0.0 if error.stale and restarts == 1 else view.backoff(restarts)
    return _read_later(state._replace(restarts=restarts), view, delay, str(error))


def _read_later(state: State, view: View, delay: float, waits_for: str) -> State:
    if delay >= view.seconds_left:
        return _fail(state, f"gave up after {view.seconds_spent:.1f} s, waiting for {waits_for}", "Timeout")
    return _read(state, view, delay)


def _yield(state: State, view: View, reason: str) -> State:
    return _fail(state, f"{view.reading.seen}: {reason}", "HolderAlive")


def _fail(state: State, message: str, code: str, delay: float = 0.0) -> State:
    return _go(state._replace(failure=MoveError(message, code)), FAILED, delay)


def _go(state: State, step: str, delay: float = 0.0) -> State:
    return state._replace(step=step, delay=delay)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Move an Elastic Network Interface (ENI) between EC2 instances.

Shared by the eni_move module and the OCF agent: standard library only.

`move()` reads the ENI, gets the next step from eni_plan.py and executes it, until the wanted state is reached, the plan
refuses, or the deadline passes. Each write follows a fresh read, so an error or a lost response never causes a blind
retry. Only a throttled write is retried without a new read, because it changed nothing. `predict()` simulates a move
for check mode. All times are seconds on the given monotonic clock.

PRIVATE to the collection.
"""

from __future__ import annotations

import random
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple, Protocol

from .api import LOST_RESPONSE_CODES, UNAUTHORIZED_CODE, AdaptiveTimeout, ApiError, Clock, backoff
from .eni_plan import (
    MAX_READ_LAG_SECONDS,
    Attach,
    Attachment,
    Detach,
    Done,
    Interface,
    MoveHistory,
    Refuse,
    Step,
    Wait,
    Wanted,
    plan,
)

# Polling slows down during a wait: the interval is this fraction of the time since the last attach or detach call.
# A wait of 20 s then takes about 65 calls, and never more than 10 per second. That is within EC2's limit of 20 filtered
# Describe calls per second per account and region (burst 100).
POLL_FRACTION = 1 / 20
MIN_POLL_SECONDS, MAX_POLL_SECONDS = 0.1, 1.0  # seconds from the start of one read to the start of the next
POLL_JITTER = 0.1
MAX_READ_AGE_SECONDS = 30.0  # seconds for which a throttled write is retried without a new read
MAX_RETRY_DELAY_SECONDS = 1.0  # maximum seconds before a retry; short, because the NAT may be down meanwhile

DESCRIBE = "DescribeNetworkInterfaces"
ATTACH = "AttachNetworkInterface"
DETACH = "DetachNetworkInterface"


class Client(Protocol):
    """The EC2 calls that a move needs. Each takes a timeout in seconds and raises ApiError on failure."""

    def describe(self, interface_id: str, timeout: float) -> Interface:
        """Return the current state of the ENI."""

    def attach(self, interface_id: str, instance_id: str, device_index: int, timeout: float) -> str:
        """Attach an available ENI and return the attachment ID."""

    def detach(self, attachment_id: str, force: bool, timeout: float) -> None:
        """Detach an ENI by its attachment ID."""


class Action(NamedTuple):
    """The record of a write call. `result` is "ok", "predicted" or an error code."""

    action: str
    result: str
    instance_id: str
    attachment_id: str | None = None
    device_index: int | None = None
    force: bool | None = None

    @property
    def may_have_acted(self) -> bool:
        return self.result in LOST_RESPONSE_CODES or self.result in ("ok", "predicted")


class Outcome(NamedTuple):
    """The result of a completed move.

    interface, before: the last and the first read of the ENI.
    duration, phases: seconds. The phases are "describe" (until the first response), "detach" and "attach".
    """

    interface: Interface
    before: Interface
    actions: tuple[Action, ...]
    duration: float
    phases: Mapping[str, float]

    @property
    def previous_instance_id(self) -> str | None:
        return self.before.holder

    @property
    def forced(self) -> bool:
        return any(action.force and action.may_have_acted for action in self.actions)

    @property
    def changed(self) -> bool:
        return self.before.holder != self.interface.holder or any(action.may_have_acted for action in self.actions)


class MoveError(Exception):
    """The wanted state was not reached.

    code: EC2's, or Timeout, LostRace, NotHeldBy, HolderAlive, IndexTaken.
    last_seen: the last read, None if there was none; actions, phases, duration as in Outcome.
    """

    def __init__(
        self,
        reason: str,
        code: str,
        last_seen: Interface | None = None,
        actions: tuple[Action, ...] = (),
        duration: float = 0.0,
        phases: Mapping[str, float] | None = None,
    ) -> None:
        super().__init__(reason if last_seen is None else f"{reason}. Last seen: {last_seen}.")
        self.reason = reason
        self.code = code
        self.last_seen = last_seen
        self.actions = actions
        self.duration = duration
        self.phases = dict(phases or {})


def predict(interface: Interface, wanted: Wanted) -> tuple[Interface, tuple[Action, ...]]:
    """Simulate a move in which every call succeeds. Return the resulting ENI and the writes, or raise MoveError."""
    actions: list[Action] = []
    facts = MoveHistory(saw_from=wanted.from_instance_id is not None and wanted.from_instance_id == interface.holder)
    while True:
        step = plan(interface, wanted._replace(wait=True), facts)
        held = interface.held
        if isinstance(step, Refuse):
            raise MoveError(step.reason, step.code, interface)
        if isinstance(step, Attach):
            actions.append(
                Action(ATTACH, "predicted", str(wanted.instance_id), device_index=step.device_index, force=None)
            )
            new = Attachment("", str(wanted.instance_id), step.device_index, "attached")
            interface = interface._replace(status="in-use", attachment=new)
        elif isinstance(step, Detach) and held is not None:
            actions.append(
                Action(DETACH, "predicted", held.instance_id, step.attachment_id, held.device_index, step.force)
            )
            interface = interface._replace(status="available", attachment=None)
        elif isinstance(step, Wait) and held is not None and held.status == "attaching":
            interface = interface._replace(status="in-use", attachment=held._replace(status="attached"))
        elif isinstance(step, Wait):
            interface = interface._replace(status="available", attachment=None)
        else:
            return interface, tuple(actions)


def move(
    client: Client,
    clock: Clock,
    wanted: Wanted,
    deadline: float,
    on_event: Callable[[dict[str, Any]], None] | None = None,
    may_take: Callable[[Attachment], bool | str] | None = None,
    call_timeout: float = 3.0,
    rng: random.Random | None = None,
    seen: Interface | None = None,
    is_free: bool = False,
) -> Outcome:
    """Bring the ENI to the wanted state by `deadline` (a time on `clock`), or raise MoveError.

    on_event: receives a dictionary for every call and every decision.
    may_take: called with the attachment before each detach. Returns True to allow it, or else a reason or False.
    call_timeout: seconds per call. It grows while EC2 is slow (see CallTime).
    seen: the read on which the caller based its decision. A newer attachment is never detached.
    is_free: the ENI should be available, so attach before the first read. EC2 rejects that if it is in use.
    """
    mover = _Mover(client, clock, wanted, deadline, on_event, may_take, call_timeout, rng or random.Random())
    if is_free:
        mover.attach_without_read()
    return mover.run(seen)


class _Mover:
    def __init__(
        self,
        client: Client,
        clock: Clock,
        wanted: Wanted,
        deadline: float,
        on_event: Callable[[dict[str, Any]], None] | None,
        may_take: Callable[[Attachment], bool | str] | None,
        call_timeout: float,
        rng: random.Random,
    ) -> None:
        self.client = client
        self.clock = clock
        self.wanted = wanted
        self.deadline = deadline
        self.on_event = on_event or (lambda event: None)
        self.may_take = may_take or (lambda attachment: True)
        self.call_time = AdaptiveTimeout(call_timeout)
        self.rng = rng
        self.start = clock.now()
        self.facts = MoveHistory()
        self.first: Interface | None = None
        self.last: Interface | None = None
        self.actions: list[Action] = []
        self.errors: dict[str, int] = {}  # consecutive failures per action
        self.waiting_for = f"the first answer to {DESCRIBE}"
        self.write_at = self.start
        self.read_at = self.start  # when the last read was sent
        self.throttled = False
        self.begun: Interface | None = None  # the result of a move with wait=False if the last read fails
        self.reusable_read: Interface | None = None  # the read that preceded a throttled write
        self.first_at: float | None = None
        self.detach_began: float | None = None
        self.attach_began: float | None = None

    def attach_without_read(self) -> None:
        free = Interface(self.wanted.interface_id, "available")
        step = plan(free, self.wanted, self._current_facts())
        if isinstance(step, Attach):
            self._event("decision", step="attach", state=f"{free} (assumed without a read)", **_step_fields(step))
            self._attach(free, step)

    def run(self, seen: Interface | None) -> Outcome:
        if seen is not None:
            self.first = self.last = seen
            self._record_facts(seen)
        while True:
            interface = self._observe()
            if interface is None:
                continue
            step = plan(interface, self.wanted, self._current_facts())
            self._event("decision", step=type(step).__name__.lower(), state=str(interface), **_step_fields(step))
            if isinstance(step, Done):
                return self._outcome(interface)
            if isinstance(step, Refuse):
                spent = f" after waiting for {self.waiting_for}" if step.code == "Timeout" else ""
                raise self._error(step.reason + spent, step.code)
            if isinstance(step, Wait):
                self.waiting_for = f"{interface.interface_id}: {step.why}"
                self._pause(self._poll_delay(), step.until)
            elif isinstance(step, Detach):
                self._detach(interface, step)
            else:
                self._attach(interface, step)

    def _observe(self) -> Interface | None:
        """Read the ENI, or reuse the last read after a throttled write. Return None after a retryable error."""
        reusable_read, self.reusable_read = self.reusable_read, None
        if reusable_read is not None and self.clock.now() < self.read_at + MAX_READ_AGE_SECONDS:
            return reusable_read
        interface = self._read()
        if interface is not None:
            self._record_facts(interface)
        return interface

    def _read(self) -> Interface | None:
        """Read the ENI once. Return None after a retryable error."""
        self.read_at = self.clock.now()
        try:
            interface = self._call(DESCRIBE, lambda left: self.client.describe(self.wanted.interface_id, left))
        except ApiError as error:
            if not (error.lost or error.busy):
                raise self._error(_refused(DESCRIBE, error), error.code) from error
            if self.begun is not None:
                return self.begun
            self._back_off(DESCRIBE, error)
            return None
        self._record_read(interface)
        return interface

    def _record_read(self, interface: Interface) -> None:
        if self.first is None:
            self.first = interface
        if self.first_at is None:
            self.first_at = self.clock.now()
        self.last = interface

    def _detach(self, interface: Interface, step: Detach) -> None:
        held = interface.held
        if held is None or held.attachment_id != step.attachment_id:
            raise AssertionError("a detach names the attachment that was just read")
        answer = self.may_take(held)
        if answer is not True:
            why = answer if isinstance(answer, str) else "the holder must not be detached"
            raise self._error(f"{interface.interface_id} stays with {held.instance_id}: {why}", "HolderAlive")
        self._begin_detach_phase()
        action = Action(DETACH, "", held.instance_id, held.attachment_id, held.device_index, step.force)
        try:
            self._call(DETACH, lambda left: self.client.detach(step.attachment_id, step.force, left))
        except ApiError as error:
            # A denial after an accepted detach may mean that the attachment is gone and the read was stale.
            over = error.code == UNAUTHORIZED_CODE and held.attachment_id in self.facts.detaching_since
            if step.force and (error.lost or over):
                self._record_force(held.attachment_id, lost=True)
            self.reusable_read = interface if error.busy else None
            self._failed(action, error, retryable=over)
            return
        self._accepted(action)
        self._begin_grace(held.attachment_id)
        if step.force:
            self._record_force(held.attachment_id, lost=False)

    def _record_force(self, attachment_id: str, lost: bool) -> None:
        force_lost = {key: at for key, at in self.facts.force_lost.items() if key != attachment_id}
        if lost:
            force_lost[attachment_id] = self.clock.now()
        self._update_facts(forced=self.facts.forced | {attachment_id}, force_lost=force_lost)

    def _attach(self, interface: Interface, step: Attach) -> None:
        instance_id = str(self.wanted.instance_id)
        if self.attach_began is None:
            self.attach_began = self.clock.now()
        action = Action(ATTACH, "", instance_id, None, step.device_index)
        try:
            attachment_id = self._call(
                ATTACH,
                lambda left: self.client.attach(interface.interface_id, instance_id, step.device_index, left),
            )
        except ApiError as error:
            self.reusable_read = interface if error.busy else None
            self._attach_failed(action, step, error)
            return
        self._accepted(action._replace(attachment_id=attachment_id))
        self._update_facts(attach_accepted_at=self.clock.now(), attach_lost_at=None)
        if self.first is None:
            self.first, self.first_at = interface, self.start
        if not self.wanted.wait:
            attachment = Attachment(attachment_id, instance_id, step.device_index, "attaching")
            self.begun = interface._replace(status="in-use", attachment=attachment)

    def _attach_failed(self, action: Action, step: Attach, error: ApiError) -> None:
        now, lost_at = self.clock.now(), self.facts.attach_lost_at
        # An earlier attach whose response was lost may itself occupy the index or the instance's last ENI slot.
        perhaps_ours = lost_at is not None and now < lost_at + MAX_READ_LAG_SECONDS
        if error.lost:
            self._update_facts(attach_lost_at=now)
        if error.stale:
            self._update_facts(gone=frozenset())  # the stale read was the one that showed the ENI as available
        if error.index_taken and not perhaps_ours:
            self._index_taken(action, step, error)
            return
        full = error.index_taken or error.code == "AttachmentLimitExceeded"
        self._failed(action, error, retryable=full and perhaps_ours)

    def _index_taken(self, action: Action, step: Attach, error: ApiError) -> None:
        self._record(action, error.code)
        self._update_facts(taken_indexes=self.facts.taken_indexes | {step.device_index})
        if self.wanted.device_index is not None:
            reason = f"device index {step.device_index} of {self.wanted.instance_id} is taken"
            raise self._error(reason, "IndexTaken") from error

    def _accepted(self, action: Action) -> None:
        self.write_at = self.clock.now()
        self._record(action, "ok")

    def _failed(self, action: Action, error: ApiError, retryable: bool = False) -> None:
        """Record a failed write. Back off if the error is retryable, and raise MoveError otherwise."""
        self._record(action, error.code)
        if error.lost or error.busy or error.stale or retryable:
            self._back_off(action.action, error)
            return
        raise self._error(_refused(action.action, error), error.code) from error

    def _record(self, action: Action, result: str) -> None:
        self.actions.append(action._replace(result=result))

    def _record_facts(self, interface: Interface) -> None:
        """Record the facts from this read that later decisions need."""
        held = interface.held
        if self.facts.aimed_id is None:
            self._update_facts(aimed_id=held.attachment_id if held else "")
        if held is None:
            self._update_facts(gone=self.facts.gone | set(self.facts.detaching_since), seen_id=None, seen_reads=0)
            return
        if held.instance_id == self.wanted.from_instance_id:
            self._update_facts(saw_from=True)
        if held.status == "detaching" and held.attachment_id not in self.facts.detaching_since:
            self._begin_grace(held.attachment_id)
        in_a_row = self.facts.seen_reads if held.attachment_id == self.facts.seen_id else 0
        self._update_facts(seen_id=held.attachment_id, seen_reads=in_a_row + 1)

    def _begin_grace(self, attachment_id: str) -> None:
        self._update_facts(detaching_since={attachment_id: self.clock.now(), **self.facts.detaching_since})
        self._begin_detach_phase()

    def _begin_detach_phase(self) -> None:
        if self.detach_began is None:
            self.detach_began = self.clock.now()
            self.attach_began = None  # an earlier attach was refused, so the next one begins that phase

    def _update_facts(self, **changes: Any) -> None:
        self.facts = self.facts._replace(**changes)

    def _current_facts(self) -> MoveHistory:
        now = self.clock.now()
        return self.facts._replace(now=now, left=self.deadline - now)

    def _call(self, action: str, call: Callable[[float], Any]) -> Any:
        began = self.clock.now()
        left = self.deadline - began
        if left <= 0:
            raise self._timeout()
        try:
            answer = call(min(self.call_time.seconds, left))
        except ApiError as error:
            self._event(
                "call",
                action=action,
                result=error.code,
                message=error.message,
                request_id=error.request_id,
                seconds=self.clock.now() - began,
            )
            self.call_time.failed(error)
            raise
        took = self.clock.now() - began
        self.call_time.answered(took)
        self._event("call", action=action, result="ok", seconds=took)
        self.errors[action] = 0
        return answer

    def _back_off(self, action: str, error: ApiError) -> None:
        times = self.errors[action] = self.errors.get(action, 0) + 1
        self.throttled = self.throttled or error.busy
        is_cut_short = error.code == "Timeout" and self.clock.now() >= self.deadline
        if times == 1 or not is_cut_short:  # otherwise the earlier error is the reason
            self.waiting_for = f"{action} to succeed, which answered {error}"
        if error.stale and times == 1:
            return  # a stale read needs a new read, not a delay
        self._pause(backoff(times, self.rng, most=MAX_RETRY_DELAY_SECONDS), None)

    def _poll_delay(self) -> float:
        """Return the seconds until the next read, or 0 if the last read took longer than the interval."""
        now = self.clock.now()
        waited = MAX_POLL_SECONDS / POLL_FRACTION if self.throttled else now - self.write_at
        interval = min(MAX_POLL_SECONDS, max(MIN_POLL_SECONDS, waited * POLL_FRACTION))
        interval *= self.rng.uniform(1.0, 1.0 + POLL_JITTER)
        return max(0.0, self.read_at + interval - now)

    def _pause(self, seconds: float, until: float | None) -> None:
        now = self.clock.now()
        if until is not None:
            seconds = min(seconds, max(0.0, until - now))
        left = self.deadline - now
        if left <= 0:
            raise self._timeout()
        self.clock.sleep(min(seconds, left))

    def _timeout(self) -> MoveError:
        spent = self.clock.now() - self.start
        return self._error(f"gave up after {spent:.1f} s, waiting for {self.waiting_for}", "Timeout")

    def _error(self, reason: str, code: str) -> MoveError:
        spent = self.clock.now() - self.start
        return MoveError(reason, code, self.last, tuple(self.actions), spent, self._phases())

    def _outcome(self, interface: Interface) -> Outcome:
        spent = self.clock.now() - self.start
        return Outcome(interface, self.first or interface, tuple(self.actions), spent, self._phases())

    def _phases(self) -> dict[str, float]:
        now = self.clock.now()
        phases = {"describe": (now if self.first_at is None else self.first_at) - self.start}
        if self.detach_began is not None:
            phases["detach"] = (now if self.attach_began is None else self.attach_began) - self.detach_began
        if self.attach_began is not None:
            phases["attach"] = now - self.attach_began
        return phases

    def _event(self, kind: str, **values: Any) -> None:
        self.on_event({"event": kind, "at": self.clock.now() - self.start, **values})


def _refused(action: str, error: ApiError) -> str:
    request = f" (request {error.request_id})" if error.request_id else ""
    return f"{action} was refused: {error}{request}"


def _step_fields(step: Step) -> dict[str, Any]:
    return {key: value for key, value in step._asdict().items() if value is not None}

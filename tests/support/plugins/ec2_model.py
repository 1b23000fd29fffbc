# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""A simulated EC2 with one ENI and a virtual clock, for the tests of ENI moves.

Like EC2, it allows one attachment, rejects an attach while the ENI is in use, detaches by attachment ID, and takes
time to change state. It can delay or deny calls, lose responses before or after the effect, and return stale reads.
"""

from __future__ import annotations

import contextlib
import heapq
import itertools
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, Protocol

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.eni_move import (
    ATTACH,
    DESCRIBE,
    DETACH,
    MAX_READ_AGE_SECONDS,
)
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.eni_plan import Attachment, Interface

ENI = "eni-1"
FULL = "AttachmentLimitExceeded"
BUSY = ("RequestLimitExceeded", "Unavailable")


class HasTime(Protocol):
    def now(self) -> float:
        """Return the monotonic time in seconds."""

    def sleep(self, seconds: float) -> None:
        """Advance the time."""


@dataclass(frozen=True)
class Call:
    """A recorded call. `arrived` is whether EC2 processed it, and `read` is the response of a Describe call."""

    caller: str
    action: str
    sent: float
    ended: float
    result: str
    arguments: dict[str, Any] = field(default_factory=dict)
    read: Interface | None = None


def read_before(calls: list[Call], number: int) -> Interface | None:
    """Return the read on which a write was based, or None if that read was too old.

    It is the preceding call, apart from attempts of the same write that failed because EC2 was busy.
    """
    write, at = calls[number], number - 1
    while at > 0 and (calls[at].action, calls[at].arguments) == (write.action, write.arguments):
        if calls[at].result not in BUSY:
            return None
        at -= 1
    return calls[at].read if write.sent <= calls[at].sent + MAX_READ_AGE_SECONDS else None


@dataclass(frozen=True)
class Fate:
    """The faults of one call: latency in each direction, an error, a lost response or a stale read."""

    out: float = 0.05
    back: float = 0.05
    error: ApiError | None = None
    lost: bool = False
    dropped: bool = False
    age: float = 0.0


class Model:
    """The ENI, its history and its calls. `fate(caller, action)` selects the faults of each call."""

    def __init__(
        self,
        holder: str | None = "i-a",
        attach_delay: float = 2.0,
        detach_delay: float = 2.5,
        force_delay: float = 0.5,
        stuck: bool = False,
        fate: Callable[[str, str], Fate] = lambda caller, action: Fate(),
        taken_indexes: tuple[int, ...] = (0,),
        full: bool = False,
    ) -> None:
        self.attach_delay, self.detach_delay, self.force_delay = attach_delay, detach_delay, force_delay
        self.stuck = stuck
        self.fate = fate
        self.taken_indexes = taken_indexes
        self.full = full
        self.calls: list[Call] = []
        self.ids = itertools.count(1)
        self.pending: list[tuple[float, int, Callable[[], None]]] = []
        self.order = itertools.count()
        self.interface = Interface(ENI, "available", availability_zone="eu-west-1a")
        if holder is not None:
            self._hold(holder, 1, "attached")
        self.history: list[tuple[float, Interface]] = [(float("-inf"), self.interface)]

    def _hold(self, instance_id: str, index: int, status: str) -> str:
        attachment = Attachment(f"eni-attach-{next(self.ids)}", instance_id, index, status)
        self.interface = self.interface._replace(status="in-use", attachment=attachment)
        return attachment.attachment_id

    def set(self, at: float, **changes: Any) -> None:
        self.interface = self.interface._replace(**changes)
        self.history.append((at, self.interface))

    def later(self, at: float, effect: Callable[[], None]) -> None:
        heapq.heappush(self.pending, (at, next(self.order), effect))

    def advance(self, now: float) -> None:
        while self.pending and self.pending[0][0] <= now:
            heapq.heappop(self.pending)[2]()

    def read(self, now: float, age: float) -> Interface:
        return next(interface for at, interface in reversed(self.history) if at <= now - age)

    def attach(self, now: float, instance_id: str, index: int) -> str:
        if self.interface.status != "available":
            raise ApiError("InvalidNetworkInterface.InUse", f"Interface: [{ENI}] in use.")
        if index in self.taken_indexes:
            message = f"Instance '{instance_id}' already has an interface attached at device index '{index}'."
            raise ApiError("InvalidParameterValue", message)
        if self.full:
            raise ApiError(FULL, "too many interfaces")
        made = self._hold(instance_id, index, "attaching")
        self.history.append((now, self.interface))
        self.later(now + self.attach_delay, lambda: self._attached(made, now + self.attach_delay))
        return made

    def _attached(self, attachment_id: str, at: float) -> None:
        held = self.interface.attachment
        if held and held.attachment_id == attachment_id and held.status == "attaching":
            self.set(at, attachment=held._replace(status="attached"))

    def detach(self, now: float, attachment_id: str, force: bool) -> None:
        held = self.interface.attachment
        if held is None or held.attachment_id != attachment_id:
            raise ApiError("InvalidAttachmentID.NotFound", f"The attachment '{attachment_id}' does not exist")
        self.set(now, status="detaching", attachment=held._replace(status="detaching"))
        if force or not self.stuck:
            at = now + (self.force_delay if force else self.detach_delay)
            self.later(at, lambda: self._detached(attachment_id, at))

    def _detached(self, attachment_id: str, at: float) -> None:
        if self.interface.attachment and self.interface.attachment.attachment_id == attachment_id:
            self.set(at, status="available", attachment=None)

    def client(self, clock: HasTime, caller: str = "mover") -> ModelClient:
        return ModelClient(self, clock, caller)

    def actions(self, caller: str | None = None) -> list[str]:
        return [call.action for call in self.calls if caller in (None, call.caller)]

    def writes(self, caller: str | None = None) -> list[Call]:
        return [call for call in self.calls if call.action != DESCRIBE and caller in (None, call.caller)]


class ModelClient:
    def __init__(self, model: Model, clock: HasTime, caller: str) -> None:
        self.model, self.clock, self.caller = model, clock, caller

    def describe(self, interface_id: str, timeout: float) -> Interface:
        assert interface_id == ENI
        answer: Interface = self._call(DESCRIBE, timeout, {}, self.model.read)
        return answer

    def attach(self, interface_id: str, instance_id: str, device_index: int, timeout: float) -> str:
        assert interface_id == ENI
        arguments = {"instance_id": instance_id, "device_index": device_index}
        made: str = self._call(
            ATTACH, timeout, arguments, lambda now, age: self.model.attach(now, instance_id, device_index)
        )
        return made

    def detach(self, attachment_id: str, force: bool, timeout: float) -> None:
        arguments = {"attachment_id": attachment_id, "force": force}
        self._call(DETACH, timeout, arguments, lambda now, age: self.model.detach(now, attachment_id, force))

    def _call(self, action: str, timeout: float, arguments: dict[str, Any], act: Callable[[float, float], Any]) -> Any:
        assert timeout > 0
        sent = self.clock.now()
        try:
            answer = self._carry_out(action, timeout, act, sent)
        except ApiError as error:
            self._log(action, sent, error.code, arguments, None)
            raise
        self._log(action, sent, "ok", arguments, answer if action == DESCRIBE else None)
        return answer

    def _log(self, action: str, sent: float, result: str, arguments: dict[str, Any], read: Interface | None) -> None:
        self.model.calls.append(Call(self.caller, action, sent, self.clock.now(), result, arguments, read))

    def _carry_out(self, action: str, timeout: float, act: Callable[[float, float], Any], sent: float) -> Any:
        fate = self.model.fate(self.caller, action)
        if fate.dropped:
            self._time_out(timeout)
        if fate.out >= timeout:  # the request arrives after the caller's timeout
            self.model.later(sent + fate.out, lambda: _quietly(act, sent + fate.out, fate.age))
            self._time_out(timeout)
        self.clock.sleep(fate.out)
        now = self.clock.now()
        self.model.advance(now)
        try:
            if fate.error is not None:
                raise fate.error
            answer = act(now, fate.age)
        except ApiError:
            self._reply(fate, timeout)
            raise
        self._reply(fate, timeout)
        return answer

    def _reply(self, fate: Fate, timeout: float) -> None:
        if fate.lost or fate.out + fate.back > timeout:
            self._time_out(timeout - fate.out)
        self.clock.sleep(fate.back)

    def _time_out(self, seconds: float) -> None:
        self.clock.sleep(seconds)
        raise ApiError("Timeout", "no answer in time")


def _quietly(act: Callable[[float, float], Any], at: float, age: float) -> None:
    with contextlib.suppress(ApiError):  # the caller has already timed out
        act(at, age)

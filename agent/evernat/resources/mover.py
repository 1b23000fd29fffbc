# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Base class for the AWS calls that move a service to this node. A "service" is an egress IP with its routes.

The start action of the Pacemaker resource agents makes these calls. The subclass in eni/mover.py moves a floating ENI,
and the one in eip/mover.py moves an Elastic IP.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from typing import TYPE_CHECKING, Any, Callable, Protocol, TypeVar

from _evernat_core.api import ApiError
from _evernat_core.eni_move import MoveError
from evernat.pacemaker.ocf import Failure
from evernat.resources.dependencies import READ_SECONDS

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from _evernat_core.api import Clock
    from evernat.pacemaker.ocf import Call
    from evernat.resources.dependencies import Dependencies
    from evernat.util.deadline import Deadline

Result = TypeVar("Result")

RETRY_DELAY_SECONDS = (0.05, 0.1, 0.2)  # seconds before each retry of a move that EC2 rejected
# MoveError codes that come from our own logic rather than from EC2. They are not retried.
INTERNAL_ERROR_CODES = ("Timeout", "LostRace", "NotHeldBy", "HolderAlive", "IndexTaken")
NO_ROOM_CODE = "AttachmentLimitExceeded"  # not transient, and each attempt makes two calls for each device index


class Outcome(Protocol):
    """The result of a successful move."""

    @property
    def previous_instance_id(self) -> str | None:
        """The instance that had the service before, or None."""

    @property
    def forced(self) -> bool:
        """Whether the ENI had to be force-detached from that instance."""

    @property
    def phases(self) -> Mapping[str, float]:
        """The duration of each step, in seconds."""


class Mover(ABC):
    """Base class for moving a service. AWS guarantees that only one node has it at a time.

    failed: the number of consecutive failed starts on this node before this one.
    instance_id: this node's instance ID; empty until first needed.
    phases: the names of the steps of a move.
    moved, undone: the words for a move and its rollback in messages, such as "attached".
    """

    phases: Sequence[str]
    moved: str
    undone: str

    def __init__(self, call: Call, deps: Dependencies) -> None:
        self.failed = 0
        self.instance_id = ""
        self._call = call
        self._deps: Any = deps  # the type depends on the subclass

    @abstractmethod
    def is_ours(self) -> bool:
        """Return whether AWS has the service on this node and is not removing it; True if AWS is unreachable."""

    @abstractmethod
    def take(self, fenced: bool, until: Deadline) -> Outcome:
        """Move the service to this node. Raise Failure if another node is active or AWS rejects the move.

        fenced: whether the cluster has fenced the previous holder.
        """

    @abstractmethod
    def wait_until_here(self, until: Deadline) -> bool:
        """Wait for the service's link to appear in the kernel. Return whether it did so before the deadline."""

    @abstractmethod
    def complete(self) -> None:
        """Wait briefly for any calls that `take` has left running because IPv4 traffic does not need them."""

    @abstractmethod
    def give_back(self, deadline: Deadline) -> None:
        """Release the service, if it is here, for the peer to take. Raise MoveError, ApiError or Failure."""

    @abstractmethod
    def log_fields(self) -> Mapping[str, object]:
        """Return the subclass's extra fields for the log line of a successful start."""

    def _find_own_id(self, until: Deadline) -> str:
        """Return this node's instance ID, retrying until the deadline. Raise Failure if it cannot be read."""
        while not self.instance_id:
            try:
                self.instance_id = self._deps.instance_id(min(READ_SECONDS, max(until.left(), 0.1)))
            except ApiError as error:
                if until.left() <= 1.0:
                    raise Failure(f"could not determine this node's instance id: {error}") from error
                self._deps.clock.sleep(0.5)
        return self.instance_id

    def log(self, level: str, **fields: Any) -> None:
        self._call.log(level, action=self._call.action, **fields)


def retry_refused(
    move: Callable[[], Result],
    failed: int,
    log: Callable[..., None],
    clock: Clock,
    explain: Callable[[MoveError], str] = str,
) -> Result:
    """Run a move, and retry briefly if EC2 rejects it. Raise Failure if it does not succeed.

    A rejection may be transient, and a retry is faster than another start. After a failed start there are no retries:
    the error has then lasted too long to be transient, and the load on EC2 must stay bounded.
    """
    for pause in (*(() if failed else RETRY_DELAY_SECONDS), None):
        try:
            return move()
        except MoveError as error:
            if pause is None or error.code in (*INTERNAL_ERROR_CODES, NO_ROOM_CODE):
                raise Failure(explain(error)) from error
            log("warning", refused=explain(error), again_after=pause)
            clock.sleep(pause)
    raise AssertionError("the last refusal is a failure")

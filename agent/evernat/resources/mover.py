# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Has AWS move a service between the hosts. There is a mover for an interface, and one for an Elastic IP."""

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

REFUSED_PAUSES = (0.05, 0.1, 0.2)  # before EC2 is asked again for what it has refused
OWN_CODES = ("Timeout", "LostRace", "NotHeldBy", "HolderAlive", "IndexTaken")  # of a MoveError: no refusal of EC2's


class Outcome(Protocol):
    """What a move came to, in seconds and by the ids of instances; None if there was none."""

    @property
    def previous_instance_id(self) -> str | None:
        """Who had it before."""

    @property
    def forced(self) -> bool:
        """Whether it was taken by force."""

    @property
    def phases(self) -> Mapping[str, float]:
        """What each step took."""


class Mover(ABC):
    """One host has the service at a time. AWS says which.

    failed: starts in a row that have failed on this host before this one. instance_id: this host's, once it was needed.
    phases: the names of a move's steps. moved, undone: what AWS has done to the service, in messages.
    """

    phases: Sequence[str]
    moved: str
    undone: str

    def __init__(self, call: Call, tools: Dependencies) -> None:
        self.failed = 0
        self.instance_id = ""
        self._call = call
        self._tools: Any = tools  # each kind has its own

    @abstractmethod
    def is_ours(self) -> bool:
        """Whether AWS has the service at this host, and it stays. True if AWS cannot be asked."""

    @abstractmethod
    def take(self, fenced: bool, until: Deadline) -> Outcome:
        """Have AWS move the service here. Raises Failure where another host serves it, or where AWS refuses.

        fenced: the cluster has fenced its host.
        """

    @abstractmethod
    def wait_until_here(self, until: Deadline) -> bool:
        """Whether it has arrived in this kernel, at the deadline at the latest."""

    @abstractmethod
    def give_back(self, deadline: Deadline) -> None:
        """Have AWS end it here, if it is here, for the other host to take. Raises MoveError, ApiError or Failure."""

    @abstractmethod
    def log_fields(self) -> Mapping[str, object]:
        """What the log line of a start that succeeded has of this kind alone."""

    def _find_own_id(self, until: Deadline) -> str:
        """This host's instance id, asked for until the time is up. Raises Failure."""
        while not self.instance_id:
            try:
                self.instance_id = self._tools.instance_id(min(READ_SECONDS, max(until.left(), 0.1)))
            except ApiError as error:
                if until.left() <= 1.0:
                    raise Failure(f"this host's instance id could not be found out: {error}") from error
                self._tools.clock.sleep(0.5)
        return self.instance_id

    def _log(self, level: str, **fields: Any) -> None:
        self._call.log(level, action=self._call.action, **fields)


def retry_refused(
    move: Callable[[], Result],
    failed: int,
    log: Callable[..., None],
    clock: Clock,
    explain: Callable[[MoveError], str] = str,
) -> Result:
    """Ask again for what EC2 refuses, because a refusal may pass. Another start would take longer. Raises Failure.

    Not after a start that failed: by then it is more than a moment, and EC2 is not to be asked without end.
    """
    for pause in (*(() if failed else REFUSED_PAUSES), None):
        try:
            return move()
        except MoveError as error:
            if pause is None or error.code in OWN_CODES:
                raise Failure(explain(error)) from error
            log("warning", refused=explain(error), again_after=pause)
            clock.sleep(pause)
    raise AssertionError("the last refusal is a failure")

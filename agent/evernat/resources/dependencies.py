# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The external systems that the start and stop actions use: EC2, the clock, conntrackd and Pacemaker.

The resource agents pass them around as one object, which tests replace with fakes.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Callable, Protocol

from _evernat_core import eni_move
from _evernat_core.api import MonotonicClock
from evernat.aws import session
from evernat.aws.imds import Metadata, find_instance_id
from evernat.pacemaker.commands import attrd, has_lost_a_host, is_alone, sees_others
from evernat.replication.commit import Commit
from evernat.resources import guard

if TYPE_CHECKING:
    from collections.abc import Sequence

    from _evernat_core.api import Clock
    from evernat.resources.settings import Settings
    from evernat.util.deadline import Deadline

READ_SECONDS = 3.0  # timeout of a noncritical query


class Client(eni_move.Client, Protocol):
    """The EC2 calls that the agents need, as implemented by `aws.ec2.Ec2`."""

    def attached_for(self, attachment_id: str) -> float | None:
        """Return the age in seconds of a previously described attachment; None if EC2 did not report it."""

    def may_attach(self, interface_id: str, instance_id: str, device_index: int, timeout: float) -> None:
        """Attach as a dry run. Raise ApiError unless the call would be allowed."""

    def may_detach(self, attachment_id: str, timeout: float) -> None:
        """Detach as a dry run. Raise ApiError unless the call would be allowed."""


class Dependencies:
    """The real API clients and commands. `answers` is a function that probes the peer and returns True if active."""

    def __init__(self, settings: Settings, answers: Callable[[], bool] | None = None) -> None:
        self.ec2 = session.ec2_client(
            settings.region, settings.endpoint, private_ip=settings.private_ip or "", is_urgent=True
        )
        self.client: Client = self.ec2
        self.clock: Clock = MonotonicClock()
        self.instance_id: Callable[[float], str] = lambda timeout: (
            settings.instance_id or find_instance_id(Metadata(), timeout)  # a thread may be using EC2's Metadata
        )
        self.answers = answers or (lambda: guard.answers(settings))
        self.is_alone: Callable[[float], bool] = is_alone
        self.has_lost_a_host: Callable[[float], bool] = has_lost_a_host
        self.sees_others: Callable[[], bool] = sees_others
        self.commit: Callable[..., Commit] = partial(Commit, data_path=settings.data_path)
        self.attrd: Callable[[Sequence[str], Deadline], tuple[bool, str]] = attrd

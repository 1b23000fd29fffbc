# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""What start and stop work with: EC2, the clock, conntrackd and Pacemaker. Tests put their own in its place."""

from __future__ import annotations

from typing import TYPE_CHECKING, Callable, Protocol

from _evernat_core import eni_move
from _evernat_core.api import MonotonicClock
from evernat.aws import session
from evernat.aws.imds import Metadata, find_instance_id
from evernat.pacemaker.commands import attrd, has_lost_a_host, is_alone, sees_others
from evernat.replication import conntrackd
from evernat.replication.commit import Commit
from evernat.resources import guard

if TYPE_CHECKING:
    from collections.abc import Sequence

    from _evernat_core.api import Clock
    from evernat.resources.settings import Settings
    from evernat.util.deadline import Deadline

READ_SECONDS = 3.0  # for a question on which nothing hangs


class Client(eni_move.Client, Protocol):
    """EC2, as `ec2.Ec2` is it."""

    def attached_for(self, attachment_id: str) -> float | None:
        """The age of an attachment that was described, in seconds; None if EC2 did not tell."""

    def may_attach(self, interface_id: str, instance_id: str, device_index: int, timeout: float) -> None:
        """Attach as a dry run: ApiError unless it would be allowed."""

    def may_detach(self, attachment_id: str, timeout: float) -> None:
        """Detach as a dry run: ApiError unless it would be allowed."""


class Dependencies:
    def __init__(self, settings: Settings, answers: Callable[[], bool] | None = None) -> None:
        self.ec2 = session.ec2_client(
            settings.region, settings.endpoint, private_ip=settings.private_ip or "", is_urgent=True
        )
        self.client: Client = self.ec2
        self.clock: Clock = MonotonicClock()
        self.instance_id: Callable[[float], str] = lambda timeout: (
            settings.instance_id or find_instance_id(Metadata(), timeout)  # the other one may be in use by a thread
        )
        self.answers = answers or (lambda: guard.answers(settings))
        self.is_alone: Callable[[float], bool] = is_alone
        self.has_lost_a_host: Callable[[float], bool] = has_lost_a_host
        self.sees_others: Callable[[], bool] = sees_others
        self.commit: Callable[[], Commit] = lambda: Commit(data_path=settings.data_path)
        self.ask_conntrackd: Callable[[Sequence[str]], None] = conntrackd.run_in_background
        self.attrd: Callable[[Sequence[str], Deadline], tuple[bool, str]] = attrd

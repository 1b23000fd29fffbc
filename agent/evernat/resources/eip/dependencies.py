# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The external systems that the actions of the `eip` agent use, in one object that tests replace with fakes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Callable

from evernat.aws import session
from evernat.replication import conntrackd
from evernat.replication.commit import Commit
from evernat.resources import dependencies as common_dependencies
from evernat.resources.eip.client import Client

if TYPE_CHECKING:
    from _evernat_core.api import AdaptiveTimeout
    from evernat.resources.eip.settings import Settings


class Dependencies(common_dependencies.Dependencies):
    """The shared dependencies, plus a client for the Elastic IP and the conntrackd that replicates its connections."""

    def __init__(self, settings: Settings, answers: Callable[[], bool] | None = None) -> None:
        super().__init__(settings, answers)
        self.elastic_ip = Client(self.ec2, settings.allocation_id)
        self.connect: Callable[[], Client] = lambda: connect(settings.region, settings.endpoint, settings.allocation_id)
        self.commit = lambda: Commit(
            conntrackd.runner(settings.link), service=settings.service_id, data_path=settings.data_path
        )
        self.ask_conntrackd = lambda options: conntrackd.run_in_background(options, settings.link)


def connect(region: str, endpoint: str | None, allocation_id: str, call_time: AdaptiveTimeout | None = None) -> Client:
    """Create a client with its own connection, as each thread needs. See `Client` for `call_time`."""
    return Client(session.ec2_client(region, endpoint, is_urgent=True), allocation_id, call_time)

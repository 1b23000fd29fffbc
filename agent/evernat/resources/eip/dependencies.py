# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bundle the external systems that the Elastic IP resource agent uses, so that tests can replace them with fakes."""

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
    """The dependencies common to the resource agents, plus access to one Elastic IP and its conntrackd instance.

    `answers` is a function that returns whether the peer node is active.
    """

    def __init__(self, settings: Settings, answers: Callable[[], bool] | None = None) -> None:
        super().__init__(settings, answers)
        self.elastic_ip = Client(self.ec2, settings.allocation_id)
        self.connect: Callable[[], Client] = lambda: connect(settings.region, settings.endpoint, settings.allocation_id)
        # A commit loads the peer's replicated connections into the kernel. `link` selects the conntrackd instance,
        # `service_id` identifies the Elastic IP, and `data_path` is the command that manages the NAT rules.
        self.commit = lambda: Commit(
            conntrackd.runner(settings.link), service=settings.service_id, data_path=settings.data_path
        )
        self.ask_conntrackd = lambda options: conntrackd.run_in_background(options, settings.link)


def connect(region: str, endpoint: str | None, allocation_id: str, call_time: AdaptiveTimeout | None = None) -> Client:
    """Create an EC2 API client for the Elastic IP on a new connection. Each thread needs its own.

    `call_time` carries over the request timeout of an earlier connection.
    """
    return Client(session.ec2_client(region, endpoint, is_urgent=True), allocation_id, call_time)

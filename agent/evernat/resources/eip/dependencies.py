# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Bundle the external systems that the Elastic IP resource agent uses, so that tests can replace them with fakes."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Callable

from evernat.aws import session
from evernat.aws.hedging import HEDGE_SECONDS, ApiHealth, HedgedEc2
from evernat.pacemaker import commands, membership
from evernat.replication.commit import Commit
from evernat.resources import dependencies as common_dependencies
from evernat.resources.eip import claim_tags
from evernat.resources.eip.client import Client

if TYPE_CHECKING:
    from evernat.resources.eip.settings import Settings


class Dependencies(common_dependencies.Dependencies):
    """The dependencies common to the resource agents, plus access to one Elastic IP and its conntrackd instance.

    `answers` is a function that returns whether the peer node is active.
    """

    def __init__(self, settings: Settings, answers: Callable[[], bool] | None = None) -> None:
        super().__init__(settings, answers)
        self.api_health = ApiHealth()
        hedged = HedgedEc2(self.ec2, partial(session.ec2_client, settings.region, settings.endpoint), self.api_health)
        self.elastic_ip = Client(hedged, settings.allocation_id)
        # A second client, whose errors and latency do not affect the first.
        self.connect_separately = partial(
            connect, settings.region, settings.endpoint, settings.allocation_id, ApiHealth(), HEDGE_SECONDS
        )
        self.are_members = membership.are_members
        self.count_joins = membership.count_joins
        self.lacks_default = commands.lacks_default
        # A commit loads the peer's replicated connections into the kernel. `link` selects the conntrackd instance,
        # `service_id` identifies the Elastic IP, and `data_path` is the command that manages the NAT rules.
        self.commit = partial(Commit, service=settings.service_id, link=settings.link, data_path=settings.data_path)


def connect(
    region: str,
    endpoint: str | None,
    allocation_id: str,
    health: ApiHealth,
    delays: tuple[float, float],
    is_wanted: Callable[[], bool] = lambda: True,
) -> Client:
    """Create a client for the Elastic IP on a new connection. hedging.py explains the last three arguments."""
    open_connection = partial(session.ec2_client, region, endpoint, is_urgent=True)
    ec2 = HedgedEc2(open_connection(), open_connection, health, delays, claim_tags.postpone, is_wanted)
    return Client(ec2, allocation_id)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect clients that have all stopped sending because their own security groups block outbound traffic.

A group without outbound rules may be intentional, for example for databases. The caller, vpc_path.py, therefore
examines only clients that have had connections through this node, and only while no client opens a new one.
"""

from __future__ import annotations

from _evernat_core import firewalls
from _evernat_core.drift import CLIENT_SETUP, Finding

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping, Sequence

    from _evernat_core.routes import AwsObject


SAMPLE_SIZE = 20  # maximum number of clients to examine


class ActiveClients:
    """A sample of recently active clients, and the change in their traffic since the last poll."""

    def __init__(self, count: Callable[[], tuple[int, int] | None], sample: Callable[[], Iterable[str]]) -> None:
        """Set up the tracker.

        count: returns the totals of connection attempts and replies, or None if there are no counters.
        sample: returns the addresses of some clients that have connections.
        """
        self.are_answered = False  # a client got a reply since the last poll
        self.is_idle = False  # no client has tried to connect since the last poll
        self.missed: list[str] = []  # the clients that went silent; empty if any has connected since the last poll
        self._count = count
        self._sample = sample
        self._seen: tuple[int, int] | None = None  # the result of `count` at the last poll
        self._known: list[str] = []  # the latest result of `sample`

    def poll(self) -> None:
        before, self._seen = self._seen, self._count()
        self.are_answered = bool(before and self._seen and self._seen[1] > before[1])
        self.is_idle = self._seen is not None and before is not None and self._seen[0] == before[0]
        if not self.is_idle:
            self._known = [*self._sample()]
        self.missed = self._known if self.is_idle else []


def evaluate(interfaces: Sequence[AwsObject], groups: Mapping[str, AwsObject]) -> list[Finding]:
    """Return a finding if none of the previously active clients' `interfaces` may send to the internet."""
    group_ids = [[each["GroupId"] for each in interface.get("Groups") or ()] for interface in interfaces]
    if not group_ids or any(_may_send([groups[each] for each in ids if each in groups]) for ids in group_ids):
        return []
    names = ", ".join(sorted({each for ids in group_ids for each in ids}))
    message = f"the clients fell silent because their own security groups allow no traffic to the internet: {names}"
    return [Finding(CLIENT_SETUP, message, cuts_off=True)]


def _may_send(groups: Sequence[AwsObject]) -> bool:
    """Return whether the groups allow traffic to a public address. Assume so if EC2 returned no groups."""
    return not groups or any(
        (rule.lets(firewalls.TCP) or rule.lets(firewalls.UDP))
        and (rule.cidr is None or not firewalls.is_within(rule.cidr, firewalls.PRIVATE))
        for rule in firewalls.rules(groups, egress=True)
    )

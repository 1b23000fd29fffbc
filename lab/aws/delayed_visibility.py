# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hide a new resource from the first read that would return it, because EC2 and IAM are eventually consistent.

Only reads shortly after creation are affected. A write that references the resource finds it.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, MutableMapping
from contextlib import contextmanager
from typing import Any

from moto.core.exceptions import ServiceException

from lab.aws import backends
from lab.aws.settings import ACCOUNT_ID, AwsSettings

# Where moto keeps the objects of a kind: in dictionaries by id.
Shelves = Callable[[Any], list[MutableMapping[str, Any]]]
EC2_KINDS: dict[str, Shelves] = {
    "instance": lambda ec2: [ec2.reservations],
    "internet-gateway": lambda ec2: [ec2.internet_gateways],
    "network-interface": lambda ec2: [ec2.enis],
    "route-table": lambda ec2: [ec2.route_tables],
    "security-group": lambda ec2: list(ec2.groups.values()),
    "subnet": lambda ec2: list(ec2.subnets.values()),
    "vpc": lambda ec2: [ec2.vpcs],
}
IAM_KINDS: dict[str, Shelves] = {
    "instance-profile": lambda iam: [iam.instance_profiles],
    "role": lambda iam: [iam.roles],
}
ELASTIC_IP = "elastic-ip"  # moto has a list of these


class Unseen:
    """Knows what was made and not missed yet. The caller holds the lock."""

    def __init__(self, settings: AwsSettings) -> None:
        self._settings = settings
        self._known: set[str] = set()
        self._new: dict[str, float] = {}  # by id: when it was made

    def clear(self) -> None:
        self._known.clear()
        self._new.clear()

    def learn(self) -> None:
        """A write is over: note what it has made."""
        present = self._objects()
        made = {key for key, kind in present.items() if key not in self._known and kind in self._settings.unseen}
        self._new = {key: since for key, since in self._new.items() if key in present}
        self._new.update(dict.fromkeys(made, time.monotonic()))
        self._known = set(present)

    def read(self, ask: Callable[[], Any]) -> Any:
        """The answer as if the new objects were not there. Those that it would have shown are seen the next time.

        ask: answers a read by what moto holds, or raises ServiceException.
        """
        true = ask()
        oldest = time.monotonic() - self._settings.unseen_for
        self._new = {key: since for key, since in self._new.items() if since > oldest}
        if not self._new:
            return true
        with self._away():
            try:
                answer = ask()
            except ServiceException as error:
                answer = error
        is_error = isinstance(answer, ServiceException) or answer.status >= 300
        missed = {
            key for key in self._new if key.encode() in true.body and (is_error or key.encode() not in answer.body)
        }
        if not missed:
            return true
        for key in missed:
            del self._new[key]
        if isinstance(answer, ServiceException):
            raise answer
        return answer

    def _shelves(self) -> Iterator[tuple[str, MutableMapping[str, Any]]]:
        """moto's dictionaries, each with the kind of what is in it."""
        for kinds, backend in ((EC2_KINDS, self._ec2()), (IAM_KINDS, backends.iam(ACCOUNT_ID))):
            for kind, find in kinds.items():
                for shelf in find(backend):
                    yield kind, shelf

    def _objects(self) -> dict[str, str]:
        """The ids of all objects, with their kind."""
        found = {address.allocation_id: ELASTIC_IP for address in self._ec2().addresses}
        return found | {key: kind for kind, shelf in self._shelves() for key in shelf}

    def _ec2(self) -> Any:
        return backends.ec2(self._settings.region, ACCOUNT_ID)

    @contextmanager
    def _away(self) -> Iterator[None]:
        """The block in which moto does not have them. They are the newest, so that they come back in their places."""
        addresses = self._ec2().addresses
        kept = list(addresses)
        addresses[:] = [address for address in kept if address.allocation_id not in self._new]
        taken = [
            (shelf, key, shelf.pop(key))
            for _unused, shelf in self._shelves()
            for key in list(shelf)
            if key in self._new
        ]
        try:
            yield
        finally:
            addresses[:] = kept
            for shelf, key, value in taken:
                shelf[key] = value

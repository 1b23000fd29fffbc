# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Query EC2 for which node has an Elastic IP during a network partition. Used by claims.py.

A claim is a lease that the active node stores as a tag on the Elastic IP. EC2 reads are eventually consistent and can
be seconds out of date. To get a current result, this module writes a marker tag and reads until that tag appears.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from _evernat_core.api import UNAUTHORIZED_CODE, AdaptiveTimeout, ApiError
from evernat.aws.imds import Metadata, find_instance_id
from evernat.resources.eip import claim_tags
from evernat.resources.eip.client import ATTEMPT_SECONDS
from evernat.resources.eip.dependencies import connect

if TYPE_CHECKING:
    from evernat.resources.eip.association import Association
    from evernat.resources.eip.client import Client
    from evernat.watcher.settings import Settings


CALL_SECONDS = 3.0  # timeout for an EC2 call
CLAIM_SECONDS = 0.5  # initial timeout per attempt to write a claim; EC2 may store it even if the response is late
FRESH_READ_SECONDS = 12.0  # how long to keep trying for an up-to-date read
UNMARKED_SECONDS = 6.0  # how long to wait for EC2 to catch up if the IAM role may not write the marker tag


class Witness:
    """EC2 as the tiebreaker between the nodes. Each method opens a new connection and may raise ApiError."""

    def __init__(self, settings: Settings) -> None:
        self._region, self._endpoint = settings.region, settings.endpoint
        self._allocation_id = str(settings.elastic_ip)
        self._place = str(settings.interface_id), settings.private_ip
        self._peer_ip = settings.peer_ip
        self._call_time, self._claim_time = AdaptiveTimeout(ATTEMPT_SECONDS), AdaptiveTimeout(CLAIM_SECONDS)

    def claim(self, seconds: float) -> None:
        """Claim the Elastic IP for `seconds`, to show the peer that this node is active. 0 withdraws the claim."""
        client, instance_id = self._connect()
        began = time.monotonic()
        try:
            client.claim(instance_id, seconds, CALL_SECONDS, self._claim_time.seconds)
        except ApiError as error:
            self._claim_time.failed(error)
            raise
        self._claim_time.answered(time.monotonic() - began)

    def is_lost(self, is_sure: bool) -> bool:
        """Return whether the peer has taken the Elastic IP. `is_sure` means this node has no reason to suspect so.

        A stale read must neither stop a service nor resolve a doubt, so a write decides: associating the address with
        this node fails if it is associated elsewhere, and changes nothing if it is already here. An address that
        someone has disassociated stays disassociated.
        """
        client, instance_id = self._connect()
        seen = client.call_with_retries(client.describe, CALL_SECONDS)
        if not is_sure and not self._leads_to_pair(seen):
            seen = _describe_consistent(client, instance_id)
        if not self._leads_to_pair(seen) or (is_sure and seen.private_ip != self._peer_ip):
            return False
        return not client.keep(*self._place, CALL_SECONDS)

    def claimed_for(self, is_patient: bool) -> float:
        """Return the seconds left on the peer's claim, or 0 if there is none.

        is_patient: retry calls that are throttled or time out.
        """
        began = time.monotonic()
        client, instance_id = self._connect()
        seen = _describe_consistent(client, instance_id, is_patient)
        return claim_tags.seconds_left(seen.claim, instance_id, client.now() - (time.monotonic() - began))

    def _leads_to_pair(self, seen: Association) -> bool:
        return bool(seen.association_id) and not seen.is_elsewhere((self._place[1], str(self._peer_ip)))

    def _connect(self) -> tuple[Client, str]:
        client = connect(self._region, self._endpoint, self._allocation_id, self._call_time)
        return client, find_instance_id(Metadata(), CALL_SECONDS)


def _describe_consistent(client: Client, instance_id: str, is_patient: bool = True) -> Association:
    try:
        return client.describe_consistent(instance_id, FRESH_READ_SECONDS, is_patient)
    except ApiError as error:
        if error.code != UNAUTHORIZED_CODE:
            raise
    time.sleep(UNMARKED_SECONDS)
    return client.call_with_retries(client.describe, CALL_SECONDS) if is_patient else client.describe(CALL_SECONDS)

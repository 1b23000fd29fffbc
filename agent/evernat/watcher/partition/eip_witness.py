# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""EC2, asked who serves while the two hosts cannot hear each other.

EC2's answers may be seconds old. What is returned here is true of the moment at which it was asked for.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from _evernat_core.api import DENIED, ApiError, CallTime
from evernat.aws.imds import Metadata, find_instance_id
from evernat.resources.eip import claim_tags
from evernat.resources.eip.client import TRY_SECONDS
from evernat.resources.eip.dependencies import connect

if TYPE_CHECKING:
    from evernat.resources.eip.association import Association
    from evernat.resources.eip.client import Client
    from evernat.watcher.settings import Settings


CALL_SECONDS = 3.0
CLAIM_SECONDS = 0.5  # for each try of a claim at first. EC2 may have it although its answer takes longer
FRESH_READ_SECONDS = 12.0  # for which EC2's answers may be old
UNMARKED_SECONDS = 6.0  # the same, where this host's role may not write the mark that would tell


class Witness:
    """The Elastic IP that the parameters name, with a connection of its own for each question. Raises ApiError."""

    def __init__(self, settings: Settings) -> None:
        self._region, self._endpoint = settings.region, settings.endpoint
        self._allocation_id = str(settings.elastic_ip)
        self._place = str(settings.interface_id), settings.private_ip
        self._peer_ip = settings.peer_ip
        self._call_time, self._claim_time = CallTime(TRY_SECONDS), CallTime(CLAIM_SECONDS)

    def claim(self, seconds: float) -> None:
        """Tell the other host that this one serves; with 0 seconds, that it need not be told any more."""
        client, instance_id = self._connect()
        began = time.monotonic()
        try:
            client.claim(instance_id, seconds, CALL_SECONDS, self._claim_time.seconds)
        except ApiError as error:
            self._claim_time.failed(error)
            raise
        self._claim_time.answered(time.monotonic() - began)

    def is_lost(self, is_sure: bool) -> bool:
        """Whether the other host has by now what this one serves. is_sure: no, as far as this host knows.

        What an old answer says ends no service, and clears no doubt. A write tells: EC2 refuses to have the address
        lead here if it leads elsewhere, and changes nothing if it leads here. What somebody has taken off stays off.
        """
        client, instance_id = self._connect()
        seen = client.call_with_retries(client.describe, CALL_SECONDS)
        if not is_sure and not self._leads_to_pair(seen):
            seen = _describe_anew(client, instance_id)
        if not self._leads_to_pair(seen) or (is_sure and seen.private_ip != self._peer_ip):
            return False
        return not client.keep(*self._place, CALL_SECONDS)

    def claimed_for(self, is_patient: bool) -> float:
        """For how many seconds from now on the other host claims it; 0 if it does not.

        is_patient: whether a call that EC2 throttles or leaves unanswered is made again.
        """
        began = time.monotonic()
        client, instance_id = self._connect()
        seen = _describe_anew(client, instance_id, is_patient)
        return claim_tags.seconds_left(seen.claim, instance_id, client.now() - (time.monotonic() - began))

    def _leads_to_pair(self, seen: Association) -> bool:
        return bool(seen.association_id) and not seen.is_elsewhere((self._place[1], str(self._peer_ip)))

    def _connect(self) -> tuple[Client, str]:
        client = connect(self._region, self._endpoint, self._allocation_id, self._call_time)
        return client, find_instance_id(Metadata(), CALL_SECONDS)


def _describe_anew(client: Client, instance_id: str, is_patient: bool = True) -> Association:
    try:
        return client.describe_consistent(instance_id, FRESH_READ_SECONDS, is_patient)
    except ApiError as error:
        if error.code != DENIED:
            raise
    time.sleep(UNMARKED_SECONDS)
    return client.call_with_retries(client.describe, CALL_SECONDS) if is_patient else client.describe(CALL_SECONDS)

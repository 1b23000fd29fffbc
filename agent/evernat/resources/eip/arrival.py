# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test whether an Elastic IP's traffic arrives on the target of a switchover. No API reports that.

The target connects to a public AWS server from the private address behind the Elastic IP, and then simulates a client.
The source runs both tests first, so that a firewall or an outage that affects both nodes does not count against the
target.
"""

from __future__ import annotations

import math
import time
from typing import TYPE_CHECKING, NamedTuple

from evernat.aws import public_server
from evernat.aws.endpoint import FALLBACK_URL, address_of, ec2_endpoint
from evernat.kernel import syn_probe
from evernat.kernel.data_path import DataPath

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.aws.public_server import Server
    from evernat.resources.eip.settings import Settings
    from evernat.util.deadline import Deadline

NO_SERVER = "none"  # the source reaches no public server
CLIENT_BLOCKED = " client-blocked"  # follows the URL if the source's simulated client does not reach that server
# After EC2 has accepted the move, the source keeps forwarding for a time between these limits.
MIN_PROPAGATION_SECONDS, MAX_PROPAGATION_SECONDS = 3.0, 30.0
SILENT_SECONDS = 20.0  # the limit if no connection succeeds. It is shorter, because clients may have no NAT meanwhile.
UNOBSERVED_SECONDS = 15.0  # the wait without a server
DEPARTURE_SECONDS = 6.0  # after a rollback, the address has left once no connection has succeeded for this long
# A move may reach one flow after another, so this many connections in a row must succeed.
REQUIRED_SUCCESSES = 10
POLL_INTERVAL = 0.2  # seconds between test connections
CONNECT_SECONDS = 1.0  # timeout of each
CHOICE_SECONDS = 2.5  # timeout of the source's connection, which allows for a lost packet
UNVERIFIED = "the traffic could not be verified, because no public AWS server responds"
CLIENT_UNVERIFIED = "only the node's own connections could be verified, because {}"
DROPPED = "a firewall or routing rule on the node drops client packets"
UNANSWERED = "client connections leave the node, but get no replies"

# The states of the target's wait.
TESTING = "testing"
ARRIVED = "arrived"
UNOBSERVED = "unobserved"  # no server could show the arrival, and the time for it has passed
TIMED_OUT = "timed out"


class Tally(NamedTuple):
    """The test connections so far. `streak` counts the successes since the last failure."""

    attempts: int = 0
    successes: int = 0
    streak: int = 0

    def add(self, has_succeeded: bool) -> Tally:
        if has_succeeded:
            return Tally(self.attempts + 1, self.successes + 1, self.streak + 1)
        return Tally(self.attempts + 1, self.successes)


def decide(tally: Tally, has_server: bool, seconds_waited: float, seconds_left: float) -> str:
    """Return the state of the wait. `seconds_left` are those of the action. No I/O."""
    if not has_server:
        return TESTING if seconds_waited < UNOBSERVED_SECONDS and seconds_left > 0 else UNOBSERVED
    if tally.streak >= REQUIRED_SUCCESSES and seconds_waited >= MIN_PROPAGATION_SECONDS:
        return ARRIVED
    if seconds_left <= 0:
        return TIMED_OUT
    limit = MAX_PROPAGATION_SECONDS if tally.successes else SILENT_SECONDS
    return TESTING if tally.streak or seconds_waited < limit else TIMED_OUT  # a streak may run past the limit


def may_have_traffic(since_move: float, since_rollback: float, since_success: float) -> bool:
    """Return whether traffic may still reach the target of a switchover that was rolled back. No I/O.

    The arguments are in seconds. `since_success` is infinite if no test connection has succeeded.
    """
    if since_rollback >= MAX_PROPAGATION_SECONDS:
        return False
    if since_success == math.inf and since_move < MAX_PROPAGATION_SECONDS:  # the move may have yet to take effect
        return True
    return min(since_rollback, since_success) < DEPARTURE_SECONDS


def choose_server(settings: Settings) -> str:
    """Return the URL of a public server that responds to this node's NAT address, or NO_SERVER."""
    ec2_url = ec2_endpoint(settings.endpoint, settings.region)
    server = public_server.find(ec2_url, settings.private_ip, CHOICE_SECONDS)
    if server is None:
        return NO_SERVER
    try:
        return server.url + (CLIENT_BLOCKED if _why_client_fails(settings, server) else "")
    except syn_probe.ProbeUnavailable:
        return server.url


class Arrival:
    """The target's test. `choice` is the source's `choose_server`, or "" if it runs a release without that.

    remark: what could not be verified, or "".
    """

    def __init__(self, settings: Settings, choice: str) -> None:
        self.remark = UNVERIFIED if choice == NO_SERVER else ""
        self._settings = settings
        self._url = choice.removesuffix(CLIENT_BLOCKED) or ec2_endpoint(settings.endpoint, settings.region)
        self._is_source_blocked = choice.endswith(CLIENT_BLOCKED)
        self._connected_at = -math.inf

    def connects(self) -> bool:
        """Return whether a connection proves that this node has the Elastic IP."""
        return self._connect() is not None

    def wait(self, deadline: Deadline, confirm: Callable[[], None]) -> str:
        """Wait until the traffic arrives. Return why it does not, or "". `confirm` may raise Failure."""
        until, tally = deadline.part(deadline.left()), Tally()
        server = None
        while (state := decide(tally, not self.remark, until.spent(), until.left())) == TESTING:
            time.sleep(POLL_INTERVAL if tally.attempts else 0.0)
            server = self._connect()
            tally = tally.add(server is not None)
            confirm()
        if state == UNOBSERVED:
            return ""
        if state == TIMED_OUT:
            server = self._reach_fallback()
        if server is not None:
            return self._test_client(server)
        failed = f"{tally.attempts - tally.successes} of {tally.attempts} test connections"
        return f"the traffic did not arrive within {until.spent():.0f} s: {failed} to {address_of(self._url)[0]} failed"

    def wait_until_gone(self, since_move: float, until: Deadline, is_source_up: Callable[[], bool]) -> None:
        """Wait until a rollback has taken effect, which takes as long as the move did, or the source has failed."""
        while until.left() > 0 and is_source_up():
            if not may_have_traffic(since_move + until.spent(), until.spent(), time.monotonic() - self._connected_at):
                return
            self._connect()
            time.sleep(POLL_INTERVAL)

    def _connect(self) -> Server | None:
        server = None if self.remark else public_server.connect(self._url, self._settings.private_ip, CONNECT_SECONDS)
        if server and not server.is_public:  # a VPC endpoint responds without the Elastic IP
            self.remark = UNVERIFIED
        elif server:
            self._connected_at = time.monotonic()
        return None if self.remark else server

    def _reach_fallback(self) -> Server | None:
        """Test with another server, so that an outage of EC2 is not mistaken for one of this node."""
        for _unused in range(REQUIRED_SUCCESSES):
            server = public_server.connect(FALLBACK_URL, self._settings.private_ip, CONNECT_SECONDS)
            if not (server and server.is_public):
                return None
        return server

    def _test_client(self, server: Server) -> str:
        """Return why this node is worse than the source for a simulated client, or ""."""
        try:
            problem = _why_client_fails(self._settings, server)
            if problem == UNANSWERED and not self._is_source_blocked:  # the source port may have been in use
                problem = _why_client_fails(self._settings, server)
        except syn_probe.ProbeUnavailable as error:
            self.remark = CLIENT_UNVERIFIED.format(f"it cannot simulate a client: {error}")
            return ""
        if problem and self._is_source_blocked:
            self.remark = CLIENT_UNVERIFIED.format(f"evernat trace {server.url} fails on both nodes")
            return ""
        return problem


def _why_client_fails(settings: Settings, server: Server) -> str:
    """Simulate a client, because a node's own connections bypass the forwarding rules. Raise ProbeUnavailable."""
    networks = DataPath(settings.data_path, settings.service_id).answer("clients")
    if networks is None:
        raise syn_probe.ProbeUnavailable("the client networks are unknown")
    client = syn_probe.client_address(networks, settings.private_ip)
    if not client:
        return ""
    stage = syn_probe.connect(settings.mac_address, client, (server.address, server.port))
    return "" if stage == syn_probe.PASSED else UNANSWERED if stage == syn_probe.UNANSWERED else DROPPED

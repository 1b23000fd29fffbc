# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test whether an Elastic IP's traffic arrives on the target of a switchover. No API reports that.

The target connects to a public AWS server from the private address behind the Elastic IP. The source chooses a server
that it can reach itself, so that a firewall or an outage that affects both nodes does not count against the target.
"""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from evernat.aws import resolver
from evernat.aws.endpoint import FALLBACK_URL, address_of, ec2_endpoint, is_vpc_address
from evernat.kernel import syn_probe
from evernat.kernel.data_path import DataPath

if TYPE_CHECKING:
    from collections.abc import Callable

    from evernat.resources.eip.settings import Settings
    from evernat.util.deadline import Deadline

NO_SERVER = "none"  # the source reaches no public server
# After EC2 has accepted the move, the source keeps forwarding for a time between these limits.
MIN_PROPAGATION_SECONDS, MAX_PROPAGATION_SECONDS = 3.0, 30.0
SILENT_SECONDS = 20.0  # the limit if no connection succeeds. It is shorter, because clients may have no NAT meanwhile.
UNOBSERVED_SECONDS = 15.0  # the wait without a server
# A move may reach one flow after another, so this many connections in a row must succeed.
REQUIRED_SUCCESSES = 10
POLL_INTERVAL = 0.2  # seconds between test connections
CONNECT_SECONDS = 1.0  # timeout of each
CHOICE_SECONDS = 2.5  # timeout of the source's connection, which allows for a lost packet
HTTPS_PORT = 443  # on other ports, the egress filter may drop a simulated client's handshake
DROPPED_STAGES = (syn_probe.NOT_FORWARDED, syn_probe.UNTRANSLATED, syn_probe.REPLY_DROPPED)


def choose_server(settings: Settings) -> str:
    """Return the URL of a public server that responds to this node's NAT address, or NO_SERVER."""
    for url in (ec2_endpoint(settings.endpoint, settings.region), FALLBACK_URL):
        address = _connect(url, settings.private_ip, CHOICE_SECONDS)
        if address and not is_vpc_address(address):  # a VPC endpoint responds without the Elastic IP
            return url
    return NO_SERVER


class Arrival:
    """The target's test. `server` is the source's choice, or "" if the source runs a release that makes none.

    is_observable: False once it is clear that there is no public server to test with.
    """

    def __init__(self, settings: Settings, server: str) -> None:
        self.is_observable = server != NO_SERVER
        self._settings = settings
        self._url = server or ec2_endpoint(settings.endpoint, settings.region)
        self._address = ""

    def connects(self) -> bool:
        """Return whether a connection proves that this node has the Elastic IP."""
        self._address = _connect(self._url, self._settings.private_ip, CONNECT_SECONDS) if self.is_observable else ""
        if self._address and is_vpc_address(self._address):
            self.is_observable = False
        return self.is_observable and bool(self._address)

    def wait(self, deadline: Deadline, confirm: Callable[[], None]) -> str:
        """Wait until the traffic arrives. Return why it does not, or "". `confirm` may raise Failure."""
        until, streak, successes, attempts = deadline.part(MAX_PROPAGATION_SECONDS), 0, 0, 0
        while (streak and deadline.left() > 0) or (until.left() > 0 and (successes or until.spent() < SILENT_SECONDS)):
            streak = streak + 1 if self.connects() else 0
            successes, attempts = successes + bool(streak), attempts + 1
            confirm()
            if streak >= REQUIRED_SUCCESSES and until.spent() >= MIN_PROPAGATION_SECONDS:
                return self._why_not_forwarded()
            if not self.is_observable and until.spent() >= UNOBSERVED_SECONDS:
                break
            time.sleep(POLL_INTERVAL)
        if not self.is_observable or self._has_server_failed():
            return ""
        failed = f"{attempts - successes} of {attempts} test connections to {address_of(self._url)[0]} failed"
        return f"the traffic did not arrive within {until.spent():.0f} s: {failed}"

    def _has_server_failed(self) -> bool:
        """Return whether another server responds, so that an outage of EC2 is not mistaken for one of this node."""
        source = self._settings.private_ip
        attempts = (_connect(FALLBACK_URL, source, CONNECT_SECONDS) for _unused in range(REQUIRED_SUCCESSES))
        return all(address and not is_vpc_address(address) for address in attempts)

    def _why_not_forwarded(self) -> str:
        """Simulate a client, because this node's own connections bypass the forwarding rules."""
        settings, port = self._settings, address_of(self._url)[1]
        networks = DataPath(settings.data_path, settings.service_id).query("clients")
        client = syn_probe.client_address(networks, settings.private_ip)
        if not client or port != HTTPS_PORT:
            return ""
        try:
            stage = syn_probe.connect(settings.mac_address, client, (self._address, port))
        except syn_probe.ProbeUnavailable:
            return ""
        return "a firewall or routing rule on the node drops client packets" if stage in DROPPED_STAGES else ""


def _connect(url: str, source: str, timeout: float) -> str:
    """Open a TCP connection. Return the server's address, or "" on failure."""
    try:
        with resolver.connect(*address_of(url), timeout, source) as connection:
            return str(connection.getpeername()[0])
    except (OSError, UnicodeError):
        return ""

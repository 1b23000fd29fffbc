# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Put the servers of egress_servers.py on a lab's internet, and connect to them from its clients."""

from __future__ import annotations

import contextlib
import shutil
import socket
import ssl
import subprocess
import sys
import threading
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor

from lab import netns
from lab.child import Child
from lab.hosts import image
from lab.lab import Lab
from tests.support.netns import egress_servers
from tests.support.netns.egress_cases import REACHED, REFUSED, client_context, is_open, outcome

SECONDS = 120.0  # longer than TCP's backoff after a failover on a busy machine
MAX_CONNECTIONS = 800  # within the usual limit of 1,024 open files
RESET = "reset"
# Debian 13's curl has HTTP/3 and sends post-quantum ClientHellos. The mounts are private to the command.
IN_IMAGE = f"""
mount -o bind,ro "$0" "$0"
mount -t tmpfs none "$0/run"
mkdir -p "$0/run/systemd/resolve"
echo nameserver {egress_servers.RESOLVER} >"$0/run/systemd/resolve/stub-resolv.conf"
exec chroot "$0" "$@"
"""


@contextlib.contextmanager
def sites(lab: Lab) -> Iterator[None]:
    """Run the servers. The nodes need no setup: they trust the lab's CA and get the VPC resolver by DHCP."""
    folder = lab.state / "sites"
    folder.mkdir()
    shutil.copy(lab.state / "ca/ca.crt", folder / "ca.pem")
    shutil.copy(lab.state / "ca/ca.key", folder)
    namespace = lab.fabric.add_internet_network("sites", egress_servers.NETWORK)
    with contextlib.ExitStack() as cleanup:
        servers = Child(["ip", "netns", "exec", namespace, sys.executable, egress_servers.__file__, str(folder)])
        cleanup.callback(servers.kill)
        servers.line(SECONDS)
        lab.resolver.forward = lambda query: egress_servers.resolve(query, egress_servers.OTHER_CDN)
        cleanup.callback(setattr, lab.resolver, "forward", None)
        yield


def attempt(lab: Lab, argv: list[str], client: str = "client") -> str:
    """Run a command of egress_cases.py on a client, and return its outcome."""
    inside = ["ip", "netns", "exec", lab.fabric.namespace(client), "sh", "-ec", IN_IMAGE, str(image.ensure("trixie"))]
    done = subprocess.run([*inside, *argv], capture_output=True, text=True, timeout=SECONDS, check=False)
    return outcome(done.returncode, done.stderr)


class Connections(contextlib.AbstractContextManager):
    """TLS connections from the first client to one name, each in its own thread."""

    def __init__(self, lab: Lab, name: str) -> None:
        self._namespace, self._name = lab.fabric.namespace("client"), name
        self._context = client_context()
        self._pool = ThreadPoolExecutor(MAX_CONNECTIONS)
        self._results: list[Future[str]] = []
        self._established = threading.Semaphore(0)
        self._ending = threading.Event()

    def __exit__(self, *_error: object) -> None:
        self.finish()

    def open(self, count: int) -> Connections:
        """Establish connections. Half of them send a request every second, and the others stay idle."""
        for _ in range(count):
            self._start()
            assert self._established.acquire(timeout=SECONDS), f"cannot connect to {self._name}: {self.finish()}"
        return self

    @contextlib.contextmanager
    def opening(self, interval: float) -> Iterator[None]:
        """Start another connection at each interval while the block runs, without waiting for earlier ones."""
        done = threading.Event()

        def repeat() -> None:
            while not done.wait(interval) and len(self._results) < MAX_CONNECTIONS:
                self._start()

        thread = threading.Thread(target=repeat)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join(SECONDS)

    def finish(self) -> Counter[str]:
        """Send a last request on each connection. Count REACHED, REFUSED in the handshake, RESET later, and errors."""
        self._ending.set()
        self._pool.shutdown()
        return Counter(result.result() for result in self._results)

    def _start(self) -> None:
        pause = egress_servers.LIFETIME_SECONDS if len(self._results) % 2 else 1.0
        self._results.append(self._pool.submit(self._converse, pause))

    def _converse(self, pause: float) -> str:
        plain = netns.enter(self._namespace, socket.socket)
        with self._context.wrap_socket(plain, server_hostname=self._name) as connection:
            connection.settimeout(SECONDS)
            try:
                connection.connect((egress_servers.ADDRESSES.get(self._name) or next(egress_servers.CDN), 443))
                self._established.release()
                while is_open(connection):
                    if self._ending.wait(pause):
                        return REACHED if is_open(connection) else RESET
            except (ConnectionError, ssl.SSLEOFError):
                return REFUSED
            except OSError as error:
                return repr(error)
        return RESET

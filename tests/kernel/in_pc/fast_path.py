# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Commands that test_fast_path.py runs on the client, NAT host and server: `fast_path.py COMMAND [ARGUMENT]`."""

from __future__ import annotations

import glob
import socket
import subprocess
import sys
import threading
import time

sys.path[:0] = glob.glob("/usr/lib/ocf/lib/evernat-*")[:1]

SERVER = ("192.0.2.10", 7)
INTERVAL = 0.1


def serve():
    """Echoes what comes."""

    def echo(client):
        while data := client.recv(100):
            client.send(data)

    with socket.create_server(("", SERVER[1])) as server:
        print("ready", flush=True)
        while True:
            threading.Thread(target=echo, args=(server.accept()[0],), daemon=True).start()


def talk(seconds):
    """Exchanges a byte again and again; prints how often, and the longest time that one took."""
    number, longest = 0, 0.0
    with socket.create_connection(SERVER, timeout=60) as client:
        end = time.monotonic() + float(seconds)
        while time.monotonic() < end:
            began = time.monotonic()
            client.send(b"?")
            assert client.recv(1) == b"?"
            number, longest = number + 1, max(longest, time.monotonic() - began)
            time.sleep(INTERVAL)
    print(number, longest)


def configure(mac, address, gateway, mark, public_ip):
    """What the agent does to the host's link as a service comes."""
    from evernat.kernel import netconfig

    netconfig.configure(
        netconfig.PermanentLinkConfig(
            mac, address, ("10.0.1.0", 24), gateway, 100, 100, mark=int(mark), nat_ip=public_ip
        )
    )


def move(word, mark):
    """`share`: a planned move begins, for the data path; `keep`: it is over."""
    from evernat.resources.eip import mirror

    {"share": mirror.enable, "keep": mirror.disable}[word](int(mark))


def watch(seconds):
    """The watcher's part, as its daemon runs it."""
    from evernat.watcher.checks.fast_path import FastPath

    def tell_router(word):
        subprocess.run(["sh", "/etc/evernat/evernat-router", "fast-path", word], stdout=subprocess.DEVNULL, check=False)

    part = FastPath(lambda: "eni", tell_router, lambda *_unused, **_values: None)
    end = time.monotonic() + float(seconds)
    while time.monotonic() < end:
        part.tick(True)
        time.sleep(INTERVAL)


name, *arguments = sys.argv[1:]
{"serve": serve, "talk": talk, "configure": configure, "move": move, "watch": watch}[name](*arguments)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep a TLS connection to each name in the arguments busy. After each round, print the names of the open ones."""

from __future__ import annotations

import socket
import sys
import time

from tests.support.netns.egress_cases import client_context, is_open

connections = {
    name: client_context().wrap_socket(socket.create_connection((name, 443), 60), server_hostname=name)
    for name in sys.argv[1:]
}
for _ in range(3000):
    connections = {name: each for name, each in connections.items() if is_open(each)}
    print("open:", *connections, flush=True)
    time.sleep(0.2)

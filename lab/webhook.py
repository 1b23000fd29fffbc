# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A webhook receiver in the lab that records POST requests."""

from __future__ import annotations

import json
from typing import Any

from lab.aws.listener import Listener, bound_socket
from lab.lab import Lab
from lab.vpc.fabric import SERVER_ADDRESSES

PORT = 8099
URL = f"http://{SERVER_ADDRESSES[0]}:{PORT}/"


class Webhook:
    """Listens on PORT of `address`, at any path. told: the JSON that came; authorizations: the header of each.

    is_private: whether it runs on the first client, instead of at URL on the internet.
    """

    def __init__(self, lab: Lab, is_private: bool = False) -> None:
        zone = lab.account.zones[0]
        self.address = zone.client_address if is_private else SERVER_ADDRESSES[0]
        namespace = lab.fabric.namespace(zone.client) if is_private else lab.fabric.internet_netns
        self.told: list[dict[str, Any]] = []
        self.authorizations: list[str] = []
        self._listener = Listener(bound_socket(self.address, PORT, namespace), self._keep, None)

    def close(self) -> None:
        self._listener.shutdown()

    def _keep(self, environ: dict[str, Any], start_response: Any) -> list[bytes]:
        self.authorizations.append(environ.get("HTTP_AUTHORIZATION", ""))
        self.told.append(json.loads(environ["wsgi.input"].read(int(environ["CONTENT_LENGTH"]))))
        start_response("204 No Content", [("Content-Length", "0")])
        return [b""]

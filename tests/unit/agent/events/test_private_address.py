# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a webhook gets its secret over http:// only at a private address.

The receiver listens on loopback. Only the address that the connected socket reports is replaced.
"""

from __future__ import annotations

import json
import os
import socket
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from _evernat_core.api import ApiError
from evernat.aws import http_client, imds
from evernat.cli import events
from evernat.events import delivery, diagnosis, spool
from evernat.health import troubles
from tests.support.node.recorded import seen

SECRET = "word-of-the-webhook"
MAC = "02:00:00:00:00:0a"
INTERFACE = f"network/interfaces/macs/{MAC}"
PRIVATE = [
    "10.255.0.9", "172.16.0.1", "172.31.255.1", "192.168.0.1", "100.64.0.1", "100.127.255.1", "169.254.7.1",
    "127.0.0.2", "::1", "fc00::9", "fd00::9", "fe80::9%ens5", "::ffff:10.0.0.9",
]  # fmt: skip
IN_VPC = ["198.18.0.9", "198.19.255.9", "::ffff:198.18.0.9", "2001:db8:0:ff::9", "2001:db8:7::9"]
PUBLIC = [
    "203.0.113.9", "11.0.0.1", "172.32.0.1", "100.128.0.1", "198.20.0.1", "::ffff:203.0.113.9", "2001:db8:0:100::9",
    "64:ff9b::cb00:7109", "2002:a00:9::1", "fec0::9",
]  # fmt: skip


class Receiver(ThreadingHTTPServer):
    """A webhook that seems to be at `address`, and the metadata of the sender's VPC."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://localhost:{self.server_port}/hook"
        self.address = "127.0.0.1"
        self.status = 204
        self.authorizations: list[str | None] = []
        self.metadata: dict[str, str | Exception] = {
            "mac": MAC,
            f"{INTERFACE}/vpc-ipv4-cidr-blocks": "198.18.0.0/16\n198.19.0.0/16",
            f"{INTERFACE}/vpc-ipv6-cidr-blocks": "2001:db8::/56\n2001:db8:7::/56",
        }

    def item(self, name: str, timeout: float) -> str:
        value = self.metadata.get(name, imds.NoSuchItem("NoCredentials", name))
        if isinstance(value, Exception):
            raise value
        return value


class Handler(BaseHTTPRequestHandler):
    server: Receiver

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.authorizations.append(self.headers["Authorization"])
        self.send_response(self.server.status)
        self.send_header("Location", self.server.url)
        self.end_headers()

    def log_message(self, *words: Any) -> None:
        pass


@pytest.fixture
def receiver(monkeypatch: pytest.MonkeyPatch) -> Iterator[Receiver]:
    with Receiver() as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        monkeypatch.setattr(socket.socket, "getpeername", lambda connected: (server.address, server.server_port))
        monkeypatch.setattr(imds, "Metadata", lambda: server)
        yield server
        server.shutdown()


def post(url: str, token: str = SECRET) -> None:
    delivery.SENDERS[spool.WEBHOOK]({"event": "test"}, {"webhook": url, "token": token})


@pytest.mark.parametrize("address", PRIVATE)
def test_a_private_address_gets_the_secret_without_the_metadata_service(receiver: Receiver, address: str) -> None:
    receiver.address = address
    receiver.metadata.clear()
    post(receiver.url)
    assert receiver.authorizations == [f"Bearer {SECRET}"]


@pytest.mark.parametrize("address", IN_VPC)
def test_an_address_in_the_vpc_gets_the_secret(receiver: Receiver, address: str) -> None:
    receiver.address = address
    post(receiver.url)
    assert receiver.authorizations == [f"Bearer {SECRET}"]


@pytest.mark.parametrize("address", PUBLIC)
def test_a_public_address_gets_neither_a_token_nor_a_password(receiver: Receiver, address: str) -> None:
    receiver.address = address
    with pytest.raises(delivery.Refused, match="is a public address"):
        post(receiver.url.upper())
    with pytest.raises(delivery.Refused, match="is a public address"):
        post(receiver.url.replace("//", f"//user:{SECRET}@"), token="")
    post(receiver.url, token="")
    assert receiver.authorizations == [None]


def test_in_a_vpc_without_ipv6_a_global_address_is_public(receiver: Receiver) -> None:
    receiver.address = "2001:db8::9"
    del receiver.metadata[f"{INTERFACE}/vpc-ipv6-cidr-blocks"]
    with pytest.raises(delivery.Refused):
        post(receiver.url)


@pytest.mark.parametrize("answer", [ApiError("Timeout"), ApiError("BadAnswer"), "<html>"])
def test_without_the_vpcs_blocks_the_event_waits(receiver: Receiver, answer: str | Exception) -> None:
    receiver.address = IN_VPC[0]
    receiver.metadata[f"{INTERFACE}/vpc-ipv4-cidr-blocks"] = answer
    with pytest.raises(ApiError, match=f"cannot check whether {IN_VPC[0]} is in this VPC"):
        post(receiver.url)
    assert receiver.authorizations == []


def test_no_proxy_or_redirect_takes_the_secret_elsewhere(receiver: Receiver, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:9")
    monkeypatch.setenv("no_proxy", "")
    receiver.status = 307
    with pytest.raises(delivery.Refused, match="HTTP 307"):
        post(receiver.url)
    assert len(receiver.authorizations) == 1


@pytest.mark.parametrize("fix", ["https", "private server"])
def test_the_problem_events_reports_it_until_its_fix(
    receiver: Receiver, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, fix: str
) -> None:
    monkeypatch.setattr(spool, "SPOOL_DIR", str(tmp_path))
    monkeypatch.setattr(diagnosis, "_unit_problems", list)
    monkeypatch.setattr(diagnosis, "_access_problems", lambda targets: [])
    monkeypatch.setattr(http_client, "tls_context", lambda: Mock(wrap_socket=lambda plain, server_hostname: plain))
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setenv("HA_LOGFACILITY", "none")
    (tmp_path / spool.WEBHOOK).mkdir()
    settings = Path(spool.SETTINGS_FILE)
    settings.write_text(json.dumps({"webhook": receiver.url, "token": SECRET}))
    receiver.address = PUBLIC[0]

    spool.enqueue({"event": "serves"}, spool.WEBHOOK)
    assert delivery.deliver(sleep=pytest.fail) == 0
    snapshot = seen("nat-b")
    snapshot.undelivered = diagnosis.find()
    (problem,) = troubles.find_all([snapshot])
    assert problem.kind == "events"
    assert f"{PUBLIC[0]} is a public address" in problem.text
    assert "Use https:// in monitoring_webhook, or a server in a private network" in problem.text
    assert SECRET not in problem.text
    assert events.main(["--test"]) == 1
    assert receiver.authorizations == []

    if fix == "https":
        settings.write_text(settings.read_text().replace("http://", "https://"))
    else:
        receiver.address = PRIVATE[0]
    assert events.main(["--test"]) == 0
    assert diagnosis.find() == []
    assert receiver.authorizations == [f"Bearer {SECRET}"]

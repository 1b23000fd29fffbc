# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Clients of egress_odd_servers.py, each with its allow list and the reason that both modes must log."""

from __future__ import annotations

from typing import NamedTuple

from tests.support.netns.egress_cases import SECONDS, curl, hello, s_client, send, split
from tests.support.netns.egress_odd_servers import CHATTY, MUTUAL, NO_INTERMEDIATE, NTP, POSTGRES, PRIVATE_CA, SMTP
from tests.support.netns.egress_servers import FOREIGN, GOOD, UNSEEN


class Client(NamedTuple):
    entry: str
    argv: list[str]
    reason: str


def python(code: str) -> list[str]:
    return ["python3", "-IS", "-c", f"import smtplib, socket; socket.setdefaulttimeout({SECONDS}); {code}"]


def smtp(host: str, port: int = SMTP) -> list[str]:
    return python(f"assert smtplib.SMTP({host!r}, {port}, 'client').ehlo()[0] == 250")


def udp(host: str) -> list[str]:
    return python(f"s = socket.socket(type=2); s.connect(({host!r}, {NTP})); s.send(b'.'); s.recv(1)")


def ssh(host: str) -> list[str]:
    command = f"timeout {SECONDS} ssh -4 -F none -o BatchMode=yes -o IdentityAgent=none {host}"
    return ["sh", "-c", f'said=$({command} 2>&1); echo "$said" >&2; echo "$said" | grep -q "11: reached"']


def psql(host: str) -> list[str]:
    return ["timeout", str(SECONDS), "psql", "-Xw", "-h", host, "-p", str(POSTGRES), "-U", "test", "-c", r"\conninfo"]


def mutual(host: str, port: int, address: str = "") -> list[str]:
    return curl(f"--cert mutual.pem --key mutual.key https://{host}.files.example:{port}", address)


API, FILES, RANGE = "api.example", "*.files.example", f"*.files.example:{MUTUAL}-{NO_INTERMEDIATE}"
CLIENTS = {
    "listed": Client(f"{API}  # a comment", curl(f"https://{API}"), "dns"),
    "listed, split": Client(API, send(GOOD, 443, split(API), nagle=True), "dns"),
    "unlisted": Client(API, curl("https://neighbor.example"), "not_listed"),
    "unlisted port": Client(API, curl(f"https://{API}:8443"), "port"),
    "foreign address": Client(API, curl(f"https://{API}", FOREIGN), "foreign_address"),
    "network": Client(f"{GOOD} tcp/443", curl("https://neighbor.example"), "network"),
    "inner wildcard": Client("*.ecr.*.aws.example", curl("https://fixed.ecr.eu.aws.example"), "dns"),
    "inner wildcard, other": Client("*.ecr.*.aws.example", curl("https://fixed.s3.eu.aws.example"), "not_listed"),
    # Listed servers that are hard to verify.
    "rotating, HTTP only": Client("*.site.example", curl("http://rotating.site.example"), "dns"),
    "rotating, dotted bucket": Client(FILES, curl("http://rotating.bucket.files.example"), "dns"),
    "rotating, private CA": Client(RANGE, mutual("rotating1", PRIVATE_CA), "dns"),
    "rotating, no intermediate": Client(RANGE, mutual("rotating2", NO_INTERMEDIATE), "dns"),
    "mutual TLS 1.2": Client(RANGE, mutual("a", MUTUAL, UNSEEN), "certificate"),
    "mutual TLS 1.2, untrusted": Client(RANGE, mutual("a", PRIVATE_CA, UNSEEN), "foreign_address"),
    "mutual TLS 1.2, other name": Client(RANGE, mutual("a.b", MUTUAL, UNSEEN), "foreign_address"),
    "underscore": Client(FILES, curl("https://a_b.files.example", UNSEEN), "certificate"),
    "underscore, no wildcard": Client("a_b.site.example", curl("https://a_b.site.example", GOOD), "foreign_address"),
    "no DNS record": Client(RANGE, mutual("missing", PRIVATE_CA, GOOD), "foreign_address"),
    "no DNS record, opted out": Client(f"{RANGE} verify=none", mutual("missing", PRIVATE_CA, GOOD), "name"),
    "dead DNS": Client(FILES, curl("https://lame.files.example", GOOD), "certificate"),
    "dead DNS, untrusted": Client(FILES, curl("https://lame.files.example", FOREIGN), "unverified"),
    "slow DNS": Client("slow.example", curl("http://slow.example", GOOD), "dns"),
    "DNS over TCP": Client("huge.example", curl("http://huge.example", "198.18.0.200"), "dns"),
    # Protocols without a name.
    "ssh": Client(f"{API} tcp/22", ssh(API), "address"),
    "ssh, unlisted": Client(f"{API} tcp/22", ssh("bad.example"), "port"),
    "ssh, rotating": Client("rotating.example tcp/22", ssh("rotating.example"), "address"),
    "ssh, dead DNS": Client("lame.example tcp/22", ssh(GOOD), "unverified"),
    "ssh, listed for TLS": Client(f"{API}:22", ssh(API), "no_name"),
    "psql": Client(f"{API} tcp/5430-5440", psql(API), "address"),
    "psql, unlisted": Client(f"{API} tcp/{POSTGRES}", psql("bad.example"), "port"),
    "psql, listed for TLS": Client(f"{API}:{POSTGRES}", psql(API), "no_name"),
    "SMTP": Client(f"{API} tcp/{SMTP}", smtp(API), "address"),
    "SMTP, unlisted": Client(f"{API} tcp/{SMTP}", smtp("bad.example"), "port"),
    "SMTP, listed for TLS": Client(f"{API}:{SMTP}", smtp(API), "no_name"),
    "SMTP, another listed for TLS": Client(f"{API}:{SMTP}", smtp("bad.example"), "no_name"),
    "SMTP, long greeting": Client(f"{API}:{CHATTY}", smtp(API, CHATTY), "no_name"),
    "SMTP, both forms": Client(f"{API} tcp/{SMTP}, bad.example:{SMTP}", smtp(API), "address"),
    "UDP": Client(f"{API} udp/{NTP}", udp(API), "address"),
    "UDP, unlisted": Client(f"bad.example udp/{NTP}", udp(API), "port"),
    "UDP, listed for TCP": Client(f"{API} tcp/{NTP}", udp(API), "port"),
    # Web clients that send no usable name.
    "no SNI": Client(API, s_client(f"-connect {GOOD}:443 -noservername"), "no_name"),
    "no SNI, by address": Client(f"{API} tcp/443", s_client(f"-connect {GOOD}:443 -noservername"), "address"),
    "no SNI, elsewhere": Client(f"{API} tcp/443", s_client(f"-connect {FOREIGN}:443 -noservername"), "no_name"),
    "SNI with a port": Client(API, send(GOOD, 443, [hello(f"{API}:443")]), "no_name"),
    "cleartext HTTP/2": Client(API, send(GOOD, 80, [b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"]), "no_name"),
    "CONNECT": Client(API, send(GOOD, 80, [b"CONNECT a.b:443 HTTP/1.1\r\nHost: a.b:443\r\n\r\n"]), "no_name"),
    "unknown protocol": Client(API, send(GOOD, 443, [b"\0hello"]), "no_name"),
}

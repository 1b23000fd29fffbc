# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Webhooks with and without an exposed secret, as (URL, token). The tests of both tools validate the same ones."""

from __future__ import annotations

PUBLIC_HOSTS = [
    "hooks.example.com", "Hooks.Example.COM.:8080", "203.0.113.9", "172.32.0.1", "100.128.0.1", "[2001:db8::1]:80",
    "10.0.0.1.example.com", "a.internal.example.com", "localhost.example.com", "134744072", "0x08080808",
]  # fmt: skip
PRIVATE_HOSTS = [
    "10.0.0.9:8080", "172.31.0.1", "192.168.0.1", "100.64.0.1", "127.0.0.1:9000", "[::1]:9000", "[fd00::9]",
    "localhost", "alertmanager:9093", "ip-10-0-0-9.ec2.internal", "hooks.svc.cluster.local.", "hooks.LAN",
]  # fmt: skip
EXPOSED = [
    *((f"http://{host}/nat", "SECRET") for host in PUBLIC_HOSTS),
    ("http://user:SECRET@hooks.example.com/nat", ""),
    ("http://SECRET@hooks.example.com", ""),
    ("http://localhost:SECRET@10.0.0.9@hooks.example.com", ""),
    (" \u201cHTTP://hooks.example.com?a=@localhost\u201d\n", "SECRET"),
]
SAFE = [
    *((f"http://{host}/nat", "SECRET") for host in PRIVATE_HOSTS),
    ("http://user:SECRET@10.0.0.9/nat", ""),
    ("https://user:SECRET@hooks.example.com/nat", ""),
    ("https://hooks.example.com/nat", "SECRET"),
    ("http://hooks.example.com/a@b", ""),
    ("http://hooks.example.com/nat", " \n"),
    ("http://hooks.example.com/nat", None),
    ("", "SECRET"),
    (None, None),
]

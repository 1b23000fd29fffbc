# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that no two threads load CA certificates at once after a boto3 client has been created."""

from __future__ import annotations

import ssl
import time
from concurrent.futures import ThreadPoolExecutor
from unittest.mock import Mock

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws import tls
from ansible_collections.evernat.aws.plugins.module_utils._aws.client import client_factory


@pytest.fixture
def context(monkeypatch):
    """Create a client with an unwrapped SSLContext class, and return a new context."""
    monkeypatch.setattr(ssl.SSLContext, "load_verify_locations", tls._load)
    client_factory(Mock())(1.0)
    return ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)


@pytest.fixture
def loads(monkeypatch):
    """Replace OpenSSL's loading with a slow stub, and return its log."""
    log = []

    def load(_context, cafile, _capath, _cadata):
        log.append(f"begin {cafile}")
        time.sleep(0.02)
        log.append(f"end {cafile}")

    monkeypatch.setattr(tls, "_load", load)
    return log


def test_concurrent_loads_do_not_overlap_or_repeat(context, loads):
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(context.load_verify_locations, ["a", "b"] * 4))
    assert loads in (["begin a", "end a", "begin b", "end b"], ["begin b", "end b", "begin a", "end a"])


def test_each_context_loads_the_bundle(context, loads):
    context.load_verify_locations("a")
    ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations(cafile="a")
    assert loads == ["begin a", "end a"] * 2


def test_a_missing_bundle_fails_every_time(context, tmp_path):
    for _attempt in range(2):
        with pytest.raises(FileNotFoundError):
            context.load_verify_locations(tmp_path / "missing.pem")

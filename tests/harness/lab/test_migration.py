# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which flows the migration probe reports as dead."""

from __future__ import annotations

import os
import time
from types import SimpleNamespace

import pytest

from lab import migration
from lab.vpc import namespaces

pytestmark = pytest.mark.root

NAMESPACE = f"migrationtest{os.getpid()}"
# Linux retransmits about 6.5 s and 13 s after a loss, so an outage of 7 s stalls a connection for 6 s more.
OUTAGE_SECONDS = 7
RECOVERY_SECONDS = 4


@pytest.fixture
def fabric(monkeypatch):
    """One namespace that holds both the client and the server."""
    monkeypatch.setattr(migration, "RECOVERY_SECONDS", RECOVERY_SECONDS)
    namespaces.create([NAMESPACE])
    try:
        namespaces.ip(NAMESPACE, ["link set lo up", f"address add {migration.SERVER[0]}/32 dev lo"])
        yield SimpleNamespace(internet_netns=NAMESPACE, namespace=lambda _client: NAMESPACE)
    finally:
        namespaces.delete([NAMESPACE])


def drop(protocol, seconds=None):
    """Drop all packets of a protocol, for some seconds or for good."""
    chain = f"type filter hook input priority 0; ip protocol {protocol} drop;"
    namespaces.nft(NAMESPACE, f"table ip outage {{ chain input {{ {chain} }}; }}")
    if seconds:
        time.sleep(seconds)
        namespaces.nft(NAMESPACE, "delete table ip outage")


def test_a_connection_that_waits_for_its_next_retransmission_is_not_dead(fabric):
    seen = migration.observe(fabric, ["client"], lambda: drop("tcp", OUTAGE_SECONDS))["client"]
    assert seen.dead_flows == []
    assert seen.resets == 0
    assert seen.downtime > RECOVERY_SECONDS


def test_a_flow_that_stays_silent_is_dead(fabric):
    seen = migration.observe(fabric, ["client"], lambda: drop("udp"))["client"]
    assert seen.dead_flows == ["fixed-port UDP"]

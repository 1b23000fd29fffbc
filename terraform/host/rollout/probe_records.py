# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carry the test clients' addresses over to a new instance. plugin_utils/_router_probe.py explains the records."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from rollout.errors import ServiceError
from rollout.store import Store

RECORD_FILE = Path("/etc/evernat/test-networks.json")  # the role `router` writes it


def load(store: Store, host: str, hosts: Iterable[str]) -> list[Any]:
    """Return the records in the bucket, beginning with that of this node's predecessor, unless it has its own."""
    records: list[Any] = []
    for name in () if RECORD_FILE.exists() else dict.fromkeys([host, *hosts]):
        with contextlib.suppress(ValueError):  # missing or damaged
            records.append(json.loads(store.test_networks(name)))
    return records


def save(store: Store, host: str) -> None:
    """Copy this node's record to the bucket. A failure must not undo the change that has just been applied."""
    if not RECORD_FILE.exists():
        return
    record = RECORD_FILE.read_bytes()
    try:
        if store.test_networks(host) != record:
            store.save_test_networks(record)
    except ServiceError as error:
        print(f"The addresses of the test clients were not saved: {error}", flush=True)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files and kernel state of an egress filter, for the fixture `egress_filter`."""

from __future__ import annotations

import json
import os
from pathlib import Path

import pytest

from evernat.egress import condition, files
from evernat.egress.decision import REASONS
from evernat.kernel import data_path, netlink

# 6 connections are allowed, and 39 refused.
STATUS = files.Status(
    {
        **dict.fromkeys(REASONS, 0), "dns": 1, "certificate": 2, "network": 3, "not_listed": 4, "no_name": 5,
        "foreign_address": 6, "unverified": 7, "port": 8, "revoked": 9,
    },
    started=100, updated=220, policy_mtime=1, policy_failed=0, names=10, pending=11, overflows=12, suppressed=13,
    evicted=0, queue_drops=16, log_drops=17, late=18,
)  # fmt: skip


class FakeFilter:
    """Initially enforcing and healthy. The caller is root."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.chains = {"classify", "decided", "exempt"}
        monkeypatch.setattr(netlink, "chain_names", {"evernat_egress": self.chains}.get)
        monkeypatch.setattr(netlink, "counters", {"evernat_egress": {"throttled": 14, "unlogged": 15}}.get)
        monkeypatch.setattr(condition, "RESTART_SECONDS", 0.0)
        monkeypatch.setattr(files, "STALE_SECONDS", float("inf"))
        monkeypatch.setattr(os, "geteuid", lambda: 0)
        Path(data_path.EGRESS_RULES_FILE).touch()
        self.write_policy("enforce")
        self.start()

    def write_policy(self, mode: str) -> None:
        lists = [{"group": "ci", "clients": ["10.0.3.0/24"], "names": []}]
        Path(files.POLICY_FILE).write_text(json.dumps({"mode": mode, "verify": "dns", "sources": [], "lists": lists}))

    def start(self, **changes: int) -> None:
        files.write_status(STATUS._replace(**changes))

    def stop(self) -> None:
        os.unlink(files.STATUS_FILE)

    def monitor(self) -> None:
        self.chains.remove("decided")

    def switch_off(self) -> None:
        os.unlink(data_path.EGRESS_RULES_FILE)
        os.unlink(files.POLICY_FILE)

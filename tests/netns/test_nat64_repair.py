# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the watcher's NAT64 check and repair with TAYGA and real rules. The test acts in place of systemd."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import pytest

from evernat.kernel import data_path
from evernat.watcher.checks.translator import LocalTranslator
from tests.support.netns.nat64_cases import TCP, Flow64
from tests.support.netns.nat64_fixtures import daemons  # noqa: F401 - a fixture
from tests.support.netns.nat64_vpc import Nat64Vpc
from tests.support.netns.small_clusters import CLUSTERS, render_nat64
from tests.support.netns.small_vpc import small_vpc, wait_for

pytestmark = pytest.mark.slow


def test_a_connection_survives_both_repairs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    folder, log = render_nat64(CLUSTERS["elastic_ip"], tmp_path), tmp_path / "commands"
    monkeypatch.setattr(data_path, "STATE_FILE", str(tmp_path / "{}.path"))
    monkeypatch.setenv("PATH", str(folder), prepend=":")
    with small_vpc(f"nat64-{os.getpid()}", folder, Nat64Vpc) as vpc:
        (folder / "systemctl").write_text(f'#!/bin/sh\necho "$*" >>{log}\n')
        flow, local = Flow64(vpc, TCP).exchange(), vpc.on("a", LocalTranslator)
        assert vpc.on("b", lambda: LocalTranslator().check()) == ""

        vpc.shell("a", "nft delete table ip6 evernat")
        wait_for(lambda: "missing: NAT64 nftables" in vpc.on("a", local.check), "a failed check")
        assert (vpc.on("a", local.repair), vpc.on("a", local.check), log.exists()) == ("", "", False)
        flow.exchange()

        vpc.translators["a"].send_signal(signal.SIGSTOP)
        wait_for(lambda: "not processing" in vpc.on("a", local.check), "a failed probe")
        assert vpc.on("a", local.repair) == ""
        assert log.read_text() == "kill --signal=KILL evernat-nat64.service\n--no-block start evernat-nat64.service\n"
        vpc.stop_translator("a")
        vpc.start_translator("a")
        assert vpc.on("a", local.check) == ""
        flow.exchange()

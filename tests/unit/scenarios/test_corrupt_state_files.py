# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that no reader of a state file in /run fails on corrupt content."""

from __future__ import annotations

import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from evernat.kernel import data_path
from evernat.replication import markers
from evernat.state import api_errors, failed_starts, findings, moves, throttling
from evernat.util import lock
from evernat.watcher import heartbeat
from tests.support.node.malformed import broken, outcome


def lately() -> object:
    known = throttling.load()
    return known and known.recent_limits(time.monotonic())


# The module that owns the file, a reader, and valid content.
THROTTLED = b'{"at": 9.5, "links": {"2": {"pps": 7}}, "totals": {"pps": 7}, "reached": {"pps": [9.5]}}'
FILES: dict[str, tuple[Any, Callable[[], object], bytes]] = {
    "api errors": (api_errors, lambda: [api_errors.read(), api_errors.count("other")], b"Unavailable 7\nother 1\n"),
    "failed starts": (failed_starts, lambda: failed_starts.record_start("eni-1"), b"3 995\n"),
    "findings": (findings, lambda: findings.worst_first("eni-1"), b"the source/dest check is on\n"),
    "lock": (lock, lambda: lock.last_action("eni-1"), b"start"),
    "moves": (moves, lambda: moves.record({"seconds": 1.5}), b'{"number": 7, "seconds": 1.5}\n'),
    "throttled": (throttling, lately, THROTTLED),
    "repairs": (
        data_path,
        lambda: data_path.DataPath(None, "eni-1").repair_warnings(),
        b"990 995 999\nnft 12\nrule 100",
    ),
    "heartbeat": (heartbeat, lambda: heartbeat.read_beat(heartbeat.HEARTBEAT_FILE), b"0999.900 0 1 -\n"),
}


@pytest.mark.parametrize("name", FILES)
@given(data=st.data())
def test_a_file_is_read_or_ignored(name: str, tmp_path: Path, data: Any) -> None:
    module, read, sound = FILES[name]
    (tmp_path / "file").write_bytes(data.draw(broken(sound)))
    with pytest.MonkeyPatch.context() as patch:
        for constant in [each for each in vars(module) if each.endswith("_FILE")]:
            patch.setattr(module, constant, str(tmp_path / "file"))
        read()


@given(text=broken(b"995.25"))
def test_a_mark_is_a_time_or_refused(tmp_path: Path, text: bytes) -> None:
    (tmp_path / "mark").write_bytes(text)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(markers, "START_TIME_FILE", str(tmp_path / "mark"))
        assert isinstance(outcome(ValueError, markers.read_start_time), (float, ValueError))

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how the module trial_traffic reads a client, and reports a dead one."""

from __future__ import annotations

from typing import Any
from unittest import mock
from urllib.error import URLError

from ansible_collections.evernat.aws.plugins.modules import trial_traffic

from tests.support.plugins.fake_module import Module
from tests.support.virtual_time import VirtualClock

URL = "http://127.0.0.1:9/record.jsonl"


def run_module(opened: mock.Mock, **options: float) -> dict[str, Any]:
    with mock.patch.multiple(trial_traffic, open_url=opened, MonotonicClock=VirtualClock):
        return Module({}, check_mode=True).run(trial_traffic, url=URL, **options)


def response(moment: float) -> mock.Mock:
    return mock.Mock(read=mock.Mock(return_value=f'{{"t": {moment}, "kind": "start"}}\n'.encode()))


def test_a_client_is_read_without_a_proxy_and_may_be_silent_at_first() -> None:
    opened = mock.Mock(side_effect=[URLError("refused"), ConnectionResetError(), response(5.0), response(6.0)])
    assert run_module(opened, timeout=0)["moment"] == 6.0
    opened.assert_called_with(URL, timeout=trial_traffic.HTTP_TIMEOUT_SECONDS, use_proxy=False)


def test_a_client_that_is_gone_is_blamed_and_has_no_figures() -> None:
    result = run_module(mock.Mock(side_effect=TimeoutError("timed out")), since=5.0)
    assert result.keys() == {"failed", "msg"}
    assert result["msg"].startswith("The test client 127.0.0.1 does not respond (timed out), so it cannot measure")
    assert "not a failure of the cluster" in result["msg"]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the verification commands and the egress test on a node."""

from __future__ import annotations

import http.client
import subprocess
from unittest import mock

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._impl.host_verify import EGRESS_TIMEOUT_SECONDS, run_checks

STATUS = {
    "host": "nat-a",
    "commands": {},
    "status": {"argv": ["evernat"], "environment": {"B": "b"}},
    "settle_seconds": 0,
}
SERVES = subprocess.CompletedProcess([], 0, '{"holder": "nat-a"}', "")


def test_a_command_that_ends_well_runs_once_and_keeps_the_hosts_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("A", "a")
    with mock.patch("subprocess.run", return_value=SERVES) as run:
        run_checks(STATUS)
    (call,) = run.call_args_list
    assert [call.kwargs["env"].get(name) for name in "AB"] == ["a", "b"]


@pytest.mark.parametrize("error", [TimeoutError("no"), ValueError("no"), http.client.BadStatusLine("no")])
def test_the_url_is_asked_as_it_is_written_and_silence_is_an_answer(error: Exception) -> None:
    url = "http://127.0.0.1:9/ip?as=text#top"
    with mock.patch("subprocess.run", return_value=SERVES), mock.patch("http.client.HTTPConnection") as connect:
        connect.return_value.getresponse.side_effect = error
        answers = run_checks({**STATUS, "egress": {"url": url, "source": "127.0.0.2"}})
    connect.assert_called_once_with("127.0.0.1", 9, timeout=EGRESS_TIMEOUT_SECONDS, source_address=("127.0.0.2", 0))
    connect.return_value.request.assert_called_once_with("GET", "/ip?as=text")
    assert answers["egress"] == {"rc": 1, "stdout": "", "stderr": f"no answer from {url} to 127.0.0.2: no"}

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test what a patched node reports when it fails the test with traffic."""

import subprocess
from types import SimpleNamespace

import pytest

from evernat.health import snapshot
from evernat.patching import steps
from evernat.util import process


@pytest.mark.parametrize("exit_code", [0, 1])
def test_a_failed_proof_reports_whether_the_traffic_has_left(monkeypatch, exit_code):
    def run(argv, _seconds):
        code = exit_code if "--from" in argv else int("trace" in argv)
        return subprocess.CompletedProcess(argv, code, '{"text": "done"}', "")

    monkeypatch.setattr(process, "run", run)
    monkeypatch.setattr(snapshot, "take", lambda is_root: [])
    monkeypatch.setattr(snapshot, "settings_here", lambda: [SimpleNamespace()])
    monkeypatch.setattr(steps, "RETRY_SECONDS", 0)
    with pytest.raises(steps.StepError, match=steps.NOT_FORWARDED) as failure:
        steps.prove("nat-b", is_home=False)
    assert ("It may still be active" in str(failure.value)) == bool(exit_code)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a missing or hanging OpenSSH program does not stop provisioning."""

from __future__ import annotations

import subprocess
from unittest.mock import Mock

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._ssh import openssh


@pytest.mark.parametrize("error", [FileNotFoundError(), subprocess.TimeoutExpired("ssh", 1)])
def test_without_an_answer_the_defaults_apply(error: Exception, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(subprocess, "run", run := Mock(side_effect=error))
    assert (openssh.agent_key(), openssh.config("nat-a", 2222, "")) == ("", openssh.Config("nat-a", 2222))
    assert run.call_args.kwargs["timeout"] == openssh.TIMEOUT_SECONDS

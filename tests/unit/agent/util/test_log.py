# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the destination of log lines. pacemaker/test_ocf.py covers their format."""

from __future__ import annotations

import sys
from unittest.mock import Mock

import pytest

from evernat.util.log import Log


@pytest.mark.parametrize("is_terminal", [False, True])
def test_a_person_at_a_terminal_reads_what_the_journal_would_get(
    monkeypatch: pytest.MonkeyPatch, is_terminal: bool
) -> None:
    error, sent = Mock(**{"isatty.return_value": is_terminal}), Mock()
    monkeypatch.setattr(sys, "stderr", error)
    monkeypatch.setattr(Log, "_send", sent)
    Log("evernat", {})("warning", action="start", reason="two words", unknown=None)
    (line,) = (error.write if is_terminal else sent).call_args.args
    assert line.rstrip().endswith(': action=start reason="two words"')
    assert error.write.call_count + sent.call_count == 1

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whatever Pacemaker's commands print, there is an answer."""

from __future__ import annotations

import subprocess

import pytest
from broken import broken
from hypothesis import given
from hypothesis import strategies as st

import programs
from deadline import Deadline
from pacemaker import commands

CIB = b'<instance_attributes>\n<nvpair id="1" name="barred" value="0"/>\n<nvpair id="2" name="path" value="1"/>'


@given(st.integers(0, 1), broken(b"1 nat-a member\n2 nat-b lost\n", b"nat-a nat-b \n", b"S_IDLE\n", CIB))
def test_whatever_is_printed_is_an_answer(code: int, output: bytes) -> None:
    text = output.decode(errors="replace")
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(programs, "run", lambda argv, seconds: subprocess.CompletedProcess(argv, code, text))
        patch.setattr(commands, "begin", lambda argv: None)
        patch.setattr(commands, "end", lambda child, deadline: (code, text))
        for ask in (commands.is_alone, commands.has_lost_a_host):
            assert isinstance(ask(1.0), bool)
        assert isinstance(commands.sees_others(), bool)
        assert isinstance(commands.is_idle(), bool)
        assert isinstance(commands.attributes_in_cib("nat-a", Deadline(1.0)), dict if code == 0 else type(None))

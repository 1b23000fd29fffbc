# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Questions to the data path's command. Its check and its repair are in service/test_repair.py."""

from __future__ import annotations

from pathlib import Path

from kernel.data_path import DataPath


def test_a_command_that_does_not_know_a_question_tells_nothing(tmp_path: Path) -> None:
    command = tmp_path / "router"
    command.write_text('#!/bin/sh\necho one; echo "$1"; [ "$1" = clients ]\n')
    command.chmod(0o755)
    assert [DataPath(str(command), "eni-1").tell(verb) for verb in ("clients", "new")] == [["one", "clients"], []]
    assert DataPath(None, "eni-1").tell("clients") == []

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the module trial_report_check predicts whether a report can be saved, and changes nothing."""

from __future__ import annotations

import errno
import os
from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from ansible_collections.evernat.aws.plugins.modules import trial_report_check

from tests.support.plugins.fake_module import Module


def check(folder: Path, check_mode: bool = False) -> dict[str, Any]:
    files = [str(folder / "trial-nat.json"), str(folder / "trial-nat.svg")]
    return Module({}, check_mode).run(trial_report_check, files=files)


@pytest.mark.parametrize("check_mode", [False, True])
@pytest.mark.parametrize("folder", [".", "new/reports"])
def test_a_writable_or_missing_folder_passes_and_stays_as_it_is(folder: str, check_mode: bool, tmp_path: Path) -> None:
    earlier = tmp_path / "trial-nat.json"
    earlier.write_text("earlier")
    assert check(tmp_path / folder, check_mode) == {"changed": False}
    assert list(tmp_path.iterdir()) == [earlier]
    assert earlier.read_text() == "earlier"


@pytest.mark.parametrize("check_mode", [False, True])
@pytest.mark.parametrize(
    ("folder", "reason"),
    [("file", "Not a directory"), ("file/reports", "Not a directory"), (".", "trial-nat.svg is a directory")],
)
def test_a_path_of_the_wrong_type_is_refused(folder: str, reason: str, check_mode: bool, tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    (tmp_path / "trial-nat.svg").mkdir()
    assert f"in {tmp_path / folder}: {reason}. Set trial_folder to" in check(tmp_path / folder, check_mode)["msg"]


@pytest.mark.parametrize("folder", [".", "new"])
@pytest.mark.parametrize("code", [errno.EROFS, errno.EACCES, errno.ENOSPC])
def test_a_folder_that_rejects_a_write_is_refused_despite_its_mode(folder: str, code: int, tmp_path: Path) -> None:
    with mock.patch("tempfile.TemporaryFile", side_effect=OSError(code, os.strerror(code))) as create:
        assert os.strerror(code) in check(tmp_path / folder)["msg"]
    assert create.call_args.kwargs["dir"] == tmp_path


def test_the_report_of_another_user_is_refused_only_in_a_shared_folder(tmp_path: Path) -> None:
    (tmp_path / "trial-nat.json").touch()
    with mock.patch("os.geteuid", return_value=os.geteuid() + 1):
        assert check(tmp_path) == {"changed": False}
        tmp_path.chmod(0o1777)
        assert "trial-nat.json belongs to another user" in check(tmp_path)["msg"]
    assert check(tmp_path) == {"changed": False}

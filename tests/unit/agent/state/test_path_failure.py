# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the record of a path failure."""

from __future__ import annotations

from pathlib import Path

import pytest

from evernat.state import path_failure


@pytest.mark.parametrize("is_disk_writable", [True, False])
def test_each_service_has_its_own_record(is_disk_writable: bool) -> None:
    if not is_disk_writable:
        Path(path_failure.RECORD_FILES[0].format("eni-1")).mkdir()
    path_failure.record("eni-1", "no\nreplies")
    assert (path_failure.read("eni-1"), path_failure.read("eni-2")) == ("no replies", "")
    path_failure.clear("eni-1")
    assert path_failure.read("eni-1") == ""

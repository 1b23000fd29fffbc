# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the record of a path failure."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import Mock

import pytest

from evernat.state import path_failure
from evernat.watcher import agent


def test_the_monitor_publishes_the_record(monkeypatch: pytest.MonkeyPatch) -> None:
    cib = {"barred-a": "1"}
    monkeypatch.setattr(agent, "read_beat", lambda path: Mock(value=1, replica=None, path=None))
    monkeypatch.setattr(agent, "attributes_in_cib", lambda host, deadline: cib)
    call = Mock(settings=Mock(attribute="barred-a", attribute_like="{}-a".format, service_id="eni-1"))
    assert agent._missing_attributes(call) == {}
    path_failure.record("eni-1", "no replies")
    assert agent._missing_attributes(call) == {"path-failed-a": 1}
    cib["path-failed-a"] = "1"
    path_failure.clear("eni-1")
    assert agent._missing_attributes(call) == {"path-failed-a": None}


@pytest.mark.parametrize("is_disk_writable", [True, False])
def test_each_service_has_its_own_record(is_disk_writable: bool) -> None:
    if not is_disk_writable:
        Path(path_failure.RECORD_FILES[0].format("eni-1")).mkdir()
    path_failure.record("eni-1", "no\nreplies")
    assert (path_failure.read("eni-1"), path_failure.read("eni-2")) == ("no replies", "")
    path_failure.clear("eni-1")
    assert path_failure.read("eni-1") == ""

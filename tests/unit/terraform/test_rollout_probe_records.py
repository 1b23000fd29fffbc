# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the record of the test clients passes through the bucket to a replacement."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace

import pytest
from rollout import probe_records
from rollout.store import Store


class Bucket(dict):
    def get(self, key):
        return SimpleNamespace(body=self[key]) if key in self else None

    def put(self, key, body):
        self[key] = body


@pytest.fixture
def record_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(probe_records, "RECORD_FILE", tmp_path / "record.json")
    return tmp_path / "record.json"


def test_a_new_instance_gets_the_record_of_its_predecessor_and_then_those_of_its_peers(record_file: Path) -> None:
    bucket = Bucket()
    for host, network in (("nat-a", "10.0.2.0/24"), ("nat-b", "10.0.4.0/24")):
        record_file.write_text(f'{{"70": ["{network}"]}}')
        probe_records.save(Store(bucket, host), host)
    hosts = ["nat-a", "nat-b", "nat-c"]
    assert probe_records.load(Store(bucket, "nat-b"), "nat-b", hosts) == []
    record_file.unlink()
    assert probe_records.load(Store(bucket, "nat-b"), "nat-b", hosts) == [
        {"70": ["10.0.4.0/24"]},
        {"70": ["10.0.2.0/24"]},
    ]


def test_a_failed_write_fails_no_step(record_file: Path, capsys: pytest.CaptureFixture[str]) -> None:
    def refuse(_key, _body):
        raise OSError("AccessDenied")

    record_file.write_text("{}")
    probe_records.save(Store(SimpleNamespace(get=lambda key: None, put=refuse), "nat-a"), "nat-a")
    assert "were not saved" in capsys.readouterr().out

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the refresh of the stored instance ID and credentials."""

from __future__ import annotations

from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from _evernat_core.api import ApiError
from evernat.aws import credentials, imds
from evernat.aws.signature import Credentials
from evernat.state import findings, identity
from evernat.watcher import identity_keeper
from evernat.watcher.identity_keeper import CALL_SECONDS, REFRESH_SECONDS, RETRY_SECONDS, IdentityKeeper

OWN, KEYS = "i-0aaaaaaaaaaaaaaaa", ("ASIA1", "hidden", "hidden-too")
DOWN = ApiError("ConnectionError", "the metadata service answered HTTP 429 for a token")


@pytest.fixture(autouse=True)
def node(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(findings, "FINDINGS_FILE", str(tmp_path / "{}.{}"))
    monkeypatch.setattr(identity_keeper, "find_instance_id", lambda metadata, timeout: OWN)


def keeper_with(log: Any, *results: object) -> IdentityKeeper:
    return IdentityKeeper(Mock(**{"credentials.side_effect": results}), "eni-1", log)


def test_only_the_owner_can_read_the_identity(log: Any, tmp_path: Path) -> None:
    assert keeper_with(log, Credentials(*KEYS)).refresh() == REFRESH_SECONDS
    file = Path(identity.FILE)
    assert [each.stat().st_mode & 0o777 for each in (file.parent, *file.parent.iterdir())] == [0o700, 0o600]
    assert imds.find_instance_id(Mock(), 1.0, str(tmp_path / "no-dmi")) == OWN


def test_a_lasting_failure_is_reported_and_keeps_the_credentials(log: Any) -> None:
    identity.write(identity.Identity(-1.0, OWN, KEYS))
    keeper = keeper_with(log, *[DOWN] * 4, Credentials("ASIA2", "secret", "token"))
    for problems in (0, 0, 1, 1):
        assert (keeper.refresh(), len(findings.read("eni-1", findings.METADATA))) == (RETRY_SECONDS, problems)
    assert (len(log.lines), identity.read().keys) == (1, KEYS)
    assert "HTTP 429 for a token); a failover uses the stored ones" in log.last()["reason"]
    assert identity.read().checked_at > 0
    keeper.refresh()
    assert (findings.read("eni-1", findings.METADATA), identity.read().keys[0]) == ([], "ASIA2")


@pytest.mark.parametrize("text", [b"", b"1 2 3", b"x 2 3 4 5", b"1 2 3 4 \xff"])
def test_a_damaged_file_counts_as_missing(log: Any, text: bytes) -> None:
    identity.write(identity.Identity(0.0, OWN, KEYS))
    Path(identity.FILE).write_bytes(text)
    keeper = keeper_with(log, *[DOWN] * 3)
    assert [keeper.refresh() for _unused in range(3)] == [RETRY_SECONDS] * 3
    assert log.last()["reason"].endswith("none are stored for a failover")


def test_the_refresh_comes_before_a_client_would_need_its_own() -> None:
    assert REFRESH_SECONDS + 2 * CALL_SECONDS < credentials.MAX_AGE_SECONDS

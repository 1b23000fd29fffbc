# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the nft commands that mirror client traffic. tests/netns/test_data_path.py tests their effect."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace

import pytest

from evernat.pacemaker import ocf
from evernat.resources.eip import mirror

MARK = 70


@pytest.fixture
def told(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> list[str]:
    """What nft was told, and "forget" for the ways that the kernel knew."""
    commands: list[str] = []

    def run(argv: list[str], seconds: float) -> SimpleNamespace:
        commands.append(argv[1])
        return SimpleNamespace(returncode=0, stderr="Warning: that is no failure")

    monkeypatch.setattr(mirror, "run", run)
    monkeypatch.setattr(mirror, "FAST_PATH_RULES_FILE", str(tmp_path / "fast"))
    monkeypatch.setattr(mirror, "ROUTE_CACHE_FLUSH", str(tmp_path / "flush"))
    monkeypatch.setattr(mirror, "EGRESS_RULES_FILE", str(tmp_path / "egress"))
    return commands


@pytest.mark.parametrize("fast", [False, True])
def test_both_hosts_get_the_packets_until_the_end(told: list[str], tmp_path: Path, fast: bool) -> None:
    """Packets on the fast path would not be copied, so they leave it."""
    if fast:
        (tmp_path / "fast").touch()
    assert mirror.mirror(MARK, begins=True) == ""
    assert told[0] == "add element ip evernat moving_70 { 0.0.0.0/0 timeout 200s }"
    assert told[1:] == (["add element ip evernat_fast moving { 70 timeout 200s }"] if fast else [])
    assert (tmp_path / "flush").exists() is fast
    assert not fast or (tmp_path / "flush").read_text() == "1"
    told.clear()
    assert mirror.mirror(MARK, begins=False) == ""
    assert told == [
        "flush set ip evernat moving_70",
        *(["delete element ip evernat_fast moving { 70 }"] if fast else []),
    ]


def test_an_nft_error_is_reported(told: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    refused = SimpleNamespace(returncode=1, stderr="Error: No such file or directory")
    monkeypatch.setattr(mirror, "run", lambda argv, seconds: refused)
    with pytest.raises(ocf.Failure, match="could not mirror client traffic to the peer: Error: No such file"):
        mirror.enable(MARK)
    assert "could not mirror" in mirror.mirror(MARK, begins=True)
    mirror.disable(MARK)  # the set forgets by itself


def test_the_egress_filter_resets_no_copies_while_mirroring(told: list[str], tmp_path: Path) -> None:
    (tmp_path / "egress").touch()
    mirror.enable(MARK)
    mirror.disable(MARK)
    element = "element ip evernat_egress moving { 70"
    assert told == [
        f"add {element} }}; delete {element} }}; add {element} timeout 200s }}",
        "add element ip evernat moving_70 { 0.0.0.0/0 timeout 200s }",
        "flush set ip evernat moving_70",
        f"delete {element} }}; add {element} timeout 5s }}",
    ]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The reported cause of an outage, and whether it is marked as transient."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest

from evernat.health import outage
from evernat.health.catalog import Trouble


@pytest.mark.parametrize(("kind", "passes"), [("maintenance", False), ("fencing", False), ("host-lost", True)])
def test_a_host_that_is_ready_takes_it_unless_the_whole_pair_is_held_up(
    kind: str, passes: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(outage, "_add_last_try", lambda *given: None)
    pair: Any = SimpleNamespace(
        service=SimpleNamespace(what="the interface", name=""),
        hosts={},
        step=None,
        is_disabled=False,
        banned=[],
        fencing=["nat-b"],
    )
    trouble, reason = Trouble("unserved", "", "", ""), Trouble(kind, "nat-b", "it is held up", "end that")
    outage.explain(trouble, pair, ["nat-a"], [reason])
    assert (trouble.passes, "nat-a will take over" in trouble.message) == (passes, passes)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the queries that a start runs while it imports its modules."""

from __future__ import annotations

import threading
from unittest.mock import Mock

from evernat.util.prefetch import VALID_SECONDS, Prefetch


def test_the_early_answer_is_waited_for_and_used_once() -> None:
    asked = Mock(side_effect=["early", "anew"])
    early = Prefetch(lambda: threading.Event().wait(0.05) or asked(), lambda: 100.0)
    assert [early(), early()] == ["early", "anew"]


def test_an_answer_of_long_ago_is_asked_for_again() -> None:
    assert Prefetch(Mock(side_effect=["early", "anew"]), Mock(side_effect=[100.0, 100.0 + VALID_SECONDS]))() == "anew"


def test_an_early_question_that_fails_is_asked_again() -> None:
    assert Prefetch(Mock(side_effect=[OSError(), "anew"]))() == "anew"

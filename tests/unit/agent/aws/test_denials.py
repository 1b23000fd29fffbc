# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which denials of a dry run count as a missing permission."""

from __future__ import annotations

from itertools import chain, repeat
from unittest.mock import Mock

import pytest

from _evernat_core.api import ApiError
from evernat.aws import denials
from evernat.aws.responses import STALE_SECONDS
from tests.support.virtual_time import VirtualClock


@pytest.fixture(autouse=True)
def clock(monkeypatch):
    virtual = VirtualClock()
    monkeypatch.setattr(denials, "time", virtual)
    return virtual


def last_tried_id(denied_ids, read_id, timeout=60.0):
    return denials.repeat_if_moved(lambda tried_id: tried_id, denied_ids.__contains__, "old", read_id, timeout)


def test_an_allowed_call_needs_no_read():
    read_id = Mock()
    assert last_tried_id(set(), read_id) == "old"
    read_id.assert_not_called()


@pytest.mark.parametrize(
    ("reads", "denied_ids", "expected"),
    [
        pytest.param(["old"], {"old"}, "old", id="no move"),
        pytest.param(["old", "old", "new"], {"old"}, "new", id="stale reads"),
        pytest.param(["", "", "new"], {"old"}, "new", id="a move in progress"),
        pytest.param([""], {"old"}, "", id="no successor"),
        pytest.param(["new"], {"old", "new"}, "new", id="the successor is denied too"),
        pytest.param(["new", "newer"], {"old", "new"}, "newer", id="two moves"),
    ],
)
def test_the_result_is_that_of_the_current_id(reads, denied_ids, expected):
    assert last_tried_id(denied_ids, Mock(side_effect=chain(reads, repeat(reads[-1])))) == expected


@pytest.mark.parametrize(("timeout", "limit"), [(60.0, STALE_SECONDS), (10.0, 5.0)])
def test_the_wait_for_a_move_is_bounded(clock, timeout, limit):
    began = clock.monotonic()
    last_tried_id({"old"}, lambda: "old", timeout)
    assert limit - denials.PAUSE_SECONDS <= clock.monotonic() - began <= limit


def test_a_failed_read_is_reported_instead_of_the_unconfirmed_denial():
    with pytest.raises(ApiError, match="RequestLimitExceeded"):
        last_tried_id({"old"}, Mock(side_effect=["old", ApiError("RequestLimitExceeded")]))

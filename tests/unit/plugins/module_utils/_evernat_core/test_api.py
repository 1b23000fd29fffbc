# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the classification of AWS errors, and which calls are retried."""

from __future__ import annotations

from unittest.mock import Mock

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import (
    AdaptiveTimeout,
    ApiError,
    retry_api_call,
)

from tests.support.virtual_time import VirtualClock

KINDS = {
    "lost": "Timeout ConnectionError BadAnswer RequestTimeout InternalError InternalFailure",
    "busy": "RequestLimitExceeded EC2ThrottledException Throttling ThrottlingException Unavailable ServiceUnavailable",
    "stale": "InvalidNetworkInterface.InUse InvalidAttachmentID.NotFound IncorrectState IncorrectInstanceState"
    " Resource.AlreadyAssociated InvalidAssociationID.NotFound",
    "": "UnauthorizedOperation InvalidParameterValue",
}


@pytest.mark.parametrize(("kind", "code"), [(kind, code) for kind, codes in KINDS.items() for code in codes.split()])
def test_an_error_is_of_one_kind_at_most(kind: str, code: str) -> None:
    assert "".join(each for each in ("lost", "busy", "stale") if getattr(ApiError(code), each)) == kind


def test_only_a_call_that_is_lost_or_throttled_is_made_again() -> None:
    call = Mock(side_effect=[ApiError("Timeout"), ApiError("RequestLimitExceeded"), ApiError("IncorrectState"), "done"])
    with pytest.raises(ApiError, match="IncorrectState"):
        retry_api_call(call, VirtualClock(), float("inf"), lambda times: 1.0)


def test_only_a_timeout_gives_calls_more_time_and_only_a_quick_answer_takes_it_back() -> None:
    allowed = AdaptiveTimeout(3.0)
    for code in ("RequestLimitExceeded", "Timeout"):
        allowed.failed(ApiError(code))
    allowed.answered(2.9)
    assert allowed.seconds == 6.0

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test when a listing gets a page size, and that it is read to its end."""

from unittest.mock import Mock
from xml.etree.ElementTree import fromstring

import pytest

from _evernat_core.api import ApiError
from evernat.aws import filters

CALL = {"Action": "DescribeRouteTables", "Filter.1.Name": "vpc-id", "Filter.1.Value.1": "vpc-1"}
SIZED = {**CALL, "MaxResults": "100"}
REFUSAL = ApiError("OperationNotPermitted")
FIRST, SECOND, LAST = (fromstring(f"<R><nextToken>{token}</nextToken></R>") for token in ("a", "b", ""))


@pytest.mark.parametrize(
    ("responses", "calls"),
    [
        ([LAST], [CALL]),
        ([FIRST, LAST], [CALL, {**CALL, "NextToken": "a"}]),
        ([REFUSAL, FIRST, SECOND, LAST], [CALL, SIZED, {**SIZED, "NextToken": "a"}, {**SIZED, "NextToken": "b"}]),
    ],
)
def test_a_page_size_is_sent_only_after_a_refusal(responses, calls):
    ask = Mock(side_effect=responses)
    assert [*filters.all_pages(ask, CALL)] == [page[0] for page in responses if page is not REFUSAL]
    assert [each.args[0] for each in ask.call_args_list] == calls


@pytest.mark.parametrize(
    ("call", "responses"),
    [
        (CALL, [ApiError("UnauthorizedOperation")]),
        (CALL, [REFUSAL, REFUSAL]),
        (CALL, [REFUSAL, FIRST, ApiError("Timeout")]),
        (SIZED, [REFUSAL]),
        ({"Action": "DescribeAddresses"}, [REFUSAL]),
    ],
)
def test_any_other_error_is_raised_instead_of_a_partial_listing(call, responses):
    with pytest.raises(ApiError, match=responses[-1].code):
        filters.all_pages(Mock(side_effect=responses), call)

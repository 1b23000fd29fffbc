# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""List EC2 resources by filter. Unfiltered calls share a smaller rate limit (EC2 developer guide, throttling)."""

from __future__ import annotations

from _evernat_core.api import ApiError

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence
    from xml.etree.ElementTree import Element

UNPAGED_REFUSAL_CODE = "OperationNotPermitted"
PAGE_SIZE = "100"  # the largest that DescribeRouteTables accepts
ACTIONS_WITHOUT_PAGES = ("DescribeAddresses",)


def filtered_call(action: str, filters: Mapping[str, Sequence[str]]) -> dict[str, str]:
    """Return the query parameters of a Describe call. `filters` maps each filter's name to its values."""
    call = {"Action": action}
    for filter_number, (name, values) in enumerate(filters.items(), 1):
        call[f"Filter.{filter_number}.Name"] = name
        call.update({f"Filter.{filter_number}.Value.{number}": value for number, value in enumerate(values, 1)})
    return call


def all_pages(ask: Callable[[Mapping[str, str]], Element], call: Mapping[str, str]) -> Element:
    """Return a response that has the elements of every page of a listing. Raises ApiError.

    Pages cost round trips, so a page size is added only after EC2 has refused the call, as it does in some large
    accounts (https://github.com/hashicorp/terraform-provider-aws/issues/31344).
    """
    try:
        pages = [ask(call)]
    except ApiError as error:
        if error.code != UNPAGED_REFUSAL_CODE or "MaxResults" in call or call["Action"] in ACTIONS_WITHOUT_PAGES:
            raise
        call = {**call, "MaxResults": PAGE_SIZE}
        pages = [ask(call)]
    while token := pages[-1].findtext("{*}nextToken"):
        pages.append(ask({**call, "NextToken": token}))
    response = pages[0].makeelement(pages[0].tag, {})
    response.extend([element for page in pages for element in page])
    return response

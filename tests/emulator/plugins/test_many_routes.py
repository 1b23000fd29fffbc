# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the commands for NAT gateways do not search all route tables for each client route."""

from __future__ import annotations

from unittest import mock

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import dependents

from tests.support.snapshots.gateways import Gateways, account, aws

__all__ = ["account", "aws"]


@pytest.mark.parametrize("move", ["bypass", "to_nat_gateways"])
def test_more_client_tables_cause_no_more_searches(account: Gateways, move: str) -> None:
    def searches(operation: str) -> int:
        with mock.patch.object(dependents, "all_routes", wraps=dependents.all_routes) as search:
            account.moved(operation)
        return search.call_count

    def searches_with(further_tables: int) -> list[int]:
        account.begin()
        account.build("elastic_ip")
        interface = account.eni("nat-a")
        for _unused in range(further_tables):
            account.add_table(NetworkInterfaceId=interface)
        moving = searches(move)
        assert {*account.targets()} == {*account.gateways()}
        if move == "bypass":
            account.end_bypass()
        return [moving, searches("finish_bypass")]

    assert searches_with(10) == searches_with(0)

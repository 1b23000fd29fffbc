# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that site refuses values that cannot work before any change, and that nothing else is stopped."""

from __future__ import annotations

from typing import Any

from tests.support.snapshots.gateways import Gateways, account, aws

__all__ = ["account", "aws"]

UNUSABLE = {
    "cluster_endpoint": "ec2.eu-west-1.amazonaws.com",
    "cluster_path_targets": ["example.com.:443"],
    "cluster_monitor_interval": 0,
    "router_sync_port": 5405,
    "provision_timeout": 10**12,
}


def unnamed(account: Gateways) -> list[str]:
    """Return the unusable settings that the refusal of site does not name."""
    message = account.refusal()
    return [name for name in UNUSABLE if name not in message]


def test_a_new_cluster_is_not_begun(account: Gateways) -> None:
    account.describe("elastic_ip")
    account.variables.update(UNUSABLE)
    assert unnamed(account) == []


def test_only_site_is_stopped(account: Gateways) -> None:
    def passes(action: str, **options: Any) -> None:
        result = account.run(action, **options)
        assert not result.get("failed"), result["msg"]

    account.build("elastic_ip")
    valid = dict(account.variables)
    account.variables.update(UNUSABLE)
    assert unnamed(account) == []
    passes("nat_pair_verify")  # verify and switchover
    account.moved("bypass")
    account.variables = valid
    account.end_bypass()
    account.variables.update(UNUSABLE)
    account.moved("finish_bypass")
    account.moved("to_nat_gateways")
    passes("nat_pair_removal", name="nat", elastic_ips=[])

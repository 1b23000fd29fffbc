# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `site` terminates an instance with `state: absent` only while it has no egress IP."""

from __future__ import annotations

from typing import Any

import pytest

from tests.support.snapshots.gateways import Gateways, account, aws
from tests.support.snapshots.pairs import OF_SITE, own, site

__all__ = ["account", "aws"]


def test_an_instance_that_takes_over_while_its_group_is_deleted_stays_until_it_is_drained(
    account: Gateways, monkeypatch: pytest.MonkeyPatch
) -> None:
    account.describe("three_zones")
    site(account, "site", nat64=False, replace_hosts=True)
    address = own(account, "describe_addresses", "Addresses", "nat-b")
    answer = account._answer
    terminated = []
    associations = []

    def fail_over(api: Any, operation: str, timeout: float, parameters: Any) -> Any:
        if operation == "delete_auto_scaling_group":
            target = {"NetworkInterfaceId": account.eni("nat-c"), "AllowReassociation": True}
            associations.append(account.ec2.associate_address(AllocationId=address["AllocationId"], **target))
        if operation == "terminate_instances":
            terminated.extend(parameters["InstanceIds"])
        return answer(api, operation, timeout, parameters)

    monkeypatch.setattr(Gateways, "_answer", lambda _account, *call: fail_over(*call))
    account.variables["provision_hosts"][-1]["state"] = "absent"
    refused = account.run("nat_pair", routes="without", **OF_SITE)
    assert terminated == []
    assert f"nat-c was not terminated, because it has taken over the egress IP {address['PublicIp']}" in refused["msg"]

    assert account.run("nat_pair", routes="without", **OF_SITE)["leaving"] == ["nat-c"]  # the role drains it
    account.ec2.disassociate_address(AssociationId=associations[0]["AssociationId"])
    assert not account.run("nat_pair", routes="without", **OF_SITE).get("failed")
    assert len(terminated) == 1

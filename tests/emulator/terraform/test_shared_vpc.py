# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the module in a VPC that another account shares, where only the owner can set routes."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.terraform.deployment import DEFAULT_ROUTE, deployment

pytestmark = pytest.mark.usefixtures("installed")
OWNER = "210987654321"


def test_the_plan_refuses_route_tables_only_in_a_shared_vpc_and_calls_nothing_new(tmp_path: Path) -> None:
    with deployment(tmp_path, unseen=()) as root:
        net = root.create_network()
        root.write(
            zonal={"name": "zonal", "zones": net.zones("ab")},
            listed={"name": "listed", "subnet_ids": net.public[:1], "route_table_ids": net.tables[2:]},
            unrouted={"name": "unrouted", "subnet_ids": net.public[:1], "route_table_ids": []},
        )
        root.aws.settings.vpc_owner = OWNER
        errors = root.plan().errors
        assert [f"Only the VPC's owner, account {OWNER}, can set its routes" in each for each in errors] == [True] * 2

        root.aws.settings.vpc_owner = None
        actions = {}
        for commit in ("231d6ad4", None):
            root.use_module(commit)
            mark = root.aws.calls.mark()
            assert root.plan().errors == []
            calls = root.aws.calls.since(mark)
            actions[commit] = {each.action for each in calls}, sum(each.service == "sts" for each in calls)
        released, identity_calls = actions["231d6ad4"]
        # egress_routes.tf looks up the cluster's ENIs. That needs no new permission, because each refresh reads them.
        assert actions[None] == ({*released, "DescribeNetworkInterfaces"}, identity_calls)


@pytest.mark.slow
def test_destroy_removes_a_failed_apply_of_0_7_1_and_a_cluster_without_tables_applies(tmp_path: Path) -> None:
    with deployment(tmp_path, unseen=()) as root:
        net = root.create_network()
        root.aws.settings.vpc_owner = OWNER
        root.use_module("231d6ad4")
        root.write(nat={"zones": {"a": net.zone(0)}})
        root.apply(codes=(1,))
        assert root.leftovers()["addresses"]
        root.use_module()
        root.destroy()
        assert root.leftovers() == {}

        root.write(nat={"zones": {"a": {"subnet_id": net.public[0], "client_cidrs": ["10.0.100.0/24"]}}})
        root.apply()
        assert (len(root.instances()), root.routes(), root.plan(refresh=True).actions) == (2, {}, {})
        root.destroy()
        assert root.leftovers() == {}


@pytest.mark.slow
def test_with_a_visible_main_table_apply_fails_at_the_route_and_destroy_works(tmp_path: Path) -> None:
    """AWS does not say whether a participant sees the main table when a shared subnet uses it."""
    with deployment(tmp_path, unseen=()) as root:
        net = root.create_network()
        filters = [{"Name": "vpc-id", "Values": [net.vpc_id]}, {"Name": "association.main", "Values": ["true"]}]
        [main] = root.ec2.describe_route_tables(Filters=filters)["RouteTables"]
        subnet = root.ec2.create_subnet(VpcId=net.vpc_id, CidrBlock="10.0.50.0/24")["Subnet"]["SubnetId"]
        root.ec2.associate_route_table(RouteTableId=main["RouteTableId"], SubnetId=subnet)
        root.aws.settings.vpc_owner = OWNER
        root.write(nat={"zones": {"a": net.zone(0)}})
        output = root.apply(codes=(1,))
        assert ("UnauthorizedOperation" in output, DEFAULT_ROUTE in output) == (True, True), output
        root.destroy()
        assert root.leftovers() == {}

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the plan check finds lost routes and retired NAT instances, whichever resource declares them."""

from __future__ import annotations

import pytest

from tests.support.terraform.plans import DEFAULT, NAT64, Workspace, change, created, deleted, kept, route, table

PEERING = {"cidr_block": "10.1.0.0/16", "vpc_peering_connection_id": "pcx-1"}
OLD_ENI = {"id": "eni-old", "subnet_id": "subnet-1", "source_dest_check": False, "attachment": [{"instance": "i-old"}]}
KEPT_ENI = kept("module.old.aws_network_interface.main", **OLD_ENI)
FORWARDS = {"subnet_id": "subnet-1", "source_dest_check": False}
REMOVALS = [
    [deleted("module.old.aws_network_interface.main", **OLD_ENI)],
    [deleted("aws_instance.nat", id="i-old", **FORWARDS)],
    [deleted("aws_spot_instance_request.nat", id="sir-1", spot_instance_id="i-old", **FORWARDS)],
    [deleted("aws_instance.with_second_eni", id="i-old", subnet_id="subnet-1", source_dest_check=True), KEPT_ENI],
    [deleted("module.old.aws_autoscaling_group.main", id="old"), KEPT_ENI],
    [deleted("aws_network_interface_attachment.nat", network_interface_id="eni-old"), KEPT_ENI],
    [deleted("aws_eip_association.nat", network_interface_id="eni-old")],
    [deleted("aws_eip.nat", id="eipalloc-1", public_ip="192.0.2.1", network_interface="eni-old")],
]


@pytest.mark.parametrize("kind", ["aws_route_table", "aws_default_route_table"])
@pytest.mark.parametrize("destination", [{"cidr_block": DEFAULT}, {"ipv6_cidr_block": NAT64}], ids=str)
@pytest.mark.parametrize("after", [{"route": [PEERING]}, {"route": []}, {}], ids=["others", "none", "unknown"])
def test_an_inline_client_route_is_not_deleted(tmp_path, kind, destination, after):
    before = {"id": "rtb-a", "route": [PEERING, {**destination, "network_interface_id": "eni-1"}]}
    plan = [
        change(f"{kind}.private", "update", before=before, after={"id": "rtb-a", **after}),
        created("aws_route.new", **route("rtb-a", "eni-", *destination.values())),
    ]
    workspace = Workspace(tmp_path)
    assert "of rtb-a. A table with inline route blocks" in workspace.refusal(plan)
    assert "moved" not in workspace.check(plan, "--moved").stdout


def test_another_inline_route_may_go(tmp_path):
    default = {"cidr_block": DEFAULT, "nat_gateway_id": "nat-1"}
    before, after = ({"id": "rtb-a", "route": routes} for routes in ([PEERING, default], [default]))
    assert Workspace(tmp_path).refusal([change("aws_route_table.private", "update", before=before, after=after)]) == ""


@pytest.mark.parametrize("plan", REMOVALS, ids=lambda plan: plan[0]["address"])
def test_a_nat_instance_stays_until_no_table_outside_the_state_uses_it(tmp_path, plan):
    workspace = Workspace(tmp_path)
    public = table("rtb-public", "subnet-1", {DEFAULT: "igw-1"})
    outside = table("rtb-b", "subnet-b", {DEFAULT: "eni-old"})
    outside["Routes"][-1]["InstanceId"] = "i-old"
    plan = [*plan, kept("aws_subnet.public", id="subnet-1", vpc_id="vpc-1")]
    workspace.set_tables(public, outside)
    assert "of rtb-b would still lead to it" in workspace.refusal(plan, "--release 192.0.2.1")
    workspace.set_tables(public, table("rtb-b", "subnet-b", {DEFAULT: "eni-new"}))
    assert workspace.refusal(plan, "--release 192.0.2.1") == ""


TWO_VPCS = [kept("aws_subnet.a", id="subnet-1", vpc_id="vpc-1"), kept("aws_subnet.b", id="subnet-2", vpc_id="vpc-2")]
SERVER = {"subnet_id": "subnet-1", "primary_network_interface_id": "eni-7"}
ADDRESS = deleted("aws_eip.bastion", id="eipalloc-7", public_ip="192.0.2.7", network_interface="eni-7")


@pytest.mark.parametrize(
    "plan",
    [
        [ADDRESS, kept("aws_instance.bastion", id="i-7", **SERVER)],
        [ADDRESS, deleted("aws_instance.bastion", id="i-7", **SERVER)],
        [ADDRESS, kept("aws_spot_instance_request.bastion", id="sir-7", **SERVER)],
        [deleted("aws_eip_association.a", network_interface_id="eni-7"), kept("aws_instance.a", id="i-7", **SERVER)],
    ],
    ids=["kept", "deleted", "spot", "association"],
)
def test_a_servers_address_may_go_in_a_state_with_two_vpcs_unless_it_is_a_nat(tmp_path, plan):
    workspace, plan = Workspace(tmp_path), [*plan, *TWO_VPCS]
    public = table("rtb-public", "subnet-1", {DEFAULT: "igw-1"})
    workspace.set_tables(public)
    assert workspace.refusal(plan, "--release 192.0.2.7") == ""
    assert workspace.lines("reads")[-1].endswith("Name=vpc-id,Values=vpc-1")
    workspace.set_tables(public, table("rtb-b", "subnet-b", {DEFAULT: "eni-7"}))
    assert "of rtb-b would still lead to it" in workspace.refusal(plan, "--release 192.0.2.7")


def test_the_address_of_a_server_outside_the_state_may_go_once_both_vpcs_are_read(tmp_path):
    workspace, plan = Workspace(tmp_path), [ADDRESS, *TWO_VPCS]
    first, second = table("rtb-1", "subnet-1", {}), table("rtb-2", "subnet-2", {}, "vpc-2")
    workspace.set_tables(first, second)
    assert workspace.refusal(plan, "--release 192.0.2.7") == ""
    workspace.set_tables(first, table("rtb-2", "subnet-2", {DEFAULT: "eni-7"}, "vpc-2"))
    assert "of rtb-2 would still lead to it" in workspace.refusal(plan, "--release 192.0.2.7")
    workspace.set_tables(first)
    assert "Use the credentials of the plan's account" in workspace.refusal(plan, "--release 192.0.2.7")

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the plan check finds lost routes and retired NAT instances, whichever resource declares them."""

from __future__ import annotations

import pytest

from tests.support.terraform.plans import (
    DEFAULT,
    NAT64,
    Workspace,
    change,
    created,
    deleted,
    kept,
    rerouted,
    route,
    table,
    taking_over,
)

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


# --- an instance that has its address on one ENI, and gets its clients on another

RELEASE = "--release 192.0.2.7"
SUBNET = TWO_VPCS[0]
INSTANCE = kept("aws_instance.nat", id="i-7", **SERVER)
ASSOCIATION = deleted("aws_eip_association.nat", network_interface_id="eni-7", instance_id="i-7")
ADDRESS_LOSSES = {
    "association": [ASSOCIATION],
    "address": [deleted("aws_eip.nat", **ADDRESS["change"]["before"], instance="i-7")],
    "instance in the state": [ADDRESS, INSTANCE],
    "spot": [ADDRESS, kept("aws_spot_instance_request.nat", id="sir-7", spot_instance_id="i-7", **SERVER)],
}


def table_to(interface_id, instance_id, subnet="subnet-b"):
    found = table("rtb-b", subnet, {DEFAULT: interface_id})
    found["Routes"][-1]["InstanceId"] = instance_id
    return found


@pytest.mark.parametrize("subnets", [[SUBNET], TWO_VPCS], ids=["one VPC", "two VPCs"])
@pytest.mark.parametrize("loss", ADDRESS_LOSSES)
def test_an_instance_keeps_its_address_until_no_route_leads_to_any_of_its_enis(tmp_path, loss, subnets):
    workspace, plan = Workspace(tmp_path), [*ADDRESS_LOSSES[loss], *subnets]
    others = [table("rtb-public", "subnet-1", {DEFAULT: "igw-1"}), table("rtb-2", "subnet-2", {}, "vpc-2")]
    for interface_id in ("eni-inner", "eni-7"):
        workspace.set_tables(*others, table_to(interface_id, "i-7"))
        assert workspace.refusal(plan, RELEASE).startswith(
            f"i-7 would lose {plan[0]['address']}, but the route 0.0.0.0/0 of rtb-b would still lead to it."
        )
    for harmless in (table_to("eni-8", "i-8"), table_to("eni-inner", "i-7", subnet="")):
        workspace.set_tables(*others, harmless)
        assert workspace.refusal(plan, RELEASE) == ""


def test_the_address_may_go_in_the_step_that_moves_the_route(tmp_path):
    workspace = Workspace(tmp_path)
    workspace.set_tables(table("rtb-public", "subnet-1", {DEFAULT: "igw-1"}), table_to("eni-inner", "i-7"))
    moved = rerouted("aws_route.default", "eni-inner", "nat-1", "rtb-b")
    assert workspace.refusal([ASSOCIATION, SUBNET, moved]) == ""


@pytest.mark.parametrize(("instance_id", "is_refused"), [("i-7", True), ("i-8", False)])
@pytest.mark.parametrize("shown_by", ["route", "ENI", "attachment"])
def test_the_state_alone_shows_a_route_to_another_eni(tmp_path, shown_by, instance_id, is_refused):
    inline = kept("aws_route_table.b", id="rtb-b", route=[{"cidr_block": DEFAULT, "network_interface_id": "eni-inner"}])
    attached = {"network_interface_id": "eni-inner", "instance_id": instance_id}
    state = {
        "route": [kept("aws_route.default", **route("rtb-b", "eni-inner"), instance_id=instance_id)],
        "ENI": [inline, kept("aws_network_interface.inner", id="eni-inner", attachment=[{"instance": instance_id}])],
        "attachment": [inline, kept("aws_network_interface_attachment.inner", **attached)],
    }
    refusal = Workspace(tmp_path).refusal([ASSOCIATION, *state[shown_by]], "--state-only")
    assert ("i-7 would lose aws_eip_association.nat" in refusal, bool(refusal)) == (is_refused, is_refused)


@pytest.mark.parametrize(("instance_id", "is_refused"), [("i-old", True), ("i-8", False)])
def test_a_cluster_takes_no_address_while_an_inline_route_leads_to_another_eni(tmp_path, instance_id, is_refused):
    inline = kept("aws_route_table.b", id="rtb-b", route=[{"cidr_block": DEFAULT, "network_interface_id": "eni-inner"}])
    inner = kept("aws_network_interface.inner", id="eni-inner", attachment=[{"instance": instance_id}])
    refusal = Workspace(tmp_path).refusal([*taking_over(), inline, inner], "--state-only")
    assert ("i-old would lose 192.0.2.1" in refusal, bool(refusal)) == (is_refused, is_refused)


def test_an_instance_may_lose_an_eni_that_has_no_route(tmp_path):
    workspace = Workspace(tmp_path)
    workspace.set_tables(table_to("eni-inner", "i-7"))
    spare = deleted("aws_network_interface_attachment.spare", network_interface_id="eni-spare", instance_id="i-7")
    assert workspace.refusal([spare, SUBNET, INSTANCE]) == ""

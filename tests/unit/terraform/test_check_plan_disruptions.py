# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the plan check refuses each change that can take a NAT's address or ENI, and passes the harmless ones."""

from __future__ import annotations

import base64
from pathlib import Path
from typing import Any

import pytest

from tests.support.terraform import plans
from tests.support.terraform.plans import DEFAULT, Workspace, change, created, deleted, kept, rerouted, table

UNKNOWN = object()
RELEASE = "--outage --release 192.0.2.1 --release 192.0.2.7 --release 192.0.2.8"
STRANDED = "but the route 0.0.0.0/0 of rtb-b would still lead to it"
ORDERS = {"delete first": ("delete", "create"), "create first": ("create", "delete")}


def server(name: str, number: int, *, forwards: bool) -> dict[str, dict]:
    """Return an instance that has its address on its second ENI."""
    instance, outer = f"i-{number}", f"eni-{number}outer"
    common = {"subnet_id": "subnet-1", "source_dest_check": not forwards, "tags": {"Name": name}}
    address = {"public_ip": f"192.0.2.{number}"}
    primary = {"primary_network_interface_id": f"eni-{number}", "instance_type": "t3.small"}
    attached = {"network_interface_id": outer, "instance_id": instance}
    return {
        f"aws_instance.{name}": {"id": instance, **primary, **common},
        f"aws_network_interface.{name}": {
            "id": outer,
            "attachment": [{"instance": instance}],
            "private_ips": ["10.0.0.4", "10.0.0.5"],
            **common,
        },
        f"aws_network_interface_attachment.{name}": attached,
        f"aws_eip.{name}": {"id": f"eipalloc-{number}", "network_interface": outer, "instance": instance, **address},
        f"aws_eip_association.{name}": {"allocation_id": f"eipalloc-{number}", **attached, **address},
    }


STATE = {
    "aws_subnet.public": {"id": "subnet-1", "vpc_id": "vpc-1"},
    **server("nat", 7, forwards=True),
    **server("web", 8, forwards=False),
    "aws_instance.other": {"id": "i-other", "subnet_id": "subnet-1", "source_dest_check": True},
    "aws_eip.free": {"id": "eipalloc-9", "public_ip": "192.0.2.9"},
    "aws_nat_gateway.this": {**plans.gateway(2), "subnet_id": "subnet-1", "secondary_allocation_ids": ["eipalloc-3"]},
    "aws_nat_gateway_eip_association.this": {"nat_gateway_id": "nat-2", "allocation_id": "eipalloc-4"},
    **{each["address"]: each["change"]["before"] for each in plans.cluster(interface="eni-1")},
    "aws_eip.egress": {"id": "eipalloc-1", "public_ip": "192.0.2.1", "network_interface": "eni-1"},
    'module.nat.aws_eip_association.nat["a"]': {"allocation_id": "eipalloc-1", "network_interface_id": "eni-1"},
    'module.nat.aws_autoscaling_group.host["a"]': {"id": "a"},
    'module.nat.aws_autoscaling_group.host["b"]': {"id": "b"},
}


def edited(address: str, *actions: str, **values: Any) -> dict:
    """Return a change of a resource in the state, by default in place."""
    after = {key: value for key, value in {**STATE[address], **values}.items() if value is not UNKNOWN}
    found = change(address, *(actions or ["update"]), before=STATE[address], after=after)
    found["change"]["after_unknown"] = {key: True for key, value in values.items() if value is UNKNOWN}
    return found


def removed(address: str) -> dict:
    return deleted(address, **STATE[address])


def plan_with(*changes: dict) -> list[dict]:
    changed = {each["address"] for each in changes}
    return [*changes, *(kept(address, **values) for address, values in STATE.items() if address not in changed)]


def route_to(workspace: Workspace, target: str) -> None:
    """Let a table outside the state lead to a target."""
    outside = table("rtb-b", "subnet-b", {DEFAULT: target})
    if target == "eni-7":
        outside["Routes"][-1]["InstanceId"] = "i-7"
    workspace.set_tables(table("rtb-public", "subnet-1", {DEFAULT: "igw-1"}), outside)


def configured(address: str, **references: str) -> dict:
    expressions = {name: {"references": [reference]} for name, reference in references.items()}
    return {"root_module": {"resources": [{"address": address, "expressions": expressions}]}}


def server_changes(name: str, number: int) -> dict[str, dict]:
    """Return the changes that can end a server's NAT."""
    instance, outer, address = f"i-{number}", f"eni-{number}outer", f"eipalloc-{number}"
    association = f"aws_eip_association.{name}"
    attachment = f"aws_network_interface_attachment.{name}"
    block = [{"network_interface_id": outer}]
    script = base64.b64encode(f"eip_id={address}\n".encode()).decode()
    found = {
        "address moved": edited(f"aws_eip.{name}", instance="i-other"),
        "address moved to an unknown ENI": edited(f"aws_eip.{name}", network_interface=UNKNOWN),
        "address moved to another private IP": edited(f"aws_eip.{name}", associate_with_private_ip="10.0.0.5"),
        "address disassociated": edited(f"aws_eip.{name}", instance="", network_interface=""),
        "ENI detached": removed(attachment),
        "ENI deleted": removed(f"aws_network_interface.{name}"),
        "attachment block removed": edited(f"aws_network_interface.{name}", attachment=[]),
        "attachment block moved": edited(f"aws_network_interface.{name}", attachment=[{"instance": "i-other"}]),
        "attachment block unknown": edited(f"aws_network_interface.{name}", attachment=[{}]),
        "private IP removed": edited(f"aws_network_interface.{name}", private_ips=["10.0.0.4"]),
        "instance type": edited(f"aws_instance.{name}", instance_type="t3.large"),
        "unknown user data": edited(f"aws_instance.{name}", user_data=UNKNOWN),
        "future argument": edited(f"aws_instance.{name}", future_argument="on"),
        "source check": edited(f"aws_instance.{name}", source_dest_check=True),
        "stopped": created("aws_ec2_instance_state.new", instance_id=instance, state="stopped"),
        "stopped for a volume": deleted(
            "aws_volume_attachment.data", instance_id=instance, stop_instance_before_detaching=True
        ),
        "new association": created("aws_eip_association.new", allocation_id=address, instance_id="i-other"),
        "new association by IP": created("aws_eip_association.new", public_ip=f"192.0.2.{number}"),
        "new association with another private IP": created(
            "aws_eip_association.new", allocation_id=address, network_interface_id=outer, private_ip_address="10.0.0.5"
        ),
        "displaced by an association": created(
            "aws_eip_association.new", allocation_id="eipalloc-9", network_interface_id=outer
        ),
        "displaced by a new address": created("aws_eip.new", instance=instance),
        "displaced by an old address": edited("aws_eip.free", network_interface=outer),
        "new gateway": created("aws_nat_gateway.new", allocation_id=address, subnet_id="subnet-1"),
        "new gateway association": created("aws_nat_gateway_eip_association.new", allocation_id=address),
        "new load balancer": created("aws_lb.new", subnet_mapping=[{"allocation_id": address}]),
        "new attachment": created(
            "aws_network_interface_attachment.new", network_interface_id=outer, instance_id="i-other"
        ),
        "new instance": created("aws_instance.new", primary_network_interface=block),
        "new launch template": created("aws_launch_template.new", network_interfaces=block),
        "new boot script": created("aws_launch_template.new", user_data=script),
    }
    for label, order in ORDERS.items():
        found[f"association moved, {label}"] = edited(
            association, *order, instance_id="i-other", network_interface_id=UNKNOWN
        )
        found[f"association renewed, {label}"] = edited(association, *order)
        found[f"attachment moved, {label}"] = edited(attachment, *order, instance_id=UNKNOWN)
    return found


OF_NAT = server_changes("nat", 7)
OF_WEB = server_changes("web", 8)
OF_GATEWAY = {
    "secondary address removed": [edited("aws_nat_gateway.this", secondary_allocation_ids=[])],
    "secondary addresses unknown": [edited("aws_nat_gateway.this", secondary_allocation_ids=UNKNOWN)],
    "association deleted": [removed("aws_nat_gateway_eip_association.this")],
    "address taken": [created("aws_eip_association.new", allocation_id="eipalloc-2", instance_id="i-8")],
}
OF_CLUSTER = {
    "address moved": [edited("aws_eip.egress", instance="i-8")],
    "address released": [removed("aws_eip.egress")],
    "address taken": [created("aws_eip_association.new", allocation_id="eipalloc-1", instance_id="i-8")],
    "address displaced": [created("aws_eip.new", network_interface="eni-1")],
    "ENI taken": [created("aws_network_interface_attachment.new", network_interface_id="eni-1", instance_id="i-8")],
    "association deleted": [removed('module.nat.aws_eip_association.nat["a"]')],
    "zone without an address": [removed('module.nat.terraform_data.external_ip["a"]')],
    "all groups": [edited(f'module.nat.aws_autoscaling_group.host["{key}"]', "delete", "create") for key in "ab"],
}
HARMFUL = {
    **{f"instance: {name}": ([each], "eni-7") for name, each in OF_NAT.items()},
    **{f"gateway: {name}": (each, "nat-2") for name, each in OF_GATEWAY.items()},
    **{f"cluster: {name}": (each, "eni-1") for name, each in OF_CLUSTER.items()},
}
TAGGED = ("aws_instance.nat", "aws_network_interface.nat", "aws_eip.nat", "aws_eip.egress", "aws_nat_gateway.this")
HARMLESS = {
    "tags": [edited(each, tags={"Team": "network"}, tags_all=UNKNOWN) for each in TAGGED],
    "tags of a volume": [edited("aws_instance.nat", root_block_device=[{"tags": {"Team": "network"}}])],
    "empty values": [edited("aws_instance.nat", user_data="", secondary_private_ips=[])],
    "monitoring": [edited("aws_instance.nat", monitoring=True)],
    "description": [edited("aws_network_interface.nat", description="NAT")],
    "IPv6 address": [edited('module.nat.aws_network_interface.nat["a"]', ipv6_address_count=1, ipv6_addresses=UNKNOWN)],
    "another address": [edited("aws_nat_gateway.this", secondary_allocation_ids=["eipalloc-3", "eipalloc-9"])],
    "another ENI": [created("aws_network_interface.new", attachment=[{"instance": "i-7"}])],
    "started": [created("aws_ec2_instance_state.new", instance_id="i-7", state="running")],
    "forgotten": [change("aws_eip_association.nat", "forget", before=STATE["aws_eip_association.nat"])],
    "same association": [
        created("aws_eip_association.new", allocation_id="eipalloc-7", network_interface_id="eni-7outer")
    ],
    "new server": [created("aws_instance.new"), created("aws_eip.new"), created("aws_eip_association.new")],
    "one group": [edited('module.nat.aws_autoscaling_group.host["b"]', "delete", "create")],
    "another egress IP": [
        edited('module.nat.terraform_data.external_ip["a"]', "delete", "create", triggers_replace="eipalloc-9"),
        edited('module.nat.aws_eip_association.nat["a"]', "create", "delete", allocation_id="eipalloc-9"),
    ],
}


@pytest.fixture
def workspace(tmp_path: Path) -> Workspace:
    return Workspace(tmp_path)


@pytest.mark.parametrize(("changes", "target"), HARMFUL.values(), ids=HARMFUL)
def test_a_nat_is_not_disrupted_until_its_route_has_moved(workspace: Workspace, changes, target: str) -> None:
    route_to(workspace, target)
    assert STRANDED in workspace.refusal(plan_with(*changes), RELEASE)
    route_to(workspace, "tgw-1")
    assert workspace.refusal(plan_with(*changes), RELEASE) == ""


@pytest.mark.parametrize("name", ["ENI detached", "address moved", "instance type", "new association"])
def test_the_state_alone_shows_a_disruption(workspace: Workspace, name: str) -> None:
    route = kept("aws_route.b", **plans.route("rtb-b", "eni-7"))
    assert STRANDED in workspace.refusal(plan_with(OF_NAT[name], route), "--state-only")
    assert workspace.refusal(plan_with(OF_WEB[name], route), "--state-only") == ""
    route_to(workspace, "eni-7")
    assert workspace.refusal(plan_with(OF_NAT[name], rerouted("aws_route.b", "eni-7", "tgw-1", "rtb-b"))) == ""


@pytest.mark.parametrize("changes", HARMLESS.values(), ids=HARMLESS)
def test_a_harmless_change_needs_no_route_tables(workspace: Workspace, changes: list[dict]) -> None:
    routes = [kept(f"aws_route.{each}", **plans.route(f"rtb-{each}", each)) for each in ("eni-7", "eni-1", "nat-2")]
    assert workspace.refusal(plan_with(*changes, *routes)) == ""
    assert workspace.lines("reads") == []


@pytest.mark.parametrize("name", OF_WEB)
def test_an_ordinary_server_can_change(workspace: Workspace, name: str) -> None:
    route_to(workspace, "eni-7")
    assert workspace.refusal(plan_with(OF_WEB[name]), RELEASE) == ""


@pytest.mark.parametrize("name", ["ENI detached", "address moved", "instance type", "stopped"])
def test_only_an_ordinary_server_can_change_without_the_aws_cli(workspace: Workspace, name: str) -> None:
    (workspace.folder / "aws").unlink()
    assert workspace.refusal(plan_with(OF_WEB[name])) == ""
    assert "Install it, or pass --state-only" in workspace.refusal(plan_with(OF_NAT[name]))


def test_a_route_shows_that_a_server_is_not_ordinary(workspace: Workspace) -> None:
    outside = table("rtb-b", "subnet-b", {DEFAULT: "eni-unmanaged"})
    outside["Routes"][-1]["InstanceId"] = "i-8"
    workspace.set_tables(outside)
    assert STRANDED in workspace.refusal(plan_with(OF_WEB["address moved"]))


# --- Steps that move routes


@pytest.mark.parametrize("name", ["ENI detached", "address moved", "instance type", "stopped"])
def test_the_old_instance_works_until_the_cutover(workspace: Workspace, name: str) -> None:
    route_to(workspace, "eni-7")
    cutover = rerouted('module.nat.aws_route.this["a/b"]', "eni-7", "eni-1", "rtb-b")
    assert "would interrupt the old NAT instance" in workspace.refusal(plan_with(cutover, OF_NAT[name]))
    assert workspace.refusal(plan_with(cutover, OF_WEB[name])) == ""


@pytest.mark.parametrize(
    "route",
    [rerouted("aws_route.b", "nat-2", "eni-7", "rtb-b"), created("aws_route.c", **plans.route("rtb-c", "eni-7"))],
    ids=["moved", "new"],
)
def test_a_nat_is_not_disrupted_while_it_gets_clients(workspace: Workspace, route: dict) -> None:
    route_to(workspace, "nat-2")
    assert "but the plan points the route" in workspace.refusal(plan_with(route, OF_NAT["address moved"]))
    assert workspace.refusal(plan_with(route)) == ""
    assert workspace.refusal(plan_with(route, OF_NAT["displaced by a new address"])) == ""


def test_a_cluster_hands_over_whatever_it_loses(workspace: Workspace) -> None:
    workspace.set_tables(table("rtb-a", "subnet-a", {DEFAULT: "eni-1"}))
    association = removed('module.nat.aws_eip_association.nat["a"]')
    assert workspace.refusal([*plans.leaving(), association], "--outage") == ""


# --- Auto Scaling groups

GROUP = {"id": "old", "max_size": 1, "launch_template": [{"id": "lt-1", "version": "1"}]}
NEW_TEMPLATE = {"launch_template": [{"id": "lt-1"}]}


@pytest.mark.parametrize(
    ("after", "is_refused"),
    [
        (None, True),
        ({"max_size": 0}, True),
        ({**NEW_TEMPLATE, "instance_refresh": [{"strategy": "Rolling"}]}, True),
        ({"tag": [{"key": "Team"}], "instance_refresh": [{"triggers": ["tag"]}]}, True),
        ({"tag": [{"key": "Team"}], "instance_refresh": [{"strategy": "Rolling"}]}, False),
        (NEW_TEMPLATE, False),
    ],
    ids=["deleted", "emptied", "refreshed", "refreshed by a tag", "tag", "template"],
)
def test_a_group_serves_the_eni_in_its_launch_template(workspace: Workspace, after, is_refused: bool) -> None:
    route_to(workspace, "eni-7")
    group = deleted("aws_autoscaling_group.old", **GROUP)
    if after:
        group = change("aws_autoscaling_group.old", "update", before=GROUP, after={**GROUP, **after})
    for script, expected in (("eni_id=eni-7\n", is_refused), ("eip_id=eipalloc-7\n", is_refused), ("nginx\n", False)):
        template = kept("aws_launch_template.old", id="lt-1", user_data=base64.b64encode(script.encode()).decode())
        refusal = workspace.refusal(plan_with(group, template))
        assert (STRANDED in refusal, bool(refusal)) == (expected, expected)


def test_a_new_group_does_not_take_the_eni_in_its_launch_template(workspace: Workspace) -> None:
    route_to(workspace, "eni-7")
    group = created("aws_autoscaling_group.new", **GROUP)
    for interface_id, is_refused in (("eni-7", True), ("eni-8", False)):
        blocks = [{"network_interface_id": interface_id}]
        refusal = workspace.refusal(
            plan_with(group, kept("aws_launch_template.a", id="lt-1", network_interfaces=blocks))
        )
        assert (STRANDED in refusal, bool(refusal)) == (is_refused, is_refused)


# --- Targets that the plan does not show

NEW = [created("aws_eip.new"), created("aws_network_interface.new")]
UNKNOWN_ARGUMENTS = [
    (created("aws_eip_association.new", instance_id="i-8"), "allocation_id", "aws_eip"),
    (created("aws_eip_association.new", allocation_id="eipalloc-9"), "network_interface_id", "aws_network_interface"),
    (created("aws_eip.other"), "network_interface", "aws_network_interface"),
    (created("aws_network_interface_attachment.new"), "network_interface_id", "aws_network_interface"),
]


@pytest.mark.parametrize(("resource", "argument", "source"), UNKNOWN_ARGUMENTS)
def test_an_unknown_id_must_be_that_of_a_new_resource(workspace: Workspace, resource, argument, source) -> None:
    def refusal(reference: str, *more: dict) -> str:
        configuration = configured(resource["address"], **{argument: reference})
        return workspace.refusal(plan_with(resource, *NEW, *more), configuration=configuration)

    route_to(workspace, "eni-7")
    lookup = change(f"data.{source}.found", "read", after={}, mode="data")
    expected = f"The {argument} of {resource['address']} is known only after apply"
    assert expected in refusal(f"data.{source}.found.id", lookup)
    assert expected in refusal("local.id", lookup)
    assert refusal(f"{source}.new.id", lookup) == ""
    assert refusal("local.id") == ""
    route_to(workspace, "tgw-1")
    assert refusal("local.id", lookup) == ""


def test_an_address_is_unknown_until_its_source_is_applied(workspace: Workspace) -> None:
    route_to(workspace, "eni-7")
    association = created("aws_eip_association.new", instance_id="i-8")
    relay = created("terraform_data.address", input="eipalloc-9")
    assert "first apply its source with -target" in workspace.refusal(plan_with(association))
    assert "first apply its source with -target" in workspace.refusal(plan_with(association, relay, *NEW))
    assert workspace.refusal(plan_with(relay)) == ""
    association = created("aws_eip_association.new", allocation_id="eipalloc-9", instance_id="i-8")
    assert workspace.refusal(plan_with(association)) == ""


def test_an_address_outside_the_state_could_be_that_of_a_nat_outside_it(workspace: Workspace) -> None:
    association = created("aws_eip_association.new", allocation_id="eipalloc-50", instance_id="i-8")
    for with_known_address in ("eni-7", "eni-1", "nat-50"):
        route_to(workspace, with_known_address)
        assert workspace.refusal(plan_with(association)) == ""
    route_to(workspace, "eni-50")
    assert 'Add a data source "aws_eip" for eipalloc-50' in workspace.refusal(plan_with(association))
    assert workspace.refusal(plan_with(association, kept("aws_eip.found", id="eipalloc-50"))) == ""
    in_use = kept("aws_eip.found", id="eipalloc-50", network_interface_id="eni-50")
    assert STRANDED in workspace.refusal(plan_with(association, in_use))


def test_a_relayed_egress_ip_is_assumed_to_be_the_old_instances(workspace: Workspace) -> None:
    workspace.set_tables(table("rtb-a", "subnet-a", {}), table("rtb-b", "subnet-b", {DEFAULT: "eni-old"}))
    cutover = [*plans.taking_over(address=""), created('module.nat.terraform_data.external_ip["a"]')]
    assert STRANDED in workspace.refusal([*cutover, created("terraform_data.address", input="eipalloc-1")])
    assert workspace.refusal([*cutover, created("aws_eip.new")]) == ""


# --- An instance with ENIs in two VPCs

# Like EC2, this returns only the VPC of the filter.
FILTERING_AWS = """#!/bin/sh
case $* in *Values=vpc-1) cat vpc-1.json ;; *Values=vpc-2) cat vpc-2.json ;; *) cat tables.json ;; esac
"""


@pytest.mark.parametrize(("forgotten", "is_refused"), [("eni-7", True), ("tgw-1", False)])
def test_both_vpcs_of_an_instance_are_read(workspace: Workspace, forgotten: str, is_refused: bool) -> None:
    first = table("rtb-b", "subnet-a", {DEFAULT: forgotten})
    second = table("rtb-2", "subnet-b", {DEFAULT: "eni-inner"}, "vpc-2")
    for each in (first, second):
        workspace.set_tables(each)
        (workspace.folder / "tables.json").rename(workspace.folder / f"{each['VpcId']}.json")
    workspace.set_tables(first, second)
    (workspace.folder / "aws").write_text(FILTERING_AWS)
    refusal = workspace.refusal(
        [
            deleted("aws_eip_association.nat", network_interface_id="eni-7", instance_id="i-7"),
            kept("aws_network_interface_attachment.inner", network_interface_id="eni-inner", instance_id="i-7"),
            kept("aws_subnet.first", id="subnet-a", vpc_id="vpc-1"),
            kept("aws_route_table.second", id="rtb-2", vpc_id="vpc-2"),
            rerouted("aws_route.second", "eni-inner", "nat-2", "rtb-2"),
        ]
    )
    assert (STRANDED in refusal, bool(refusal)) == (is_refused, is_refused)

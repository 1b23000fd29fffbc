# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the plan check finds the routes and clients that depend on a NAT, with a stub for the AWS CLI."""

from __future__ import annotations

import shutil
import sys
from pathlib import Path

import pytest

from lab import ROOT
from tests.support.terraform import plans
from tests.support.terraform.plans import DEFAULT, NAT64, Workspace, change, created, deleted, kept, rerouted, table

SPOKES = "172.16.0.0/12"
INTERNET = {DEFAULT: "igw-1"}
OLD_GATEWAY = deleted("module.vpc.aws_nat_gateway.this[0]", **plans.gateway(1))
DELETING = [OLD_GATEWAY, rerouted("aws_route.private", "nat-1", "nat-2")]
COVERING = [
    kept("module.vpc.aws_nat_gateway.this[0]", **plans.gateway(1)),
    kept("module.vpc.aws_nat_gateway.this[1]", **plans.gateway(2)),
    rerouted("aws_route.migration[0]", "nat-1", "nat-2"),
]
RETIRING = {"gateway": (DELETING, "nat-1"), "way-back": (plans.leaving(), "eni-1")}
RETIRING["instance"] = (plans.taking_over(), "eni-old")
each_retirement = pytest.mark.parametrize(("changes", "target"), RETIRING.values(), ids=RETIRING)


@pytest.fixture
def workspace(tmp_path: Path) -> Workspace:
    return Workspace(tmp_path)


def egress_vpc(workspace: Workspace, *spokes: str) -> None:
    """Give subnet-1 a route back to the spokes. subnet-2 is public too, and has none."""
    first = table("rtb-1", "subnet-1", {**INTERNET, **dict.fromkeys(spokes, "tgw-1")})
    private = table("rtb-a", "subnet-a", {"192.168.0.0/16": "tgw-1"})
    workspace.set_tables(first, table("rtb-2", "subnet-2", INTERNET), private)


# --- Routes


@each_retirement
@pytest.mark.parametrize(
    ("table_id", "destination"), [("rtb-b", DEFAULT), ("rtb-a", NAT64), ("rtb-a", "198.51.100.0/24"), ("rtb-a", "pl-1")]
)
def test_no_route_is_left_behind(workspace: Workspace, changes, target: str, table_id: str, destination: str) -> None:
    routes = {"rtb-a": {DEFAULT: target}, "rtb-b": {}}
    routes[table_id][destination] = target
    workspace.set_tables(*(table(key, f"subnet-{key}", each) for key, each in routes.items()))
    [problem, _last] = workspace.refusal(changes, "--outage").splitlines()
    assert f"the route {destination} of {table_id} would still lead to it" in problem


@each_retirement
def test_a_table_without_subnets_has_no_clients(workspace: Workspace, changes, target: str) -> None:
    workspace.set_tables(table("rtb-a", "subnet-a", {DEFAULT: target}), table("rtb-b", "", {DEFAULT: target}))
    assert workspace.refusal(changes, "--outage") == ""


def test_a_route_to_the_old_instances_other_eni_is_found(workspace: Workspace) -> None:
    other = table("rtb-b", "subnet-b", {DEFAULT: "eni-static"})
    other["Routes"][-1]["InstanceId"] = "i-old"
    workspace.set_tables(table("rtb-a", "subnet-a", {}), other)
    assert "i-old would lose 192.0.2.1, but the route 0.0.0.0/0 of rtb-b" in workspace.refusal(plans.taking_over())


def test_an_address_outside_the_state_is_assumed_to_be_the_old_instances(workspace: Workspace) -> None:
    workspace.set_tables(table("rtb-a", "subnet-a", {}), table("rtb-b", "subnet-b", {DEFAULT: "eni-old"}))
    assert "of rtb-b would still lead to it" in workspace.refusal(plans.taking_over(address="eipalloc-9"))
    assert workspace.refusal(plans.taking_over(address="")) == ""


def test_an_instance_is_not_removed_while_a_route_leads_to_it(workspace: Workspace) -> None:
    workspace.set_tables(table("rtb-b", "subnet-b", {DEFAULT: "eni-old"}))
    route = kept("aws_route.database", **plans.route("rtb-b", "eni-old"))
    assert "would be deleted, but" in workspace.refusal([deleted("aws_network_interface.old", id="eni-old"), route])


@pytest.mark.parametrize("target", ["nat-2", "tgw-1"])
def test_a_route_can_go_to_another_target_in_the_same_step(workspace: Workspace, target: str) -> None:
    workspace.set_tables(table("rtb-a", "subnet-a", {}), table("rtb-b", "subnet-b", {DEFAULT: "eni-old"}))
    assert workspace.refusal([*plans.taking_over(), rerouted("aws_route.b", "eni-old", target, "rtb-b")]) == ""


def test_an_unmanaged_route_needs_an_import_block(workspace: Workspace) -> None:
    workspace.set_tables(table("rtb-a", "subnet-a", {}), table("rtb-b", "subnet-b", {DEFAULT: "eni-old"}))
    route = created('module.nat.aws_route.this["a/b"]', **plans.route("rtb-b", "eni-"))
    assert "import block for it with the ID rtb-b_0.0.0.0/0" in workspace.refusal([*plans.taking_over(), route])


def test_only_a_temporary_outage_can_be_accepted(workspace: Workspace) -> None:
    workspace.set_tables(table("rtb-a", "subnet-a", {DEFAULT: "nat-1"}))
    assert "or pass --outage" in workspace.refusal(DELETING)
    assert workspace.refusal(DELETING, "--outage") == ""
    stays = [OLD_GATEWAY, kept("aws_route.private", **plans.route("rtb-a", "nat-1"))]
    for options in ("", "--outage", "--outage --state-only"):
        assert "would still lead to it" in workspace.refusal(stays, options)


def test_a_tables_inline_route_can_be_repointed(workspace: Workspace) -> None:
    workspace.set_tables(table("rtb-a", "subnet-a", {DEFAULT: "nat-1"}))

    def refusal(target: str) -> str:
        before = {"id": "rtb-a", "route": [{"cidr_block": DEFAULT, "nat_gateway_id": "nat-1"}]}
        after = {"id": "rtb-a", "route": [{"cidr_block": DEFAULT, "nat_gateway_id": target}]}
        update = change("aws_route_table.private", "update", before=before, after=after)
        return workspace.refusal([OLD_GATEWAY, update], "--outage")

    assert refusal("nat-2") == ""
    assert "would still lead to it" in refusal("nat-1")


# --- Clients behind a transit gateway


@pytest.mark.parametrize("step", [plans.switching, plans.taking_over])
def test_the_cluster_admits_the_spokes(workspace: Workspace, step) -> None:
    egress_vpc(workspace, SPOKES)
    [problem, _last] = workspace.refusal(step(), "--outage").splitlines()
    assert f"Add it to shared_client_cidrs, or pass --ignore {SPOKES}" in problem
    assert workspace.refusal(step(clients=(SPOKES,))) == ""
    assert workspace.refusal(step(), f"--ignore {SPOKES}") == ""
    assert SPOKES in workspace.refusal(step(clients=("172.16.0.0/13",)))
    assert workspace.refusal(step(clients=("172.16.0.0/13",)), "--ignore 172.24.0.0/14 --ignore 172.28.0.0/14") == ""


def test_another_vpcs_spokes_do_not_count(workspace: Workspace) -> None:
    other = table("rtb-9", "subnet-9", {**INTERNET, SPOKES: "tgw-1"}, vpc_id="vpc-2")
    workspace.set_tables(table("rtb-a", "subnet-a", {}), other)
    assert workspace.refusal(plans.taking_over()) == ""


def test_a_regional_gateway_has_its_return_routes_in_its_own_table(workspace: Workspace) -> None:
    workspace.set_tables(table("rtb-edge", "", {SPOKES: "tgw-1"}), table("rtb-a", "subnet-a", {}))
    regional = kept("aws_nat_gateway.regional", id="nat-1", route_table_id="rtb-edge")
    route = rerouted('module.nat.aws_route.this["a/a"]', "nat-1", "eni-")
    assert "Add it to shared_client_cidrs" in workspace.refusal([*plans.cluster(address=""), regional, route])


def test_a_clusters_route_with_an_unknown_gateway_leads_to_the_cluster(workspace: Workspace) -> None:
    egress_vpc(workspace, SPOKES)
    route = rerouted('module.nat.aws_route.this["a/a"]', "nat-1", "nat-")
    changes = [*plans.cluster(address=""), route, created("aws_nat_gateway.other", subnet_id="subnet-1")]
    assert "Add it to shared_client_cidrs" in workspace.refusal(changes)


def test_a_prefix_list_must_be_accepted(workspace: Workspace) -> None:
    egress_vpc(workspace, "pl-1")
    assert "and pass --ignore pl-1" in workspace.refusal(plans.switching(clients=(SPOKES,)))
    assert workspace.refusal(plans.switching(), "--ignore pl-1") == ""


@pytest.mark.parametrize(
    ("expression", "refusal"),
    [
        ({"constant_value": [" 172.16.0.1/12", "192.0.2.9"]}, ""),
        ({"references": ["var.spokes"]}, ""),
        ({"constant_value": []}, "would not admit it"),
        (None, "would not admit it"),
        ({"references": ["local.spokes"]}, "the plan does not show whether module.nat admits it"),
    ],
)
def test_unknown_rules_are_read_from_the_module_call(workspace: Workspace, expression, refusal: str) -> None:
    egress_vpc(workspace, SPOKES)
    call = {"source": "./evernat/terraform", "expressions": {"shared_client_cidrs": expression} if expression else {}}
    more = {
        "configuration": {"root_module": {"module_calls": {"nat": call}}},
        "variables": {"spokes": {"value": [SPOKES]}},
    }
    found = workspace.refusal(plans.switching(clients=None), **more)
    assert (refusal in found, bool(found)) == (True, bool(refusal))


@pytest.mark.parametrize(
    "changes",
    [
        COVERING,
        plans.leaving(subnet="subnet-2", clients=(SPOKES,)),
        plans.switching(subnet="subnet-2", clients=(SPOKES,)),
    ],
    ids=["last-gateway", "way-back", "cluster"],
)
def test_the_new_nat_has_a_route_back(workspace: Workspace, changes: list[dict]) -> None:
    egress_vpc(workspace, SPOKES)
    assert "rtb-2, the route table of subnet-2, has no route back to them" in workspace.refusal(changes, "--outage")
    assert workspace.refusal(changes, f"--outage --ignore {SPOKES}") == ""
    added = created("aws_route.spokes", **plans.route("rtb-2", "tgw-1", SPOKES))
    assert workspace.refusal([*changes, added], "--outage") == ""


def test_networks_that_the_cluster_refuses_need_no_route_back(workspace: Workspace) -> None:
    egress_vpc(workspace, SPOKES)
    assert workspace.refusal(plans.leaving(subnet="subnet-2"), "--outage") == ""


def test_a_new_subnet_may_have_no_route_back(workspace: Workspace) -> None:
    egress_vpc(workspace, SPOKES)
    changes = plans.leaving(subnet="", clients=(SPOKES,))
    assert "Create the subnet and that route first" in workspace.refusal(changes, "--outage")


@pytest.mark.parametrize("value", ["spokes", "2001:db8::/32", "172.16.0.0/33"])
def test_only_a_network_can_be_ignored(workspace: Workspace, value: str) -> None:
    done = workspace.check([], f"--ignore {value}")
    assert (done.returncode, f"invalid network value: '{value}'" in done.stderr) == (2, True)


# --- The AWS CLI


def test_only_a_plan_that_needs_them_reads_the_tables(workspace: Workspace) -> None:
    assert workspace.refusal(plans.cluster()) == ""
    assert workspace.refusal(DELETING) != ""
    for options in ("--moved", "--associations", "--outage --state-only"):
        assert workspace.check(plans.leaving(), options).returncode == 0
    assert workspace.lines("reads") == []


def test_the_region_and_the_vpc_come_from_the_state(workspace: Workspace) -> None:
    gateway = deleted("aws_nat_gateway.old", id="nat-1", subnet_id="subnet-1")
    subnet = kept("aws_subnet.public", id="subnet-1", vpc_id="vpc-1", arn="arn:aws:ec2:us-west-2:1:subnet/subnet-1")
    assert workspace.refusal([gateway, subnet, kept("aws_s3_bucket.logs", region="us-east-1")]) == ""
    options = "--region us-west-2 --filters Name=vpc-id,Values=vpc-1"
    assert workspace.lines("reads") == [f"ec2 describe-route-tables --output json {options}"]


@pytest.mark.parametrize(
    ("output", "reason"),
    [
        (None, "An error occurred (ExpiredToken)"),
        ("usage", "its output is not a list of route tables"),
        ('{"RouteTables": []}', "it does not find the VPC of module.nat in eu-west-1"),
    ],
)
def test_unreadable_tables_refuse_the_plan(workspace: Workspace, output: str | None, reason: str) -> None:
    if output is None:
        workspace.fail("describe-route-tables")
    else:
        (workspace.folder / "tables.json").write_text(output)
    refusal = workspace.refusal(plans.leaving(), "--outage")
    assert (reason in refusal, "pass --state-only" in refusal) == (True, True)
    assert workspace.refusal(plans.leaving(), "--outage --state-only") == ""


def test_a_hanging_aws_cli_is_stopped(workspace: Workspace) -> None:
    (workspace.folder / "aws").write_text(f"#!/bin/sh\nexec {shutil.which('sleep')} 60\n")
    workspace.set_plan(DELETING)
    start = "import check_plan; check_plan.aws_cli.TIMEOUT_SECONDS = 0.2; exit(check_plan.main())"
    done = workspace.shell(f"PYTHONPATH=evernat/terraform python3 -B -c '{start}' --outage <plan.json")
    assert (done.returncode, "did not finish within 0.2 s" in done.stderr) == (1, True)


@each_retirement
def test_a_missing_aws_cli_refuses_the_plan(workspace: Workspace, changes, target: str) -> None:
    workspace.set_tables(table("rtb-a", "subnet-a", {DEFAULT: target}))
    (workspace.folder / "aws").rename(workspace.folder / "uninstalled")
    assert "it is not installed, or not in PATH. Install it, or pass --state-only" in workspace.refusal(
        changes, "--outage"
    )
    assert workspace.refusal(changes, "--outage --state-only") == ""
    (workspace.folder / "uninstalled").rename(workspace.folder / "aws")
    assert workspace.refusal(changes, "--outage") == ""


def test_with_state_only_the_states_tables_are_checked(workspace: Workspace) -> None:
    (workspace.folder / "aws").unlink()
    done = workspace.check(plans.switching(), "--state-only")
    assert (done.returncode, "were not checked, because --state-only is set" in done.stderr) == (0, True)
    public = [
        kept("aws_route.spokes", **plans.route("rtb-1", "tgw-1", SPOKES)),
        kept("aws_route_table_association.public", route_table_id="rtb-1", subnet_id="subnet-1"),
    ]
    assert "Add it to shared_client_cidrs" in workspace.refusal([*plans.switching(), *public], "--state-only")


def test_the_check_needs_no_package_and_writes_nothing(workspace: Workspace) -> None:
    for part in ("terraform", "plugins/module_utils/_evernat_core"):
        shutil.copytree(ROOT / part, workspace.folder / "copy" / part, ignore=shutil.ignore_patterns("__pycache__"))
    workspace.set_plan(plans.switching())
    assert workspace.shell(f"{sys.executable} -I -S copy/terraform/check_plan.py <plan.json").returncode == 0
    assert [*(workspace.folder / "copy").rglob("__pycache__")] == []

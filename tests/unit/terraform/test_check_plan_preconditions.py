# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the plan check enforces the preconditions of docs/migration-terraform.md."""

from __future__ import annotations

import base64
import gzip
import json
from pathlib import Path

import pytest

from tests.support.terraform import plans
from tests.support.terraform.plans import Workspace, change, cluster, created, deleted, elastic_ip, kept, rerouted

ASSOCIATION = {"id": "eipassoc-1", "allocation_id": "eipalloc-1"}


@pytest.fixture
def workspace(tmp_path: Path) -> Workspace:
    return Workspace(tmp_path)


def handing_over(has_waits: bool = False) -> list[dict]:
    """Return step 1 of "Change the topology"."""
    old = cluster(interface="eni-1", has_waits=has_waits)
    route = rerouted('module.egress.aws_route.this["a/a"]', "eni-1", "eni-")
    return [*old, *cluster("module.egress"), elastic_ip("eni-1"), route]


def pair_json(before: dict, after: dict) -> dict:
    contents = {"before": {"content": json.dumps(before)}, "after": {"content": json.dumps(after)}}
    return change("module.nat.aws_s3_object.pair", "update", **contents)


@pytest.mark.parametrize("step", [plans.leaving, plans.taking_over, plans.switching, handing_over])
def test_the_manuals_steps_pass(workspace: Workspace, step) -> None:
    assert workspace.refusal(step(), "--outage") == ""


# --- To NAT gateways


@pytest.mark.parametrize("options", ["", "--outage", "--associations"])
def test_two_gateways_cannot_share_an_address(workspace: Workspace, options: str) -> None:
    done = workspace.check(plans.leaving(gateways=2), options)
    assert (done.returncode, done.stdout, "To undo" in done.stderr) == (1, "", False)
    assert "this[0] and module.vpc.aws_nat_gateway.this[1] would share 192.0.2.1" in done.stderr
    assert 'Follow "With fewer addresses than route tables"' in done.stderr
    assert workspace.lines("reads") == []


def test_a_new_gateway_cannot_get_the_address_of_one_that_stays(workspace: Workspace) -> None:
    changes = [*plans.leaving(holder="eni-of-nat-1"), kept("aws_nat_gateway.old", **plans.gateway(1))]
    assert "would share 192.0.2.1" in workspace.refusal(changes, "--outage")


def test_the_replacement_of_a_failed_gateway_needs_its_address_freed(workspace: Workspace) -> None:
    failed = change("aws_nat_gateway.this", "delete", "create", before=plans.gateway(1), after=plans.gateway(1))
    done = workspace.check([*plans.leaving(gateways=0), failed], "--associations")
    undo = "--allocation-id eipalloc-1 --network-interface-id eni-1 --private-ip-address 10.0.0.4"
    assert (done.stdout, done.stderr) == ("eipassoc-1\n", f"To undo: aws ec2 associate-address {undo}\n")

    working = [elastic_ip("eni-of-nat-1"), failed]
    assert workspace.check(working, "--associations").stdout == ""
    workspace.set_tables(plans.table("rtb-public", "subnet-1", {}))
    assert workspace.refusal(working) == ""


@pytest.mark.parametrize("options", ["--outage", "--associations"])
def test_the_way_back_needs_hand_over(workspace: Workspace, options: str) -> None:
    assert "hand_over = true" in workspace.refusal(plans.leaving(has_waits=True), options)
    without_waits = [*plans.leaving(), pair_json({}, {"options": {"hand_over": False}})]
    assert "hand_over = true" in workspace.refusal(without_waits, options)


def test_the_cluster_is_removed_only_after_the_gateways_work(workspace: Workspace) -> None:
    changes = [
        deleted(each["address"], **each["change"]["before"]) if each["module_address"] == "module.nat" else each
        for each in plans.leaving()
    ]
    assert "remove it in the next step" in workspace.refusal(changes, "--outage")


# --- From NAT gateways


def test_routes_are_not_switched_without_a_wait(workspace: Workspace) -> None:
    assert "Remove rollout_timeout" in workspace.refusal(plans.switching(has_waits=False), "--outage")
    unchanged = kept('module.nat.aws_route.this["a/a"]', **plans.route("rtb-a", "eni-1"))
    assert workspace.refusal([*cluster(interface="eni-1", has_waits=False), unchanged]) == ""


def test_a_step_does_not_change_the_subnets_route_tables(workspace: Workspace) -> None:
    association = {"subnet_id": "subnet-a", "route_table_id": "rtb-a"}
    moved = change("aws_route_table_association.a", "update", before=association, after={"subnet_id": "subnet-a"})
    assert "Leave single_nat_gateway" in workspace.refusal([*plans.leaving(), moved], "--outage")
    assert workspace.refusal([*cluster(interface="eni-1"), moved]) == ""


def test_an_egress_ip_keeps_its_failover_tags(workspace: Workspace) -> None:
    before = {"id": "eipalloc-1", "tags": {"Name": "egress", "evernat:serves": "nat-a"}}

    def refusal(tags: dict | None) -> str:
        update = change("aws_eip.egress", "update", before=before, after={**before, "tags": tags})
        return workspace.refusal([*cluster(interface="eni-1"), update])

    assert "would lose the tag evernat:serves" in refusal(None)
    assert refusal({"evernat:serves": "nat-a"}) == ""


# --- From another NAT instance


@pytest.mark.parametrize(
    "old",
    [
        change("module.fck_nat.aws_instance.main[0]", "delete", "create", before={"id": "i-old"}, after={}),
        deleted("aws_instance.nat", id="i-other", primary_network_interface_id="eni-old"),
        deleted("module.fck_nat.aws_network_interface.main", id="eni-old"),
    ],
    ids=["replaced", "deleted", "eni"],
)
def test_the_old_instance_outlives_the_cutover(workspace: Workspace, old: dict) -> None:
    assert f"{old['address']} would replace or remove" in workspace.refusal([*plans.taking_over(), old], "--outage")
    assert workspace.refusal([*plans.taking_over(), deleted("aws_instance.web", id="i-web")]) == ""


@pytest.mark.parametrize("refresh", [[{"strategy": "Rolling"}], []])
def test_the_old_group_starts_no_instance_refresh(workspace: Workspace, refresh: list) -> None:
    versions = {"before": {"launch_template": [{"version": "1"}]}, "after": {"launch_template": [{}]}}
    versions["after"]["instance_refresh"] = refresh
    group = change("module.fck_nat.aws_autoscaling_group.main[0]", "update", **versions)
    interface = kept("module.fck_nat.aws_network_interface.main", id="eni-old")
    assert ("auto_rollout = false" in workspace.refusal([*plans.taking_over(), group, interface])) == bool(refresh)


@pytest.mark.parametrize("encode", [bytes, gzip.compress])
def test_the_old_instance_cannot_take_its_address_back_at_boot(workspace: Workspace, encode) -> None:
    def refusal(script: bytes) -> str:
        template = kept("module.fck_nat.aws_launch_template.main", user_data=base64.b64encode(encode(script)).decode())
        return workspace.refusal([*plans.taking_over(), template])

    assert "eip_allocation_ids = []" in refusal(b"eip_id=eipalloc-1\n")
    assert refusal(b"eip_id=\n") == ""


@pytest.mark.parametrize(("resource", "effect"), [(deleted, "disassociate"), (kept, "take back")])
def test_the_old_association_leaves_the_state(workspace: Workspace, resource, effect: str) -> None:
    refusal = workspace.refusal([*plans.taking_over(), resource("aws_eip_association.old", **ASSOCIATION)])
    assert f"would {effect} 192.0.2.1" in refusal
    assert "terraform state rm 'aws_eip_association.old'" in refusal
    forgotten = change("aws_eip_association.old", "forget", before=ASSOCIATION)
    assert workspace.refusal([*plans.taking_over(), forgotten]) == ""


def test_the_elastic_ip_does_not_name_the_old_instance(workspace: Workspace) -> None:
    def refusal(expression: dict) -> str:
        resource = {"address": "aws_eip.egress", "expressions": {"instance": expression}}
        return workspace.refusal(plans.taking_over(), configuration={"root_module": {"resources": [resource]}})

    assert "Remove its argument instance" in refusal({"references": ["aws_instance.nat.id"]})
    assert refusal({"constant_value": None}) == ""


# --- Change the topology


def test_the_old_cluster_hands_over(workspace: Workspace) -> None:
    assert "Keep module.nat with hand_over = true" in workspace.refusal(handing_over(has_waits=True))


def test_the_old_cluster_changes_nothing_else(workspace: Workspace) -> None:
    versions = {"before": {"content_base64": "old"}, "after": {"content_base64": "new"}}
    upgrade = change("module.nat.aws_s3_object.collection", "update", **versions)
    assert "Apply that change first" in workspace.refusal([*handing_over(), upgrade])
    document = {"evernat_hosts": {"vars": {"router_mtu": 1400}}, "options": {"hand_over": True}}
    assert "Apply that change first" in workspace.refusal([*handing_over(), pair_json({"evernat_hosts": {}}, document)])
    assert workspace.refusal([*handing_over(), pair_json({**document, "options": {}}, document)]) == ""


# --- Switch from lists to zones


def test_a_zone_keeps_its_eni_and_its_address(workspace: Workspace) -> None:
    route = kept('module.nat.aws_route.this["a/a"]', **plans.route("rtb-a", "eni-1"))
    unchanged = [*cluster(interface="eni-1"), route]
    switch = [*cluster(interface="eni-1"), {**route, "previous_address": "module.nat.aws_route.clients_of_zone[0]"}]
    old = deleted('module.nat.aws_network_interface.nat["b"]', id="eni-2", subnet_id="subnet-2")
    renamed = created('module.nat.aws_network_interface.nat["x"]', subnet_id="subnet-2")
    address = created('module.nat.aws_eip.nat["a"]', domain="vpc")
    assert workspace.refusal(switch) == ""
    assert 'nat["b"] would be destroyed' in workspace.refusal([*switch, old])
    assert 'nat["b"] would be destroyed' in workspace.refusal([*unchanged, old, renamed])
    assert "move external_nat_ip_ids" in workspace.refusal([*switch, address])
    assert workspace.refusal([*unchanged, old, address]) == ""

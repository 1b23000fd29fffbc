# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the pure logic of the rollout program, which applies configuration from the bucket to the instances."""

from __future__ import annotations

import dataclasses
import json
from types import SimpleNamespace

import pytest
import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import cidrs as site_cidrs
from rollout import clients, cutover, decisions, launch, layout, migrations, node, readiness
from rollout.commands import failure_reason
from rollout.decisions import ClusterView, Step
from rollout.model import (
    CHECKED,
    PREPARED,
    Config,
    Failure,
    LastGood,
    Report,
    Target,
    WaitCondition,
    load,
    parse_config,
)
from rollout.rounds import build_target

from lab import ROOT

LAUNCH = {"image_id": "ami-1", "instance_type": "t4g.small", "key_name": None, "kms_key_id": None, "cloud_init": None}
NO_VPC = clients.Vpc([], [])


def zone(key, tables=(), cidrs=()):
    return {
        "name": f"nat-{key}",
        "interface_id": f"eni-{key}",
        "private_ips": [f"{key}.1", f"{key}.2"],
        "subnet_cidr": "10.0.0.0/24",
        "public_ip": f"ip-{key}",
        "allocation_id": f"eipalloc-{key}",
        "route_table_ids": [*tables],
        "client_cidrs": [*cidrs],
    }


def config(keys, revision="new", **variables):
    nodes = [zone(key) for key in sorted(keys)]
    groups = {each["name"]: "group" for each in nodes}
    return Config(
        revision,
        revision,
        {"cluster_nodes": nodes, **variables},
        "1",
        "vpc",
        groups,
        "hook",
        LAUNCH,
        ["t4g.small"],
        False,
        60,
    )


def target(keys, revision="new", after=None, **variables):
    return build_target(config(keys, revision, **variables), LastGood(layout=after.layout if after else []), NO_VPC)


def status(*ready, away=""):
    hosts = [{"name": name, "ready": True, "online": True, "serves": False} for name in ready]
    return {"served": True, "hosts": hosts, "troubles": [], "services": [{"name": away, "holder": "other"}]}


def running(applied, role="active", **fields):
    values = {
        "applied": applied.config.revision,
        "digest": applied.digest,
        "layout": applied.layout,
        "role": role,
        "lifecycle": "InService",
        "could_take_over": True,
        "status": status(*layout.names(applied.layout)),
    }
    return Report(**{**values, **fields})


def steps(wanted, known, **reports):
    """Return each live instance's next step, by its key."""
    named = {f"nat-{key}": report for key, report in reports.items()}
    views = {key: ClusterView(f"nat-{key}", named, wanted, layout.names(known.layout), []) for key in reports}
    return {key: decisions.next_step(view).step for key, view in views.items()}


OLD = target("ab", "old")
CHANGED = target("ab", after=OLD, cluster_token=2000)
GROWN = target("abc", after=OLD)


# --- layout


def test_a_new_zone_is_appended_whatever_its_key():
    before = target("mn")
    after = target("cmn", after=before)
    assert layout.names(after.layout) == ["nat-m", "nat-n", "nat-c"]
    assert not layout.needs_restart(before.layout, after.layout)
    assert not layout.needs_restart(after.layout, before.layout)
    assert target("cmn", after=after).layout == after.layout


def test_each_egress_ip_keeps_its_private_address_when_the_first_zone_goes():
    after = target("bc", after=GROWN)
    assert GROWN.layout[1]["addresses"] == {"nat-a": "b.1", "nat-b": "b.2"}
    assert after.layout[0]["addresses"] == {"nat-b": "b.2", "nat-c": "b.1"}
    assert layout.associations(after.layout, "nat-b") == {("eipalloc-b", "b.2"), ("eipalloc-c", "b.1")}


@pytest.mark.parametrize(("keys", "expected"), [("bc", [2, 3]), ("ac", [1, 3]), ("bcd", [2, 3, 4])])
def test_the_remaining_nodes_keep_their_ids(keys, expected):
    after = target(keys, after=GROWN)
    assert [each["node_id"] for each in after.variables["cluster_nodes"]] == expected
    assert not layout.needs_restart(GROWN.layout, after.layout)
    assert target(keys, after=after).layout == after.layout


def test_a_later_change_reuses_a_free_id():
    assert [each["node_id"] for each in target("bcd", after=target("bc", after=GROWN)).layout] == [2, 3, 1]


@pytest.mark.parametrize("forged", ["{{ code }}", 0, 255, [2], 1])
def test_a_forged_id_is_replaced(forged):
    previous = [{"name": "nat-a", "node_id": forged}, {"name": "nat-b", "node_id": 1}]
    assert [each["node_id"] for each in layout.arrange([zone("a"), zone("b")], previous)] == [2, 1]


def test_only_an_exchanged_egress_ip_counts_as_readdressed():
    changed = [{**GROWN.layout[0], "allocation_id": "eipalloc-own"}, *GROWN.layout[1:]]
    assert layout.readdressed(OLD.layout, changed) == ["nat-a"]


def test_a_forged_layout_only_sorts_terraforms_values():
    forged = [{"name": "nat-b", "addresses": {"nat-a": "{{ code }}", "nat-b": "b.1"}}, {"name": "intruder"}]
    nodes = layout.arrange([zone("a"), zone("b")], forged)
    assert [(each["name"], sorted(each["private_ips"])) for each in nodes] == [
        ("nat-b", ["b.1", "b.2"]),
        ("nat-a", ["a.1", "a.2"]),
    ]


# --- clients


def table(name, leads_to, *subnets, is_main=False):
    local = [{"DestinationCidrBlock": cidr, "GatewayId": "local"} for cidr in ("100.64.0.0/16", "10.0.0.0/16")]
    key = "NetworkInterfaceId" if leads_to.startswith("eni") else "NatGatewayId"
    default = [{"DestinationCidrBlock": "0.0.0.0/0", key: leads_to}] if leads_to else []
    associations = [{"SubnetId": each} for each in subnets] + ([{"Main": "true"}] if is_main else [])
    return {"RouteTableId": name, "Routes": local + default, "Associations": associations}


SUBNETS = {"app": "10.0.1.0/24", "db": "10.0.2.0/24", "pods": "100.64.0.0/20", "implicit": "10.0.9.0/24"}
VPC = clients.Vpc(
    [table("one", "eni-b", "app", "db"), table("two", "nat-1", "pods"), table("main", "", is_main=True)],
    [{"SubnetId": name, "CidrBlock": cidr} for name, cidr in SUBNETS.items()] + [{"SubnetId": "ipv6-only"}],
)


STANDBY_NODE = {"name": "nat-b", "interface_id": "eni-b", "subnet_cidr": "10.0.0.0/24"}


def resolved(*nodes, once_routed=(), **more):
    found = clients.resolve({"cluster_nodes": nodes}, VPC, once_routed, **more)["cluster_nodes"]
    return [(each["client_cidrs"], each["route_table_ids"]) for each in found if "public_ip" in each]


def test_subnets_are_served_at_once_and_a_route_is_managed_only_after_terraform_has_switched_it():
    assert resolved(zone("a", ["one"]), zone("b", ["two", "main"])) == [
        (["10.0.1.0/24", "10.0.2.0/24"], ["one"]),
        (["10.0.9.0/24", "100.64.0.0/20"], []),
    ]


def test_a_route_that_was_led_away_stays_the_clusters_so_that_status_reports_it():
    assert resolved(zone("a", ["one"]), zone("b", ["two"]), once_routed=["two"])[1] == (["100.64.0.0/20"], ["two"])


def test_listed_networks_stay_and_the_database_subnet_is_added():
    nodes = zone("a", ["one"], ["192.168.0.0/16", "10.0.1.0/24"]), zone("b")
    assert resolved(*nodes)[0][0] == ["192.168.0.0/16", "10.0.1.0/24", "10.0.2.0/24"]


def test_with_one_table_for_all_zones_its_zone_serves_all_subnets():
    nodes = zone("a", ["one"], ["10.0.1.0/24"]), zone("b", [], ["10.0.2.0/24"])
    assert resolved(*nodes) == [(["10.0.1.0/24", "10.0.2.0/24"], ["one"]), ([], [])]


@pytest.mark.parametrize(
    ("listed", "expected"), [([], ["10.0.0.0/16", "100.64.0.0/16"]), (["10.0.1.0/24"], ["10.0.1.0/24"])]
)
def test_a_floating_eni_serves_every_block_of_the_vpc_unless_networks_are_listed(listed, expected):
    variables = {
        "cluster_nodes": [],
        "cluster_eni_id": "eni-b",
        "cluster_route_table_ids": ["one", "two"],
        "router_client_cidrs": listed,
    }
    found = clients.resolve(variables, VPC, [])
    assert (found["router_client_cidrs"], found["cluster_route_table_ids"]) == (expected, ["one"])


def test_a_table_that_is_no_longer_listed_is_served_while_its_route_leads_to_the_cluster():
    assert resolved(zone("a"), zone("b")) == [([], []), (["10.0.1.0/24", "10.0.2.0/24"], [])]
    assert resolved(zone("a"), zone("c"), former=[zone("a", ["one"])]) == [([], []), ([], [])]


def test_a_table_that_changes_zones_is_served_by_both_until_all_instances_have_the_change():
    nodes, subnets = (zone("a", ["one"]), zone("b")), ["10.0.1.0/24", "10.0.2.0/24"]
    assert resolved(*nodes, former=[zone("a"), zone("b", ["one"])]) == [(subnets, ["one"]), (subnets, [])]
    assert resolved(*nodes) == [(subnets, ["one"]), ([], [])]


def test_one_egress_ip_serves_the_same_networks_as_with_site():
    [(cidrs, _tables)] = resolved(zone("a"), STANDBY_NODE)
    assert cidrs == site_cidrs.without(["10.0.0.0/16", "100.64.0.0/16"], ["10.0.0.0/24"])


def test_a_client_list_is_extended_only_by_routed_subnets():
    [(cidrs, _tables)] = resolved(zone("a", [], ["192.168.0.0/16"]), STANDBY_NODE)
    assert cidrs == ["192.168.0.0/16", "10.0.1.0/24", "10.0.2.0/24"]


def test_every_zone_lists_a_shared_network_beside_the_subnets_that_it_contains():
    found = resolved(zone("a", ["one"]), zone("b"), shared=["10.0.0.0/8"])
    assert [cidrs for cidrs, _tables in found] == [["10.0.1.0/24", "10.0.2.0/24", "10.0.0.0/8"], ["10.0.0.0/8"]]


def test_nat64_serves_the_routed_subnets_that_no_client_list_excludes():
    def subnet(number, ipv4="", state="associated"):
        block = {"Ipv6CidrBlock": f"2001:db8:{number}::/64", "Ipv6CidrBlockState": {"State": state}}
        return {"SubnetId": number, "CidrBlock": ipv4, "Ipv6CidrBlockAssociationSet": [block]}

    def variables(**given):
        return build_target(config("ab", cluster_nat64=True, **given), LastGood(), vpc).variables

    tables = [{"RouteTableId": "one", "Associations": [{"SubnetId": 1}]}]
    tables += [{"RouteTableId": "main", "Associations": [{"Main": "true"}]}]
    vpc = clients.Vpc(tables, [subnet(1), subnet(2, "10.0.2.0/24"), subnet(3), subnet(4, state="disassociated")])
    first, second, third = (f"2001:db8:{number}::/64" for number in (1, 2, 3))
    nodes = variables(cluster_nodes=[zone("a", ["one"]), zone("b", ["main"])])["cluster_nodes"]
    assert [each["client_ipv6_cidrs"] for each in nodes] == [[first], [second, third]]
    floating = variables(cluster_eni_id="eni", cluster_route_table_ids=["main"], router_client_cidrs=["10.0.2.0/25"])
    assert floating["router_client_ipv6_cidrs"] == [third]


def test_the_test_connection_includes_nat64(monkeypatch):
    results = [{"passes": True}, {"passes": True, "nat64": {"passes": False, "text": "Dropped", "remedy": "apply"}}]
    monkeypatch.setattr(node, "output_of", lambda *_command: json.dumps(results))
    assert node.Node.__new__(node.Node).blocked_traffic() == ["Dropped. To fix it: apply"]


def test_only_a_route_to_a_peer_counts_as_misrouted():
    found = clients.misrouted(zone("a", ["one", "two", "main"]), "eni-a", config("ab").variables, VPC)
    assert found == [clients.Route("one")]


@pytest.mark.parametrize(("host", "expected"), [("nat-a", False), ("nat-b", True)])
def test_apply_fails_back_to_no_node_with_a_path_failure(host, expected):
    status = {"services": [{"name": "nat-a", "holder": "nat-b"}], "troubles": [{"kind": "path-failed", "host": host}]}
    assert readiness.may_fail_back(status, "nat-a") is expected


@pytest.mark.parametrize(
    ("next_hop", "is_bypassed", "is_ready"),
    [({"NatGatewayId": "nat-1"}, True, True), ({"NatGatewayId": "nat-1"}, False, False), ({}, True, False)],
)
def test_only_a_bypass_excuses_a_route_to_a_gateway(next_hop, is_bypassed, is_ready):
    vpc = clients.Vpc([{"RouteTableId": "rtb-1", "Routes": [{"DestinationCidrBlock": "0.0.0.0/0", **next_hop}]}], [])
    wanted = build_target(config("ab", cluster_nodes=[zone("a", ["rtb-1"]), zone("b")]), LastGood(), vpc)
    assert ([*readiness.unready_routes(wanted, running(wanted), vpc, is_bypassed)] == []) is is_ready


# --- the cutover


def test_an_address_on_its_standby_is_in_place_and_one_of_another_zone_is_not():
    assert cutover.awaited_addresses(OLD, {"eipalloc-a": "b.1", "eipalloc-b": "elsewhere"}) == []
    assert cutover.awaited_addresses(OLD, {"eipalloc-a": "b.2", "eipalloc-b": "a.1"}) == ["eipalloc-a", "eipalloc-b"]


@pytest.mark.parametrize(("active", "expected"), [("nat-b", [("eipalloc-a", "eni-b", "b.1", [])]), (None, [])])
def test_a_new_address_goes_to_the_active_node(active, expected):
    services = [{"name": "nat-a", "holder": active}, {"name": "nat-b", "holder": "nat-b"}]
    assert cutover.plan(OLD, {"eipalloc-a": "", "eipalloc-b": "b.2"}, NO_VPC, {"services": services}) == expected


@pytest.mark.parametrize(
    ("take_over", "holder", "expected"),
    [(True, "elsewhere", [("eipalloc-1", "eni-b", "b.1", [clients.Route("two")])]), (True, "b.1", []), (False, "", [])],
)
def test_a_floating_eni_takes_its_address_with_the_routes_that_lead_elsewhere(take_over, holder, expected):
    variables = {
        "cluster_nodes": [{"name": "nat-a"}, {"name": "nat-b"}],
        "cluster_eni_id": "eni-b",
        "cluster_eni_ip": "b.1",
        "cluster_eip_allocation_id": "eipalloc-1",
        "cluster_route_table_ids": ["one", "two", "main"],
        "router_client_cidrs": [],
    }
    wanted = build_target(dataclasses.replace(OLD.config, variables=variables, take_over=take_over), LastGood(), VPC)
    assert cutover.plan(wanted, {"eipalloc-1": holder}, VPC, {"served": True}) == expected


# --- the next step


def test_the_standby_applies_a_change_first():
    assert steps(CHANGED, OLD, a=running(OLD), b=running(OLD, "standby")) == {"a": Step.WAIT, "b": Step.APPLY_IN_TURN}
    assert steps(CHANGED, OLD, a=running(OLD), b=running(CHANGED, "standby")) == {
        "a": Step.APPLY_IN_TURN,
        "b": Step.IDLE,
    }


def test_the_last_working_instance_does_not_try_a_change():
    assert steps(CHANGED, OLD, a=running(OLD)) == {"a": Step.WAIT}


def test_a_revision_that_changes_only_the_launch_runs_no_playbook():
    assert steps(target("ab", after=OLD), OLD, a=running(OLD)) == {"a": Step.ADOPT}


def test_a_change_in_the_vpc_does_not_wait_for_a_lost_peer():
    assert steps(OLD, OLD, a=running(OLD, digest="before the new subnet")) == {"a": Step.APPLY}


def test_a_zone_is_added_in_stages_and_the_new_instance_starts_last():
    def at(stage):
        return running(OLD, stage=stage, stage_of="new")

    prepared = Report(stage=PREPARED, stage_of="new")
    for reports, expected in (
        ((at(0), at(0), Report()), (Step.CHECK, Step.CHECK, Step.PREPARE_TO_JOIN)),
        ((at(CHECKED), at(CHECKED), Report()), (Step.WAIT, Step.WAIT, Step.PREPARE_TO_JOIN)),
        ((at(PREPARED), at(CHECKED), prepared), (Step.WAIT, Step.PREPARE, Step.WAIT)),
        ((running(GROWN), at(PREPARED), prepared), (Step.IDLE, Step.APPLY, Step.WAIT)),
        ((running(GROWN), running(GROWN), prepared), (Step.IDLE, Step.IDLE, Step.JOIN)),
    ):
        assert tuple(steps(GROWN, OLD, **dict(zip("abc", reports))).values()) == expected


def test_a_new_zone_does_not_start_while_the_old_instances_are_gone():
    assert steps(GROWN, OLD, c=Report(stage=PREPARED, stage_of="new")) == {"c": Step.WAIT}


def test_a_replacement_starts_even_if_it_is_alone():
    assert steps(OLD, OLD, a=Report()) == {"a": Step.JOIN}


def test_an_egress_ip_fails_back_before_its_standby_changes():
    assert steps(GROWN, OLD, b=running(OLD, "standby", status=status(away="nat-b"))) == {"b": Step.FAIL_BACK}


@pytest.mark.parametrize(("recorded", "step"), [(GROWN, Step.PREPARE), (None, Step.STOP)])
def test_removing_the_first_zone_stops_only_a_cluster_that_was_never_complete(recorded, step):
    checked = running(GROWN, stage=CHECKED, stage_of="shrunk")
    assert steps(target("bc", "shrunk", recorded), GROWN, b=checked, c=checked) == {"b": step, "c": step}


def test_a_removed_instance_that_still_runs_leaves_before_the_others_drop_it():
    shrunk = target("bc", "shrunk", GROWN)

    def at(stage, *online):
        return running(GROWN, stage=stage, stage_of="shrunk", status=status(*online))

    checked, prepared = (at(stage, "nat-a", "nat-b", "nat-c") for stage in (CHECKED, PREPARED))
    assert steps(shrunk, GROWN, a=running(GROWN), b=prepared, c=checked)["a"] == Step.WAIT
    found = steps(shrunk, GROWN, a=running(GROWN), b=prepared, c=prepared)
    assert found == {"a": Step.LEAVE, "b": Step.WAIT, "c": Step.WAIT}
    alone = at(PREPARED, "nat-b", "nat-c")
    assert steps(shrunk, GROWN, a=at(PREPARED), b=alone, c=alone) == {"a": Step.WAIT, "b": Step.APPLY, "c": Step.APPLY}


def test_an_instance_that_has_left_returns_if_the_change_is_rejected():
    left = running(GROWN, "", digest="", stage=PREPARED, stage_of="shrunk", status={})
    assert steps(GROWN, GROWN, a=left, b=running(GROWN), c=running(GROWN))["a"] == Step.APPLY


def test_outdated_instances_are_replaced_one_at_a_time_the_standby_first():
    active, standby = running(OLD, outdated=["image_id"]), running(OLD, "standby", outdated=["image_id"])
    assert steps(OLD, OLD, a=active, b=standby) == {"a": Step.WAIT, "b": Step.REPLACE}
    assert steps(OLD, OLD, a=active, b=running(OLD, "standby"))["a"] == Step.REPLACE


@pytest.mark.parametrize(
    "peer",
    [{}, {"b": Report()}, {"b": running(OLD, lifecycle="Pending:Wait")}, {"b": running(OLD, could_take_over=False)}],
)
def test_an_instance_is_not_replaced_unless_its_peer_could_take_over(peer):
    assert steps(OLD, OLD, a=running(OLD, outdated=["image_id"]), **peer)["a"] == Step.WAIT


def test_the_report_of_a_peer_that_has_just_crashed_is_not_trusted():
    own = running(OLD, outdated=["image_id"], status=status("nat-a"))
    assert steps(OLD, OLD, a=own, b=running(OLD))["a"] == Step.WAIT
    assert [*readiness.unready_instances(OLD, {"nat-a": running(OLD), "nat-b": running(OLD)}, own.status)] == ["nat-b"]


def test_an_instance_of_a_reverted_image_that_never_joined_goes_at_once():
    assert steps(OLD, OLD, b=Report(outdated=["image_id"])) == {"b": Step.DISCARD}


# --- the last working configuration


@pytest.mark.parametrize(
    ("own", "peer", "rejected", "errors", "expected"),
    [
        (Report(), running(OLD), False, 0, True),  # a new instance does not test a change
        (Report(), running(CHANGED), False, 0, False),  # the change has worked on the peer
        (Report(), running(CHANGED), True, 0, True),
        (Report(), running(OLD), False, 2, False),  # the old configuration no longer works
        (running(OLD), running(OLD), False, 0, False),
        (running(CHANGED), running(OLD), True, 0, True),  # it has failed on the peer, so this instance rolls back
    ],
)
def test_which_configuration_an_instance_follows(own, peer, rejected, errors, expected):
    reports = {"nat-a": own, "nat-b": peer}
    assert decisions.follows_last_good("nat-a", reports, CHANGED, OLD, rejected, errors) is expected


def test_a_change_of_members_is_not_rolled_back_halfway():
    reports = {"nat-a": running(OLD), "nat-b": running(GROWN)}
    assert not decisions.follows_last_good("nat-a", reports, GROWN, OLD, True, 0)


def test_another_apply_retries_a_failed_revision():
    failure = Failure("new", "stack-1")
    waits = (None, WaitCondition("stack-1", True, False, "", 0), WaitCondition("stack-2", True, False, "", 0))
    assert [decisions.is_rejected(CHANGED.config, failure, wait) for wait in waits] == [True, True, False]
    assert not decisions.is_rejected(OLD.config, failure, None)


# --- outdated instances

SMALL = launch.Instance("i-1", "t4g.small", "ami-old", None)


def wanting(types=("t4g.small",), is_pinned=False, **values):
    wanted = {**LAUNCH, "instance_type": types[0], **values}
    return dataclasses.replace(OLD.config, launch=wanted, instance_types=[*types], image_is_pinned=is_pinned)


@pytest.mark.parametrize(
    ("wanted", "expected"),
    [
        (wanting(), []),
        (wanting(["t4g.small", "t4g.medium"]), []),
        (wanting(["t4g.medium", "t4g.small"]), ["instance_types"]),
        (wanting(image_id="ami-2", key_name="ops"), ["image_id", "key_name"]),
    ],
)
def test_which_inputs_outdate_an_instance(wanted, expected):
    assert launch.changed_inputs(SMALL, LAUNCH, wanted) == expected


@pytest.mark.parametrize(
    ("wanted", "expected"),
    [
        (wanting(), []),  # although the default image is newer by now
        (wanting(is_pinned=True), ["image_id"]),
        (wanting(["t4g.medium"], kms_key_id="key"), ["kms_key_id", "instance_types"]),
    ],
)
def test_upgrading_the_module_replaces_an_instance_only_for_changed_inputs(wanted, expected):
    assert launch.changed_inputs(SMALL, migrations.infer_launch_values(SMALL, wanted), wanted) == expected


@pytest.mark.parametrize(("version", "expected"), [("2", True), ("3", False)])
def test_an_instance_of_the_groups_current_template_is_not_replaced_in_a_loop(version, expected):
    group = {
        "LaunchTemplate": {"LaunchTemplateId": "lt-1", "Version": version},
        "Instances": [{"InstanceId": "i-1", "LaunchTemplate": {"LaunchTemplateId": "lt-1", "Version": "2"}}],
    }
    assert launch.would_launch_the_same(SMALL, group) is expected
    assert launch.would_launch_the_same(SMALL, {**group, "Instances": []}), "a stale read would terminate the instance"


# --- data


def test_the_released_document_and_report_are_recognized():
    assert parse_config(b'{"evernat_hosts": {}}', "null") is None
    assert load(Report, b'{"applied": "4f2c81d09a3e"}') == Report(applied="4f2c81d09a3e")


@pytest.mark.parametrize("text", [b"", b"[1]", b'{"expires": "never", "layout": 5, "other": 1}'])
def test_a_damaged_report_counts_as_none(text):
    assert load(Report, text) == Report()


def test_the_reason_of_a_failure_is_ansibles_message():
    result = json.dumps({"changed": False, "msg": "cluster_token is 5.\nSet more."})
    assert (
        failure_reason(f"TASK [x]\nfatal: [nat-a]: FAILED! => {result}\n\nPLAY RECAP\n")
        == "cluster_token is 5. Set more."
    )


def test_every_secret_setting_stays_out_of_the_inventory():
    specs = [
        (ROOT / f"roles/{role}/meta/argument_specs.yml").read_text() for role in ("router", "cluster", "monitoring")
    ]
    options = [item for text in specs for item in yaml.safe_load(text)["argument_specs"]["main"]["options"].items()]
    assert {name for name, option in options if option.get("no_log")} == {*node.SECRET_VARIABLES}


def test_a_key_in_the_settings_that_an_earlier_release_stored_is_replaced_by_the_buckets(tmp_path, monkeypatch):
    monkeypatch.setattr(node, "STATE_DIR", tmp_path)
    for name in ("metadata", "run", "unpack"):
        monkeypatch.setattr(node, name, lambda *arguments, **options: "")
    monkeypatch.setattr(node.probe_records, "RECORD_FILE", tmp_path / "test-networks.json")
    store = SimpleNamespace(
        authkey=lambda: "of the bucket", collection=lambda version: b"", test_networks=lambda _: b""
    )
    stored = config("ab", cluster_authkey="of the settings")
    node.Node("nat-a", store).configure(Target(stored, stored.variables, layout.describe([])))
    assert json.loads((tmp_path / "extra.json").read_text())["cluster_authkey"] == "of the bucket"
    assert "cluster_authkey" not in (tmp_path / "inventory.json").read_text()


# --- a new release


def floating(revision, collection, **options):
    nodes = [{"name": "nat-a"}, {"name": "nat-b"}]
    variables = {"cluster_nodes": nodes, "cluster_name": revision}
    made = dataclasses.replace(config("ab", revision), variables=variables, collection_version=collection, **options)
    return Target(made, made.variables, layout.describe(nodes))


RELEASED, UPGRADE = floating("old", "1"), floating("new", "2")


def before_upgrade(role, **fields):
    return running(RELEASED, role, collection="1", **fields)


def test_no_instance_applies_a_new_release_before_the_active_one_has_checked_it():
    standby = before_upgrade("standby")
    assert steps(UPGRADE, RELEASED, a=before_upgrade("active"), b=standby) == {"a": Step.CHECK, "b": Step.WAIT}
    checked = before_upgrade("active", stage=CHECKED, stage_of="new")
    assert steps(UPGRADE, RELEASED, a=checked, b=standby) == {"a": Step.WAIT, "b": Step.APPLY_IN_TURN}


@pytest.mark.parametrize("wanted", [floating("new", "2", hand_over=True), floating("new", "1")])
def test_a_hand_over_or_a_changed_setting_waits_for_no_check(wanted):
    found = steps(wanted, RELEASED, a=before_upgrade("active"), b=before_upgrade("standby"))
    assert found == {"a": Step.WAIT, "b": Step.APPLY_IN_TURN}


@pytest.mark.parametrize("wanted", [RELEASED, UPGRADE])
def test_a_replacement_joins_although_the_release_is_unchecked(wanted):
    assert steps(wanted, RELEASED, a=before_upgrade("active"), b=Report())["b"] == Step.JOIN


def test_a_refused_release_leaves_both_instances_idle():
    found = steps(RELEASED, RELEASED, a=before_upgrade("active", failed="new"), b=before_upgrade("standby"))
    assert found == {"a": Step.IDLE, "b": Step.IDLE}

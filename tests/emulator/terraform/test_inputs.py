# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the input validation of `plan` for a new cluster. Nothing is applied."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from random import Random
from typing import Any

import pytest

from lab.aws.settings import DEBIAN_13_AMI
from tests.support.terraform.deployment import Deployment, Expression, Network, Plan, deployment, hcl

pytestmark = pytest.mark.usefixtures("installed")
UNKNOWN = Expression("terraform_data.later.id")
LATER = 'resource "terraform_data" "later" {}\n'


@pytest.fixture(scope="module")
def root(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Deployment]:
    with deployment(tmp_path_factory.mktemp("inputs")) as root:
        root.aws.settings.unseen = ()  # the fixtures stand for old resources, which no read misses
        yield root


@pytest.fixture(scope="module")
def net(root: Deployment) -> Network:
    return root.create_network()


@pytest.fixture(scope="module")
def gateway(root: Deployment, net: Network) -> str:
    """Route the last private subnet to a NAT gateway. Return HCL that names its Elastic IP."""
    allocation = root.ec2.allocate_address(Domain="vpc")["AllocationId"]
    gateway = root.ec2.create_nat_gateway(SubnetId=net.public[0], AllocationId=allocation)["NatGateway"]["NatGatewayId"]
    root.ec2.get_waiter("nat_gateway_available").wait(NatGatewayIds=[gateway], WaiterConfig={"Delay": 1})
    root.ec2.create_route(RouteTableId=net.tables[3], DestinationCidrBlock="0.0.0.0/0", NatGatewayId=gateway)
    return f'locals {{ busy_eip = "{allocation}" }}\n'


def one(net: Network, **more):
    return {**net.lists(1), **more}


# The module's arguments, and a part of the only error.
REFUSED = {
    "misspelt setting": (
        lambda net: one(net, settings={"router_contrack": {"nf_conntrack_max": 1}}),
        "unknown names: router_contrack. Did you mean router_conntrack?",
    ),
    "nested setting": (
        lambda net: one(net, settings={"cluster_knet_ping": {"intervall": 200}}),
        "unknown names: cluster_knet_ping.intervall.",
    ),
    "setting in a sensitive map": (
        lambda net: one(net, settings=Expression('sensitive({ cluster_tokn = 1, monitoring_webhook_token = "x" })')),
        "unknown names: cluster_tokn. Did you mean cluster_token",
    ),
    "setting with an unknown value": (
        lambda net: one(net, settings={"monitoring_topic": UNKNOWN, "verify_egress_url": UNKNOWN}),
        "unknown names: monitoring_topic. Did you mean monitoring_topic_arn?",
    ),
    "setting of the module": (lambda net: one(net, settings={"cluster_nodes": []}), "which the module derives"),
    "fencing": (lambda net: one(net, settings={"cluster_fencing": "aws"}), "cluster_fencing does not work"),
    "port that is no number": (lambda net: one(net, settings={"router_sync_port": "high"}), "router_sync_port must be"),
    "egress entry": (
        lambda net: one(
            net,
            settings={
                "router_egress": {"mode": "enforce", "allow": [Expression('sensitive("a.example")'), "a*.example"]},
                "monitoring_webhook": UNKNOWN,
            },
        ),
        'settings.router_egress.allow[1]: "a*.example" has a misplaced wildcard',
    ),
    "floating ENI in two AZs": (lambda net: {**net.lists(2), "failover": "floating_eni"}, "needs one subnet, but 2"),
    "neither form": (lambda net: {}, "Set either zones or subnet_ids"),
    "only route tables": (lambda net: {"route_table_ids": net.tables[:2]}, "Set either zones or subnet_ids"),
    "both forms": (lambda net: {**net.lists(2), "zones": {"x": net.zone(2)}}, "Set either zones or subnet_ids"),
    "no route tables": (lambda net: {"subnet_ids": net.public[:1]}, "subnet_ids needs route_table_ids"),
    "zones with route_table_ids": (
        lambda net: {"zones": net.zones("ab"), "route_table_ids": net.tables[2:]},
        "go with subnet_ids",
    ),
    "route table twice": (
        lambda net: {"zones": {"a": net.zone(0), "b": net.zone(0, subnet_id=net.public[1])}},
        "include one twice",
    ),
    "private subnet that is served": (lambda net: one(net, subnet_ids=net.private[:1]), "is a private subnet"),
    "private subnet of a NAT gateway": (lambda net: one(net, subnet_ids=net.private[3:]), "is a private subnet"),
    "Elastic IP of a NAT gateway": (
        lambda net: one(net, external_nat_ip_ids=[Expression("local.busy_eip")]),
        "is in use by another resource",
    ),
    "taking over from a NAT gateway": (
        lambda net: one(net, external_nat_ip_ids=[Expression("local.busy_eip")], take_over=True),
        "is in use by another resource",
    ),
    "a topic in another Region": (
        lambda net: one(net, alarm_topic_arns=["arn:aws:sns:us-east-1:123456789012:pages"]),
        "in the cluster's Region",
    ),
    "the setting of Ansible for alarms": (
        lambda net: one(net, settings={"monitoring_alarm_topic_arn": "x"}),
        "Set alarm_topic_arns",
    ),
    "a window without a day": (lambda net: one(net, settings={"cluster_maintenance_window": "03:00"}), "Use a weekday"),
    "taking over without a wait": (lambda net: one(net, take_over=True, rollout_timeout=0), "Remove rollout_timeout"),
    "both sides of a migration": (lambda net: one(net, take_over=True, hand_over=True), "are both set"),
    "bad shared CIDR": (lambda net: one(net, shared_client_cidrs=["spokes"]), "must be an IPv4 network"),
    "mixed architectures": (lambda net: one(net, instance_types=["t4g.small", "t3.small"]), "mixes Arm and x86"),
    "image of another architecture": (lambda net: one(net, image_id=DEBIAN_13_AMI), "is for x86_64"),
    "unknown image": (lambda net: one(net, image_id="ami-0123456789abcdef0"), "There is no AMI ami-0123456789abcdef0"),
    "too little memory": (lambda net: one(net, instance_types=["t4g.small", "t4g.nano"]), "less than 1 GiB of memory"),
    "rule priority": (
        lambda net: one(net, failover="elastic_ip", settings={"cluster_rule_priority": 200}),
        "settings.router_rule_priority is 100, and cluster_rule_priority is 200",
    ),
    "conntrack entry": (
        lambda net: one(net, settings={"router_conntrack": {"nf_conntrack_max": Expression('sensitive("1M")')}}),
        'settings.router_conntrack: nf_conntrack_max is "1M": it must be a whole number from 1 to',
    ),
    "type not offered": (lambda net: one(net, instance_types=["t4g.smal"]), "offers none of the instance_types"),
    "bad client CIDR": (lambda net: one(net, client_cidrs=["10.0.0.0/33"]), "must be an IPv4 network"),
    "bad SSH CIDR": (lambda net: one(net, ssh_cidrs=["office"]), "must be an IPv4 network"),
    "IPv6 CIDR": (
        lambda net: {"zones": {"a": net.zone(0, client_cidrs=["2001:db8::/32"]), "b": net.zone(1)}},
        "must be an IPv4 network",
    ),
    "too few Elastic IPs": (
        lambda net: {**net.lists(2), "external_nat_ip_ids": [UNKNOWN]},
        "Name one Elastic IP for each",
    ),
    "large cloud_init": (lambda net: one(net, cloud_init=f"#{Random(0).randbytes(16000).hex()}"), "is too large"),
    "cloud_init in base64": (lambda net: one(net, cloud_init="I2Nsb3VkLWNvbmZpZw=="), "without base64"),
    "sensitive cloud_init with invalid YAML": (
        lambda net: one(net, cloud_init=Expression('sensitive("#cloud-config\\na: [b")')),
        "cloud_init is not valid YAML",
    ),
}
# The validation of a variable ends the plan before any other check.
INVALID = {
    "settings as a list": (lambda net: one(net, settings=["cluster_token"]), "settings must be a map"),
    "only standby zones": (
        lambda net: {"zones": {"a": {"subnet_id": net.public[0], "standby": True}}},
        "one of exactly two zones",
    ),
    "key in upper case": (lambda net: {"zones": {"A": net.zone(0)}}, "A key becomes part of an instance's name"),
    "unknown failover": (lambda net: one(net, failover="eip"), 'failover is "eip". Use "elastic_ip"'),
    "nine subnets": (lambda net: one(net, subnet_ids=net.public * 3), "at most eight"),
    "no instance type": (lambda net: one(net, instance_types=[]), "Name at least one type"),
}


def plan_all(root: Deployment, extra: str, cases: dict[str, Any]) -> Plan:
    """Plan a call of the module for each case. One plan for all is several times faster than one for each."""
    root.write(LATER + extra, **{case.replace(" ", "_"): arguments for case, arguments in cases.items()})
    return root.plan()


@pytest.mark.parametrize("cases", [REFUSED, INVALID], ids=["checks", "variables"])
def test_plan_refuses_each_bad_input_with_one_error(root: Deployment, net: Network, gateway: str, cases) -> None:
    errors = plan_all(root, gateway, {case: arguments(net) for case, (arguments, _) in cases.items()}).errors
    expected = [text for _, text in cases.values()]
    assert Counter(next((text for text in expected if text in error), error) for error in errors) == Counter(expected)


ACCEPTED = {
    "sensitive and unknown settings": lambda net: one(
        net,
        settings=Expression(
            f"sensitive({hcl({'monitoring_topic_arn': UNKNOWN, 'monitoring_webhook': UNKNOWN})})"
        ),
    ),
    "a topic that is created in the same plan": lambda net: one(net, alarm_topic_arns=[UNKNOWN]),
    "a window and sensitive IDs": lambda net: one(
        net,
        route_table_ids=[Expression(f'sensitive("{net.tables[0]}")')],
        alarm_topic_arns=Expression('sensitive(["arn:aws:sns:eu-west-1:123456789012:pages"])'),
        settings={"cluster_maintenance_window": " sundays 3:00 - 5:00 UTC"},
    ),
    "unknown user data": lambda net: one(net, cloud_init=UNKNOWN),
    "a hand-over with ignored user data": lambda net: one(net, cloud_init="# Rules\n#!/bin/sh\ntrue", hand_over=True),
    "unknown conntrack value": lambda net: one(net, settings={"router_conntrack": {"nf_conntrack_max": UNKNOWN}}),
    "settings as a map of strings": lambda net: one(
        net, settings=Expression('tomap({ cluster_token = 2000, cluster_repair_drift = "route,elastic_ip" })')
    ),
    "settings that are unknown as a whole": lambda net: one(net, settings=Expression(f"jsondecode({UNKNOWN})")),
    "null for the optional inputs": lambda net: one(
        net,
        **dict.fromkeys(("zones", "client_cidrs", "name", "instance_types", "tags", "cloud_init", "iam_path")),
        settings={"router_sync_port": None, "monitoring_topic_arn": None, "cluster_repair_drift": None},
    ),
    "empty strings for the optional inputs": lambda net: one(
        net, **dict.fromkeys(("image_id", "kms_key_id", "key_name", "iam_permissions_boundary", "iam_path"), "")
    ),
    "unknown IDs and CIDRs": lambda net: {
        "zones": {
            key: {
                "subnet_id": UNKNOWN, "route_tables": {"private": UNKNOWN},
                "client_cidrs": [UNKNOWN], "eip_allocation_ids": [UNKNOWN],
            }
            for key in ("eu-west-1a", "eu-west-1b")
        },
        "image_id": UNKNOWN, "kms_key_id": UNKNOWN, "key_name": UNKNOWN,
        "iam_policy_arns": {"own": UNKNOWN}, "tags": {"Build": UNKNOWN}, "failover": "elastic_ip",
        "take_over": True, "shared_client_cidrs": [UNKNOWN, Expression('sensitive(" 172.16.0.1/12")')],
        "settings": {"router_egress": {"mode": "enforce", "allow": [UNKNOWN, Expression('sensitive("a.example")')]}},
    },
    "Elastic IP failover in an unknown subnet": lambda net: {
        "subnet_ids": [UNKNOWN], "route_table_ids": [UNKNOWN], "external_nat_ip_ids": [UNKNOWN],
        "failover": Expression('sensitive("elastic_ip")'),
    },
    "sensitive IDs and user data": lambda net: {
        "zones": {
            "a": net.zone(0, route_tables={"private": Expression(f'sensitive("{net.tables[0]}")')}),
            "b": net.zone(1, subnet_id=Expression(f'sensitive("{net.public[1]}")')),
        },
        "image_id": Expression(f'sensitive("{DEBIAN_13_AMI}")'), "iam_path": Expression('sensitive("/network/")'),
        "instance_types": Expression('sensitive(["t3.small"])'),
        "shared_client_cidrs": Expression('sensitive(["172.16.0.0/12"])'),
        "cloud_init": Expression('sensitive("#!/bin/sh")'), "ssh_cidrs": [Expression('sensitive("192.0.2.1/32")')],
    },
}  # fmt: skip


def test_plan_accepts_unusual_inputs_without_a_warning(root: Deployment, net: Network) -> None:
    plan = plan_all(root, "", {case: arguments(net) for case, arguments in ACCEPTED.items()})
    assert (plan.errors, plan.warnings) == ([], [])

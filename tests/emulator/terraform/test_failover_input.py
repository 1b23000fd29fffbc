# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the input `failover` with one subnet, in both input forms. The tests run in order."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.support.terraform.deployment import Deployment, Network, deployment

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]


def write(root: Deployment, net: Network, **changes: dict) -> None:
    clusters = {
        "listed": {"subnet_ids": net.public[:1], "route_table_ids": net.tables[2:4], "failover": "elastic_ip"},
        "keyed": {"zones": {"main": net.zone(1)}, "failover": "elastic_ip", "spot": True},
        "floating": {"zones": net.zones("a")},
    }
    root.write(**{label: {**each, "rollout_timeout": 0, **changes.get(label, {})} for label, each in clusters.items()})


@pytest.fixture(scope="module")
def root(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Deployment]:
    with deployment(tmp_path_factory.mktemp("failover"), elastic_ip_quota=50) as root:
        yield root


@pytest.fixture(scope="module")
def net(root: Deployment) -> Network:
    net = root.create_network()
    write(root, net)
    root.apply()
    return net


@pytest.mark.parametrize(("label", "subnet", "tables"), [("listed", 0, slice(2, 4)), ("keyed", 1, slice(1, 2))])
def test_two_instances_share_one_subnet_and_one_egress_ip(root, net, label, subnet, tables) -> None:
    active, standby = root.configuration(label)["evernat_hosts"]["vars"]["cluster_nodes"]
    assert (active["name"], active["route_table_ids"]) == ("nat-a", net.tables[tables])
    assert (standby["name"], "public_ip" in standby) == ("nat-b", False)
    assert {root.interface(name, label).subnet_id for name in ("nat-a", "nat-b")} == {net.public[subnet]}
    assert {root.routes()[table] for table in net.tables[tables]} == {active["interface_id"]}
    assert "ec2:ReplaceRoute" in root.state(label)["aws_iam_role_policy.hosts"]["policy"]


def test_neither_a_failover_nor_naming_the_default_changes_the_plan(root: Deployment, net: Network) -> None:
    for label in ("listed", "keyed"):
        root.activate("nat-a", on="nat-b", label=label)
    floating, standby = root.routes()[net.tables[0]], root.instances("floating")["nat-b"]
    root.ec2.attach_network_interface(NetworkInterfaceId=floating, InstanceId=standby.id, DeviceIndex=1)
    write(root, net, floating={"failover": "floating_eni"})
    plan = root.plan(refresh=True)
    assert (plan.errors, plan.warnings, plan.actions) == ([], [], {})


def test_a_change_of_topology_is_refused(root: Deployment, net: Network) -> None:
    grown = {"zones": {"main": net.zone(1), "other": net.zone(2)}}
    write(root, net, listed={"failover": None}, keyed=grown, floating={"failover": "elastic_ip"})
    errors = root.plan().errors
    assert len(errors) == 3, errors
    for topology in ("a floating ENI", "an instance per zone", "Elastic IP failover in one zone"):
        assert any(f"cannot change to {topology}" in error for error in errors)

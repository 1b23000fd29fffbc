# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test building a cluster from Terraform-created instances in two AZs. test_migration.py covers the floating ENI."""

from __future__ import annotations

import json
from collections.abc import Iterator
from ipaddress import IPv4Network

import pytest

from lab.cluster import wait_for
from lab.lab import Delays, Lab, LabSettings
from lab.pair import Pair
from lab.services import Services
from tests.support.e2e import existing_zones
from tests.support.e2e.names import lab_name

DELAYS = Delays(api=0.05, association=1.0, route=1.0)


def route_to_gateway(lab: Lab) -> dict[str, str]:
    """Return the arguments for a default route of the first AZ's clients to a live target outside the cluster."""
    in_vpc = [{"Name": "attachment.vpc-id", "Values": [lab.account.vpc_id]}]
    (gateway,) = lab.ec2.describe_internet_gateways(Filters=in_vpc)["InternetGateways"]
    table = lab.account.zones[0].private_route_table_id
    return {"RouteTableId": table, "DestinationCidrBlock": "0.0.0.0/0", "GatewayId": gateway["InternetGatewayId"]}


@pytest.fixture(scope="module")
def services() -> Iterator[Services]:
    with Lab(LabSettings(name=lab_name("existing"), zones=2, delays=DELAYS)) as lab:
        pair = Pair(lab)
        pair.install()
        inventory = lab.state / "existing-zones.yml"
        inventory.write_text(existing_zones.inventory(lab, existing_zones.make(lab)))
        lab.ec2.create_route(**route_to_gateway(lab))  # the first run must take it
        lab.operator.playbook("evernat.aws.configure", "-i", str(inventory), "--check", "--diff")
        lab.operator.playbook("evernat.aws.configure", "-i", str(inventory))
        yield Services(pair)


def test_each_zone_is_served_by_its_own_host(services: Services) -> None:
    services.wait_settled()
    assert services.holders() == {name: name for name in existing_zones.NAMES}


def test_a_second_run_changes_nothing(services: Services) -> None:
    inventory = services.lab.state / "existing-zones.yml"
    assert services.lab.operator.playbook("evernat.aws.configure", "-i", str(inventory)).changed == 0


@pytest.mark.parametrize(
    ("key", "value", "message"),
    [
        ("interface_id", "eni-0123456789abcdef9", "nat-b's interface_id is eni-0123456789abcdef9, but EC2 has no"),
        ("private_ips", None, "nat-b's private address is "),
    ],
)
def test_a_mistyped_value_of_a_nodes_eni_is_refused(services: Services, key: str, value: str, message: str) -> None:
    lab = services.lab
    inventory = json.loads((lab.state / "existing-zones.yml").read_text())
    node = inventory["evernat_hosts"]["vars"]["cluster_nodes"][1]
    node[key] = value or [node["private_ips"][0], str(IPv4Network(node["subnet_cidr"])[-2])]
    mistyped = lab.state / "mistyped.yml"
    mistyped.write_text(json.dumps(inventory))
    run = lab.operator.playbook("evernat.aws.configure", "-i", str(mistyped), "--limit", "nat-a", check=False)
    assert (run.rc, run.changed) == (2, 0)
    assert message in run.output


def test_all_connections_live_on_when_a_host_loses_its_power(services: Services) -> None:
    lab = services.lab
    seen = services.play(lambda: lab.power_cut(lab.pair()[0]))
    own, other = (seen[zone.client] for zone in lab.account.zones)
    assert own.outage_ms > 0
    assert own.is_unharmed(10_000), own
    assert other.is_unharmed(), other


def test_a_failover_during_a_later_run_leaves_an_operators_route(services: Services) -> None:
    lab, name = services.lab, existing_zones.NAMES[0]
    services.wait_settled()
    (standby, active), route = lab.pair(), route_to_gateway(lab)
    assert services.holders()[name] != name
    lab.ec2.replace_route(**route)
    services.pair.run(standby, "touch", "/run/evernat-rollout")
    lab.power_cut(active)

    def journal() -> str:
        return services.pair.run(standby, "journalctl", "--boot", "--identifier", f"eip(eip-{name})")

    wait_for("the start leaves the route", lambda: "stays with a target outside" in journal(), 60, journal)
    (table,) = lab.ec2.describe_route_tables(RouteTableIds=[route["RouteTableId"]])["RouteTables"]
    assert route["GatewayId"] in [each.get("GatewayId") for each in table["Routes"]]

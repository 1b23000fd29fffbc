# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run each Ansible procedure of docs/migration.md under traffic, within the Elastic IP quota that the page states."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from lab import migration, nat_instance
from lab.cluster import wait_for
from lab.hosts.host import Host
from lab.lab import OUT, Delays, Lab, LabSettings
from lab.migration import Observation
from lab.pair import Pair
from lab.released import WITH_SINGLE_AZ_ELASTIC_IP, unpack
from tests.support.e2e.existing_objects import OFTEN
from tests.support.e2e.migration_manual import ADDRESS, GATEWAY, Manual
from tests.support.e2e.names import lab_name

pytestmark = pytest.mark.timeout(3600)

DELAYS = Delays(api=0.05, detach=0.5, attach=0.5, link=0.2, reassign=1.0)
AWS_SECONDS = DELAYS.elastic_ip_injected_ms / 1000
METHODS = pytest.mark.parametrize("failover", ["elastic_ip", "floating_eni"])


class Vpc:
    """Two AZs with a client each, and the Elastic IP that the user wants to keep."""

    def __init__(self, lab: Lab) -> None:
        self.lab, self.manual = lab, Manual(lab)
        self.tables = [zone.private_route_table_id for zone in lab.account.zones]
        self.choose_address()

    def choose_address(self) -> None:
        allocated = self.lab.ec2.allocate_address(Domain="vpc")
        self.allocation_id = allocated["AllocationId"]
        self.address = self.manual.values[ADDRESS] = allocated["PublicIp"]

    def addresses(self) -> dict[str, Any]:
        return {each["PublicIp"]: each for each in self.lab.ec2.describe_addresses()["Addresses"]}

    def active(self) -> str:
        return str(self.addresses()[self.address]["InstanceId"])

    def observe(self, label: str, step: Callable[[], object]) -> list[Observation]:
        seen = migration.observe(self.lab.fabric, [zone.client for zone in self.lab.account.zones], step)
        print(label, seen, flush=True)
        return [*seen.values()]

    def follow(self, step: str, quota: int, **settings: Any) -> list[Observation]:
        self.lab.aws.settings.elastic_ip_quota = quota
        return self.observe(step, lambda: self.manual.follow(step, **settings))

    def assert_failover_works(self) -> None:
        before = self.active()
        for each in self.observe("power cut", lambda: self.lab.power_cut(before)):
            assert (len(each.addresses), each.resets, each.dead_flows) == (1, 0, [])
        assert self.active() != before


@pytest.fixture
def vpc() -> Iterator[Vpc]:
    with Lab(LabSettings(name=lab_name("manual"), zones=2, delays=DELAYS)) as lab:
        Pair(lab).install()
        yield Vpc(lab)
        for host in lab.hosts.values():
            if host.is_on():
                (OUT / f"{lab.settings.name}-{host.key}.log").write_text(journal(host))


def journal(host: Host) -> str:
    return host.run(["journalctl", "--quiet", "--output=short-precise"], timeout=120).stdout


def assert_cutover(seen: list[Observation], *addresses: str) -> None:
    for each in seen:
        each.check(addresses, AWS_SECONDS)
        assert each.resets <= 1


@METHODS
def test_from_a_nat_gateway_and_then_to_another_address(vpc: Vpc, failover: str) -> None:
    lab, kept = vpc.lab, vpc.address
    created = lab.ec2.create_nat_gateway(SubnetId=lab.account.public_subnet_id, AllocationId=vpc.allocation_id)
    gateway = vpc.manual.values[GATEWAY] = created["NatGateway"]["NatGatewayId"]
    lab.ec2.get_waiter("nat_gateway_available").wait(NatGatewayIds=[gateway], WaiterConfig=OFTEN)
    for table in vpc.tables:
        lab.ec2.create_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", NatGatewayId=gateway)

    seen = vpc.follow("gateway-switch", quota=4, provision_failover=failover)
    temporary = seen[0].addresses[-1]
    assert_cutover(seen, kept, temporary)
    for each in vpc.follow("gateway-delete", quota=4):
        each.check_undisturbed(temporary)
    assert_cutover(vpc.follow("address", quota=4), temporary, kept)
    assert temporary not in vpc.addresses()

    vpc.choose_address()
    assert_cutover(vpc.follow("address", quota=4), kept, vpc.address)
    assert not vpc.addresses()[kept].get("AssociationId")
    assert not any("action=stop" in journal(host) for host in lab.pair_hosts())
    vpc.assert_failover_works()


@METHODS
def test_from_a_nat_instance_to_several_zones(vpc: Vpc, failover: str) -> None:
    lab = vpc.lab
    old = nat_instance.launch(lab, vpc.tables, vpc.allocation_id)
    repairs = {"cluster_repair_drift": ["route", "elastic_ip"], "cluster_check_interval": 60}
    assert_cutover(vpc.follow("instance", quota=3, provision_failover=failover, **repairs), vpc.address)
    lab.ec2.terminate_instances(InstanceIds=[old.instance_id])

    if failover == "floating_eni":
        vpc.manual.follow("elastic-ip")
        assert_cutover(change_cluster(vpc, quota=5), vpc.address)

    vpc.manual.follow("zones")
    first, second = change_cluster(vpc, quota=6)
    assert_cutover([first], vpc.address)
    assert_cutover([second], vpc.address, second.addresses[-1])
    assert lab.operator.playbook("evernat.aws.site", "-e", "@pair.yml").changed == 0
    vpc.assert_failover_works()


def change_cluster(vpc: Vpc, quota: int) -> list[Observation]:
    """Switch to new.yml, make the old cluster fail over, and remove it. Return the observations of the switch."""
    lab, active = vpc.lab, vpc.active()
    standby = lab.hosts[lab.peer(active)]
    switched = vpc.follow("switch", quota)

    def fail_over_and_remove() -> None:
        starts = journal(standby).count("action=start")
        lab.power_cut(active)
        wait_for("the old standby tries to start", lambda: journal(standby).count("action=start") > starts, 120, str)
        vpc.manual.follow("remove")

    for each, before in zip(vpc.observe("remove", fail_over_and_remove), switched):
        each.check_undisturbed(before.addresses[-1])
    return switched


def test_one_run_upgrades_a_release_and_replaces_its_address(vpc: Vpc, tmp_path: Path) -> None:
    unpack(WITH_SINGLE_AZ_ELASTIC_IP[-1], tmp_path)
    Pair(vpc.lab).install(tmp_path)
    vpc.manual.follow("gateway-switch")
    Pair(vpc.lab).install()
    seen = vpc.follow("address", quota=4)
    assert_cutover(seen, seen[0].addresses[0], vpc.address)
    vpc.assert_failover_works()

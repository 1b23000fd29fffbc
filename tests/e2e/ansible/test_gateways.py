# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow the manual from NAT gateways, through a bypass, and back to gateways, under traffic."""

from __future__ import annotations

import pytest

from lab import migration
from lab.cluster import wait_for
from lab.pair import Pair
from lab.services import Services
from tests.support.e2e.migrating_vpc import AWS_SECONDS, GATEWAY_SECONDS, Vpc, assert_cutover, vpc_on_lab

pytestmark = pytest.mark.timeout(3600)
WAIT_SECONDS = 600.0
POLL_SECONDS = 2.0  # of the playbooks, while they wait for a gateway
STALE_SECONDS = 5.0  # longer than the AWS CLI takes to start, so a read that follows a change at once misses it


def assert_outage(seen: list[migration.Observation], addresses: list[str]) -> None:
    """Check that the clients kept their addresses, and had no NAT only while AWS worked on a gateway."""
    for each, address in zip(seen, addresses, strict=True):
        each.check([address], AWS_SECONDS + GATEWAY_SECONDS + POLL_SECONDS)


def leave(vpc: Vpc, addresses: list[str], quota: int) -> None:
    assert_outage(vpc.follow("leave", quota), addresses)
    for each, address in zip(vpc.follow("leave-remove", quota), addresses, strict=True):
        each.check_undisturbed(address)
    assert vpc.addresses().keys() == {*addresses}


def test_from_three_gateways_and_back() -> None:
    with vpc_on_lab("gateways3", zones=3) as vpc:
        original = [vpc.add_gateway(zone, [table]) for zone, table in enumerate(vpc.tables)]
        first, second, last = original
        for step, stale_seconds, before, after in (
            ("gateways-cover", STALE_SECONDS, original, [last] * 3),
            ("gateways-switch", 0.0, [last] * 3, [first, second, first]),
            ("gateways-last", 0.0, [first, second, first], original),
        ):
            vpc.lab.aws.settings.stale_reads = stale_seconds
            for each, old, new in zip(vpc.follow(step, quota=6), before, after, strict=True):
                assert_cutover([each], *dict.fromkeys((old, new)))
        leave(vpc, original, quota=6)


def test_from_one_gateway_through_an_az_outage_and_a_bypass_and_back() -> None:
    with vpc_on_lab("gateways1") as vpc:
        lab, kept = vpc.lab, [vpc.add_gateway(0, vpc.tables)] * 2
        vpc.manual.follow("gateway", cluster_repair_drift=["route", "elastic_ip"], cluster_check_interval=60)
        assert_outage(vpc.follow("gateway-outage", quota=3), kept)
        services, home = Services(Pair(lab)), vpc.active()

        print("The other AZ's client keeps its address and its connection when the active AZ fails.")
        lost, other = lab.account.zones
        assert lab.aws.snapshot().instances[home].zone == lost.name
        [seen] = migration.observe(lab.fabric, [other.client], lambda: lab.lose_zone(lost.name)).values()
        assert (seen.addresses, seen.resets, seen.dead_flows) == (kept[:1], 0, [])
        lab.restore_zone(lost.name)
        services.wait_settled()

        print("The bypass needs no node, and holds after they boot, a failback and a failover.")
        standby = lab.peer(home)
        nodes = [vpc.active(), home]
        for node in nodes:
            lab.power_cut(node)
        lab.aws.settings.elastic_ip_quota = 5
        vpc.manual.follow("bypass")

        def boot_and_move() -> None:
            for node in nodes:
                lab.power_on(node)
            services.wait_settled()
            if vpc.active() == home:
                services.move("nat-a", "nat-b")
            services.move("nat-a", "nat-a")
            lab.power_cut(home)
            wait_for("the standby takes over", lambda: vpc.is_active(standby), WAIT_SECONDS, services.told)
            lab.power_on(home)
            services.wait_settled()
            wait_for(
                "the bypass is reported", lambda: "through NAT gateways" in services.told(), WAIT_SECONDS, services.told
            )
            assert "These routes stay" in " ".join(
                lab.operator.playbook("evernat.aws.site", "-e", "@pair.yml").output.split()
            )

        bypassed = vpc.observe("bypassed", boot_and_move)
        for each in bypassed:
            each.check_undisturbed(each.addresses[0])
            assert each.addresses[0] in vpc.manual.output
            assert each.addresses[0] not in kept

        for each, before in zip(vpc.follow("bypass-end", quota=5), bypassed, strict=True):
            assert_cutover([each], before.addresses[0], kept[0])
        assert "finish_bypass" in vpc.manual.output
        for each in vpc.follow("bypass-finish", quota=5):
            each.check_undisturbed(kept[0])
        assert len(vpc.addresses()) == 3
        leave(vpc, kept, quota=3)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that no `apply` succeeds and leaves a listed table without its routes. The tests in each class run in order.

Terraform passes create_before_destroy on to everything that a resource depends on, and then deletes old routes last.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from lab.aws import Fault
from tests.support.terraform.deployment import DEFAULT_ROUTE, Deployment, Expression, Network, deployment
from tests.support.terraform.tofu import Missing

pytestmark = pytest.mark.usefixtures("installed")
LAST_RELEASE = "04dfcc98"
NAT64_PREFIX = "64:ff9b::/96"
DEPENDENT = 'resource "terraform_data" "allow_list" {\n %s\n lifecycle { create_before_destroy = true }\n}\n'
USES_OUTPUT = DEPENDENT % "input = module.nat.nat_public_ips"
DEPENDS_ON_MODULE = DEPENDENT % "depends_on = [module.nat]"


@dataclass
class Caller:
    """A root module whose edits accumulate. `tables` has the numbers of each zone's route tables, by key."""

    root: Deployment
    net: Network
    extra: str
    tables: dict[str, dict[str, int]]
    arguments: dict[str, Any] = field(default_factory=dict)

    def write(self, **moves: str) -> None:
        """Write the configuration, with a `moved` block for each route that changes from a key to a value."""
        zones = {
            zone: self.net.zone("abc".index(zone[0]), route_tables={key: self.net.tables[n] for key, n in own.items()})
            for zone, own in self.tables.items()
        }
        moved = "".join(
            f'moved {{\n from = module.nat.aws_route.{name}["{old}"]\n to = module.nat.aws_route.{name}["{new}"]\n}}\n'
            for old, new in moves.items()
            for name in ("this", "nat64")
        )
        self.root.write(self.extra + moved, nat={"zones": zones, "nat64": True, **self.arguments})

    def routes(self) -> dict[tuple[str, str], str]:
        return {
            (table.id, route.cidr): route.target_id
            for table in self.root.aws.snapshot().route_tables.values()
            for route in table.routes
            if table.id in self.net.tables and route.cidr in (DEFAULT_ROUTE, NAT64_PREFIX)
        }

    def delete_routes(self, number: int) -> None:
        table = self.net.tables[number]
        self.root.ec2.delete_route(RouteTableId=table, DestinationCidrBlock=DEFAULT_ROUTE)
        self.root.ec2.delete_route(RouteTableId=table, DestinationIpv6CidrBlock=NAT64_PREFIX)

    def succeeds(self) -> list[str]:
        """Apply, and check that exactly the listed tables lead to their zones. Return the waits that have run."""
        mark = self.root.aws.calls.mark()
        self.root.apply()
        assert self.routes() == {
            (self.net.tables[number], destination): self.root.interface(f"nat-{zone}").id
            for zone, own in self.tables.items()
            for number in own.values()
            for destination in (DEFAULT_ROUTE, NAT64_PREFIX)
        }
        created = [each for each in self.root.aws.calls.mutating(mark) if each.action == "CreateStack"]
        return [each.params["StackName"].rpartition("-")[2] for each in created]

    def fails_twice(self) -> None:
        """Check that an apply and its repetition fail, name the fix, and keep each route and instance."""
        routes, instances = self.routes(), self.running()
        for _attempt in range(2):
            output = " ".join(self.root.apply(codes=(1,)).split())
            assert "RouteAlreadyExists" in output, output
            assert "Add a moved block" in output
            assert self.routes() == routes
            assert self.running() >= instances

    def running(self) -> set[str]:
        return {each.id for each in self.root.aws.snapshot().instances.values() if each.state == "running"}

    def check_plan_is_empty(self) -> None:
        plan = self.root.plan(refresh=True)
        assert (plan.errors, plan.actions) == ([], {})

    def apply_during(self, act: Callable[[str], object], code: int) -> str:
        """Apply, and call `act` with the name of each stack that waits."""
        seen = set(self.root.aws.stacks())
        with ThreadPoolExecutor() as pool:
            apply = pool.submit(self.root.apply, codes=(code,))
            while not apply.done():
                for name in sorted(self.root.aws.stacks().keys() - seen):
                    seen.add(name)
                    act(name)
                time.sleep(0.2)
            return " ".join(apply.result().split())

    def signal(self, stack: str) -> None:
        """Signal success in place of each instance."""
        for zone in self.tables:
            self.root.aws.signal(stack, f"nat-{zone}")


def create_network(root: Deployment) -> Network:
    net = root.create_network()
    root.ec2.associate_vpc_cidr_block(VpcId=net.vpc_id, AmazonProvidedIpv6CidrBlock=True)
    for number, subnet in enumerate(net.public, 1):
        root.ec2.associate_subnet_cidr_block(SubnetId=subnet, Ipv6CidrBlock=f"2001:db8:1:{number}::/64")
    return net


@pytest.mark.ci
def test_a_renamed_key_keeps_its_routes_until_it_has_a_moved_block(tmp_path: Path) -> None:
    with deployment(tmp_path) as root:
        caller = Caller(root, create_network(root), USES_OUTPUT, {"a": {"web": 0}, "b": {"web": 1}})
        caller.arguments["rollout_timeout"] = 0
        caller.write()
        caller.succeeds()
        caller.tables["a"] = {"apps": 0}
        caller.write()
        caller.fails_twice()
        caller.write(**{"a/web": "a/apps"})
        caller.succeeds()


@pytest.mark.slow
class TestWithTheFlag:
    @pytest.fixture(scope="class", params=["opentofu and an output", "terraform and depends_on"])
    @classmethod
    def caller(cls, request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Caller]:
        with deployment(tmp_path_factory.mktemp("flag"), elastic_ip_quota=50) as root:
            extra = USES_OUTPUT
            if request.param.startswith("terraform"):
                extra = DEPENDS_ON_MODULE
                try:
                    root.tofu = root.tofu.as_terraform()
                except Missing as why:
                    pytest.skip(str(why))
            tables = {"a": {"web": 0, "db": 3}, "b": {"web": 1}, "c": {"web": 2}}
            caller = Caller(root, create_network(root), extra, tables)
            root.use_module(LAST_RELEASE)
            caller.write()
            caller.succeeds()
            root.use_module()
            yield caller

    def test_a_rename_in_the_upgrade_keeps_the_routes(self, caller: Caller) -> None:
        resources = json.loads(caller.root.tofu.folder.joinpath("terraform.tfstate").read_text())["resources"]
        routes = [each for resource in resources if resource["type"] == "aws_route" for each in resource["instances"]]
        assert {each.get("create_before_destroy") for each in routes} == {True}
        caller.tables["a"] = {"www": 0, "db": 3}
        caller.write()
        caller.fails_twice()

    def test_a_moved_block_completes_the_rename(self, caller: Caller) -> None:
        instances = caller.running()
        caller.write(**{"a/web": "a/www"})
        assert caller.succeeds() == ["routes"]
        assert caller.running() == instances
        caller.check_plan_is_empty()

    def test_swapped_tables_keep_their_routes_until_the_user_deletes_them(self, caller: Caller) -> None:
        caller.tables["a"] = {"www": 3, "db": 0}
        caller.write()
        caller.fails_twice()
        caller.delete_routes(0)
        caller.delete_routes(3)
        caller.succeeds()

    def test_a_table_moves_to_another_zone_with_a_moved_block_and_the_second_wait(self, caller: Caller) -> None:
        caller.tables.update(a={"www": 3}, b={"web": 1, "db": 0})
        caller.write()
        caller.fails_twice()
        caller.write(**{"a/db": "b/db"})
        assert caller.succeeds() == ["routes"]

    def test_a_cycle_changes_nothing_and_a_refresh_ends_it(self, caller: Caller) -> None:
        caller.delete_routes(0)
        caller.root.apply()
        caller.tables["b"] = {"web": 1}
        caller.write()
        if caller.extra == DEPENDS_ON_MODULE:  # Terraform keeps the flag in its state, so it has no cycle
            caller.succeeds()
            return
        mark = caller.root.aws.calls.mark()
        assert "Error: Cycle" in caller.root.apply(codes=(1,))
        assert caller.root.aws.calls.mutating(mark) == []

        caller.tables["b"] = {"web": 1, "db": 0}
        caller.write()
        caller.root.apply("-refresh-only")
        caller.tables["b"] = {"web": 1}
        caller.write()
        caller.succeeds()

    def test_new_tag_keys_are_applied(self, caller: Caller) -> None:
        caller.arguments["tags"] = {"Team": "network"}
        caller.write()
        assert caller.succeeds() == ["instances", "routes"]
        assert caller.root.interface("nat-a").tags["Team"] == "network"
        caller.check_plan_is_empty()

    def test_a_tag_that_the_plan_does_not_know_is_applied(self, caller: Caller) -> None:
        caller.extra += 'resource "terraform_data" "team" { input = "platform" }\n'
        caller.arguments["tags"] = {"Team": Expression("terraform_data.team.output")}
        caller.write()
        caller.succeeds()
        assert caller.root.interface("nat-a").tags["Team"] == "platform"

    def test_a_zone_is_removed(self, caller: Caller) -> None:
        removed = caller.root.instances()["nat-c"].id
        remaining = caller.running() - {removed}
        del caller.tables["c"]
        caller.write()
        assert caller.succeeds() == ["instances", "routes"]
        assert caller.running() == remaining
        assert len(caller.root.ec2.describe_addresses()["Addresses"]) == 4
        caller.check_plan_is_empty()

    def test_spot_replaces_only_the_second_group_after_the_waits(self, caller: Caller) -> None:
        first, groups = caller.root.instances()["nat-a"].id, set(caller.root.aws.groups())
        running_in_waits = []

        def signal(stack: str) -> None:
            running_in_waits.append(caller.running())
            caller.signal(stack)

        before = caller.running()
        caller.arguments["spot"] = True
        caller.write()
        caller.apply_during(signal, code=0)
        assert running_in_waits == [before, before]
        assert caller.succeeds() == []
        assert caller.root.instances()["nat-a"].id == first
        assert [name[:5] for name in sorted(groups ^ set(caller.root.aws.groups()))] == ["nat-b", "nat-b"]

    def test_a_zone_is_renamed_with_moved_blocks(self, caller: Caller) -> None:
        caller.tables["a2"] = caller.tables.pop("a")
        caller.write()
        caller.fails_twice()
        caller.write(**{"a/www": "a2/www"})
        caller.succeeds()
        assert caller.root.instances().keys() == {"nat-a2", "nat-b"}
        caller.check_plan_is_empty()

    def test_the_rollback_keeps_the_instances(self, caller: Caller) -> None:
        instances = caller.running()
        caller.root.use_module(LAST_RELEASE)
        caller.succeeds()
        assert caller.running() == instances
        caller.check_plan_is_empty()

    def test_destroy_after_a_failed_rename_leaves_nothing(self, caller: Caller) -> None:
        caller.root.use_module()
        caller.tables["a2"] = {"last": 3}
        caller.write()
        assert "RouteAlreadyExists" in caller.root.apply(codes=(1,))
        caller.root.destroy()
        assert (caller.root.leftovers(), caller.routes()) == ({}, {})


@pytest.mark.slow
class TestWithoutTheFlag:
    @pytest.fixture(scope="class")
    @classmethod
    def caller(cls, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Caller]:
        with deployment(tmp_path_factory.mktemp("plain"), elastic_ip_quota=50, instances_report_ready=False) as root:
            yield Caller(root, create_network(root), "", {"a": {"web": 0, "db": 3}, "b": {"web": 1}})

    def test_routes_that_disappear_during_the_apply_fail_it(self, caller: Caller) -> None:
        def delete_and_signal(stack: str) -> None:
            if stack.endswith("-routes"):
                caller.delete_routes(1)
            caller.signal(stack)

        caller.write()
        output = caller.apply_during(delete_and_signal, code=1)
        for destination in (DEFAULT_ROUTE, NAT64_PREFIX):
            assert f"The route for {destination} is missing in {caller.net.tables[1]}. Apply again" in output
        caller.succeeds()

    def test_swapped_tables_get_their_routes_without_the_waits(self, caller: Caller) -> None:
        caller.arguments["rollout_timeout"] = 0
        caller.write()
        caller.succeeds()
        caller.tables["a"] = {"web": 3, "db": 0}
        caller.write()
        caller.root.aws.faults.add(Fault("latency", "DeleteRoute", count=1, seconds=5))
        caller.succeeds()

    def test_a_table_moves_and_a_zone_is_renamed_without_moved_blocks(self, caller: Caller) -> None:
        caller.tables = {"a2": {"web": 3}, "b": {"web": 1, "db": 0}}
        caller.write()
        caller.succeeds()
        caller.check_plan_is_empty()

    def test_a_route_with_a_second_resource_is_missed_and_restored(self, caller: Caller) -> None:
        """A failed apply of an earlier release can leave two resources for one route in the state."""
        file = caller.root.tofu.folder / "terraform.tfstate"
        state = json.loads(file.read_text())
        [routes] = [each for each in state["resources"] if (each["type"], each["name"]) == ("aws_route", "this")]
        routes["instances"].append({**routes["instances"][0], "index_key": "a2/former"})
        file.write_text(json.dumps(state))
        output = " ".join(caller.root.apply(codes=(1,)).split())
        assert f"The route for {DEFAULT_ROUTE} is missing in {caller.net.tables[3]}." in output
        caller.succeeds()

    def test_missing_routes_stop_neither_hand_over_nor_destroy(self, caller: Caller) -> None:
        caller.delete_routes(1)
        caller.arguments["hand_over"] = True
        caller.write()
        assert caller.root.plan(refresh=True).errors == []
        del caller.arguments["hand_over"]
        caller.write()
        caller.root.destroy()
        assert caller.root.leftovers() == {}

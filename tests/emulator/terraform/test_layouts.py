# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test multi-AZ clusters, and changes to their AZs and route tables. The tests in each class run in order."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from lab.aws import Fault
from tests.support.terraform.deployment import Deployment, Expression, Network, deployment

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]
NETWORK = ("aws_route", "aws_network_interface", "aws_eip")


@pytest.fixture(scope="class")
def root(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Deployment]:
    with deployment(tmp_path_factory.mktemp("layouts"), elastic_ip_quota=50) as root:
        yield root


@pytest.fixture(scope="class")
def net(root: Deployment) -> Network:
    return root.create_network(private=5)


def nodes(root: Deployment, label: str = "nat") -> dict[str, dict]:
    return {node["name"]: node for node in root.configuration(label)["evernat_hosts"]["vars"]["cluster_nodes"]}


class TestZones:
    @staticmethod
    def write(root: Deployment, zones: dict[str, dict]) -> None:
        root.write(nat={"zones": zones, "spot": True})

    @pytest.fixture(scope="class", autouse=True)
    @classmethod
    def applied(cls, root: Deployment, net: Network) -> None:
        cls.write(root, net.zones("abc"))
        root.apply()
        for name in nodes(root):
            root.activate(name, on=name)

    def test_each_route_leads_to_the_instance_in_its_az(self, root: Deployment, net: Network) -> None:
        assert root.routes() == {net.tables[n]: root.interface(f"nat-{key}").id for n, key in enumerate("abc")}
        zones = {name: instance.zone for name, instance in root.instances().items()}
        assert zones == {f"nat-{key}": f"eu-west-1{key}" for key in "abc"}

    def test_a_table_at_the_front_touches_no_other_route(self, root: Deployment, net: Network) -> None:
        first = net.zone(0, route_tables={"added": net.tables[3], "private": net.tables[0]})
        self.write(root, {**net.zones("abc"), "a": first})
        plan = root.plan(refresh=True)
        assert (plan.of(*NETWORK), plan.destructive()) == ({'aws_route.this["a/added"]': "create"}, set())

    @pytest.mark.parametrize("key", ["renamed", "private"])
    def test_a_new_key_without_a_moved_block_recreates_the_route_at_once(self, root, net, key) -> None:
        self.write(root, {**net.zones("abc"), "a": net.zone(0, route_tables={key: net.tables[0]})})
        mark, routes = root.aws.calls.mark(), root.routes()
        root.aws.faults.add(Fault("latency", "DeleteRoute", count=1, seconds=2))
        root.apply()
        assert [call.action for call in root.aws.calls.mutating(mark)] == ["DeleteRoute", "CreateRoute"]
        assert root.routes() == routes

    def test_a_new_topology_is_refused(self, root: Deployment, net: Network) -> None:
        self.write(root, net.zones("a"))
        [error] = root.plan().errors
        assert "was created with an instance per zone" in error

    def test_a_new_subnet_for_a_zone_is_refused(self, root: Deployment, net: Network) -> None:
        self.write(root, {**net.zones("ab"), "b": net.zone(1, subnet_id=net.public[2])})
        [error] = root.plan().errors
        assert "cannot move to" in error

    def test_removing_the_first_az_touches_no_other(self, root: Deployment, net: Network) -> None:
        removed, before = nodes(root)["nat-a"], root.state()
        self.write(root, net.zones("bc"))
        mark = root.aws.calls.mark()
        root.apply()
        kept = {
            address: each["id"] for address, each in before.items() if not ('"nat-a"' in address or '"a/' in address)
        }
        now = {address: each["id"] for address, each in root.state().items()}
        assert {address for address in kept if kept[address] != now[address]} == {
            "aws_cloudformation_stack.instances_ready[0]",
            "aws_cloudformation_stack.routes_ready[0]",
            "aws_s3_object.receipt[0]",
            "terraform_data.revision",
        }
        assert {*root.routes()} == {*net.tables[1:3]}

        calls = root.aws.calls.mutating(mark)
        assert [call.params["RouteTableId"] for call in calls if call.action.endswith("Route")] == [net.tables[0]]
        steps = [
            call.action
            for call in calls
            if (call.action == "CreateStack" and call.params["StackName"].endswith("-instances"))
            or (call.action == "ReleaseAddress" and call.params["AllocationId"] == removed["allocation_id"])
        ]
        assert steps == ["CreateStack", "ReleaseAddress"]

    def test_a_failover_leaves_the_plan_empty(self, root: Deployment) -> None:
        root.activate("nat-b", on="nat-c")
        plan = root.plan(refresh=True)
        assert (plan.errors, plan.warnings, plan.actions) == ([], [], {})

    def test_destroy_after_a_failover_leaves_nothing(self, root: Deployment) -> None:
        root.destroy()
        assert root.leftovers() == {}


class TestLists:
    """With the user's own Elastic IPs, and with depends_on."""

    @staticmethod
    def write(root: Deployment, net: Network, tables: list[int], stage: str = "test") -> None:
        own = f"""
            resource "aws_eip" "own" {{
              count = 2
              lifecycle {{ ignore_changes = [tags] }}
            }}
            resource "aws_ec2_tag" "vpc" {{
              resource_id = "{net.vpc_id}"
              key         = "Stage"
              value       = "{stage}"
            }}
        """
        arguments = {
            "subnet_ids": net.public[:2],
            "route_table_ids": [net.tables[number] for number in tables],
            "external_nat_ip_ids": Expression("aws_eip.own[*].id"),
            "depends_on": Expression("[aws_ec2_tag.vpc]"),
        }
        root.write(own, nat=arguments)

    @pytest.fixture(scope="class", autouse=True)
    @classmethod
    def applied(cls, root: Deployment, net: Network) -> None:
        cls.write(root, net, [0, 1])
        root.apply()

    @pytest.mark.parametrize("tables", [[2, 0, 1], [1]], ids=["added at the front", "first removed"])
    def test_a_shift_is_refused(self, root: Deployment, net: Network, tables: list[int]) -> None:
        self.write(root, net, tables)
        errors = root.plan().errors
        assert errors
        assert [error for error in errors if "only at the end" not in error] == []

    @pytest.mark.parametrize(("tables", "number", "action"), [([0, 1, 2], 2, "create"), ([0], 1, "delete")])
    def test_a_change_at_the_end_touches_no_other_route(self, root, net, tables, number, action) -> None:
        self.write(root, net, tables)
        assert root.plan().of(*NETWORK) == {f"aws_route.clients_of_zone[{number}]": action}

    def test_a_changed_dependency_after_a_failover_changes_nothing(self, root: Deployment, net: Network) -> None:
        root.activate("nat-b", on="nat-b")
        root.activate("nat-a", on="nat-b")
        self.write(root, net, [0, 1], stage="production")
        mark, routes = root.aws.calls.mark(), root.routes()
        assert "0 added" in root.apply()
        assert root.routes() == routes
        assert {call.action for call in root.aws.calls.mutating(mark)} == {"CreateTags"}

    def test_the_elastic_ip_of_another_cluster_of_the_same_name_is_refused(self, root, net) -> None:
        self.write(root, net, [0, 1], stage="production")
        main = root.tofu.folder / "main.tf"
        other = {"subnet_ids": net.public[:1], "route_table_ids": []}
        root.write(main.read_text(), other={**other, "external_nat_ip_ids": [nodes(root)["nat-a"]["allocation_id"]]})
        output = root.apply("-target=module.other.aws_eip_association.nat", codes=(1,))
        assert "is in use by another cluster named nat" in " ".join(output.split())


class TestOtherLayouts:
    """Three clusters in one apply."""

    @pytest.fixture(scope="class", autouse=True)
    @classmethod
    def applied(cls, root: Deployment, net: Network) -> None:
        clients = ["10.0.101.7", " 172.16.5.9/16"]
        root.write(
            one_table={"subnet_ids": net.public, "route_table_ids": net.tables[:1]},
            no_tables={"subnet_ids": net.public[:2], "route_table_ids": [], "rollout_timeout": 0},
            standby={
                "zones": {"a": net.zone(1, client_cidrs=clients), "b": {"subnet_id": net.public[1], "standby": True}},
                "ssh_cidrs": ["192.0.2.7", "192.0.2.7/32", "198.51.100.77/24"],
            },
        )
        root.apply()

    def test_one_route_table_for_all_azs(self, root: Deployment, net: Network) -> None:
        assert [node["route_table_ids"] for node in nodes(root, "one_table").values()] == [net.tables[:1], [], []]
        assert root.routes()[net.tables[0]] == root.interface("nat-a", "one_table").id

    def test_several_subnets_without_route_tables(self, root: Deployment) -> None:
        assert [node["route_table_ids"] for node in nodes(root, "no_tables").values()] == [[], []]
        assert "ec2:ReplaceRoute" not in root.state("no_tables")["aws_iam_role_policy.hosts"]["policy"]

    def test_a_timeout_of_zero_does_not_wait(self, root: Deployment) -> None:
        assert [address for address in root.state("no_tables") if "cloudformation" in address] == []

    def test_a_standby_in_the_same_subnet_has_no_egress_ip(self, root: Deployment) -> None:
        assert ["public_ip" in node for node in nodes(root, "standby").values()] == [True, False]
        assert [address for address in root.state("standby") if "aws_eip.nat" in address] == ['aws_eip.nat["nat-a"]']

    def test_plain_addresses_and_host_bits_become_networks(self, root: Deployment) -> None:
        assert nodes(root, "standby")["nat-a"]["client_cidrs"] == ["10.0.101.7/32", "172.16.0.0/16"]
        state = root.state("standby")
        ssh = {each["cidr_ipv4"] for address, each in state.items() if ".ssh[" in address}
        assert ssh == {"192.0.2.7/32", "198.51.100.0/24"}
        [clients] = [rule for rule in state["aws_security_group.nat"]["ingress"] if rule["protocol"] == "-1"]
        assert {*clients["cidr_blocks"]} == {"10.0.0.0/16", "100.64.0.0/16", "172.16.0.0/16"}

    def test_the_next_plan_is_empty(self, root: Deployment) -> None:
        plan = root.plan(refresh=True)
        assert (plan.errors, plan.actions) == ([], {})

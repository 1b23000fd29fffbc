# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the placement group, CPU credits and withdrawn AMIs over a cluster's life. Each class's tests run in order."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from lab.aws import Fault
from lab.aws.settings import DEBIAN_13_ARM_AMI
from tests.support.terraform.deployment import Deployment, Network, deployment

pytestmark = [pytest.mark.usefixtures("installed"), pytest.mark.slow]
WITHOUT_PLACEMENT_GROUPS = "4feba8cc"
NEWER_AMI = "ami-0d13deb13b0000064"
DENIED = Fault("error", "CreatePlacementGroup", code="UnauthorizedOperation", status=403)


@pytest.fixture(scope="class")
def root(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Deployment]:
    with deployment(tmp_path_factory.mktemp("defaults"), default_cpu_credits="standard") as root:
        yield root


@pytest.fixture(scope="class")
def net(root: Deployment) -> Network:
    return root.create_network()


def write(root: Deployment, net: Network, **more: Any) -> None:
    root.write(nat={"zones": net.zones("a"), "failover": "elastic_ip", **more})


def ids(root: Deployment) -> list[str]:
    return [each for _name, group in sorted(root.aws.groups().items()) for each in group.instances]


def placements(root: Deployment) -> list[str]:
    found = root.ec2.describe_instances(InstanceIds=ids(root))["Reservations"]
    return [each["Instances"][0]["Placement"].get("GroupName", "") for each in found]


def credit_options(root: Deployment) -> list[str]:
    found = root.ec2.describe_instance_credit_specifications(InstanceIds=ids(root))
    return [each["CpuCredits"] for each in found["InstanceCreditSpecifications"]]


def wait(condition: Callable[[], Any]) -> None:
    deadline = time.monotonic() + 300
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.2)


def replace_instances(root: Deployment) -> None:
    old = ids(root)
    root.ec2.terminate_instances(InstanceIds=old)
    wait(lambda: len(now := ids(root)) == len(old) and {*now}.isdisjoint(old))


class TestNewCluster:
    def test_a_missing_permission_launches_nothing_and_names_both_fixes(self, root: Deployment, net: Network) -> None:
        root.aws.faults.add(DENIED)
        write(root, net)
        assert "ec2:DeletePlacementGroup, or set placement_group = false" in root.apply(codes=(1,))
        assert ids(root) == []
        write(root, net, placement_group=False)
        assert root.plan().of("aws_placement_group") == {}

    def test_instances_and_replacements_are_spread_and_unlimited(self, root: Deployment, net: Network) -> None:
        root.aws.faults.clear()
        write(root, net)
        root.apply()
        [group] = root.ec2.describe_placement_groups()["PlacementGroups"]
        expected = [group["GroupName"]] * 2, ["unlimited"] * 2
        assert (placements(root), credit_options(root)) == expected
        replace_instances(root)
        assert (placements(root), credit_options(root)) == expected

    def test_opting_out_deletes_the_group_after_the_rollout(self, root: Deployment, net: Network) -> None:
        write(root, net, placement_group=False, instance_types=["t4g.small", "c7g.medium"])
        assert root.configuration()["rollout"]["launch"]["placement_group"] is True
        stacks, root.aws.settings.instances_report_ready = {*root.aws.stacks()}, False
        with ThreadPoolExecutor() as pool:
            applied = pool.submit(root.apply)
            try:
                wait(lambda: applied.done() or {*root.aws.stacks()} - stacks)
                root.aws.settings.sold_out = ["t4g.small"]  # the other type accepts no credit option
                replace_instances(root)
            finally:
                root.aws.settings.instances_report_ready = True
            applied.result()
        assert root.configuration()["rollout"]["launch"]["placement_group"] is None
        assert (placements(root), root.ec2.describe_placement_groups()["PlacementGroups"]) == (["", ""], [])

    def test_a_withdrawn_image_is_reported_with_a_fix_that_works(self, root: Deployment) -> None:
        root.aws.publish_debian_image(NEWER_AMI, "13", "arm64", "20260301-2400")
        plan = root.plan()
        assert (plan.errors, plan.actions) == ([], {})
        root.aws.withdraw_image(DEBIAN_13_ARM_AMI)
        [error] = root.plan().errors
        assert f"{DEBIAN_13_ARM_AMI} is no longer available" in error
        root.apply("-replace=module.nat.terraform_data.image")
        replace_instances(root)
        assert {each.image_id for each in root.instances().values()} == {NEWER_AMI}

    def test_destroy_needs_no_image_and_can_be_repeated_after_a_refused_release(self, root: Deployment) -> None:
        root.aws.withdraw_image(NEWER_AMI)
        root.activate("nat-a", on="nat-b")
        root.aws.settings.release_lag, mark = 3600, root.aws.calls.mark()
        assert "InvalidNetworkInterfaceID.NotFound" in root.tofu("destroy", "-auto-approve", "-no-color", codes=(1,))
        assert [call.action for call in root.aws.calls.since(mark) if call.service == "ec2"][-1] == "ReleaseAddress"
        root.aws.settings.release_lag = 0
        root.destroy()
        assert root.leftovers() == {}


class TestUpgradedCluster:
    @staticmethod
    def write(root: Deployment, net: Network, **more: Any) -> None:
        write(root, net, **{"instance_types": ["t4g.nano"], "spot": True, "image_id": DEBIAN_13_ARM_AMI, **more})

    def test_the_upgrade_needs_no_new_permission_and_replaces_no_instance(self, root: Deployment, net: Network) -> None:
        root.aws.faults.add(DENIED)
        root.use_module(WITHOUT_PLACEMENT_GROUPS)
        self.write(root, net)
        root.apply()
        before, launch = ids(root), root.configuration()["rollout"]["launch"]
        root.use_module()
        root.apply()
        assert (ids(root), root.configuration()["rollout"]["launch"]) == (before, {**launch, "placement_group": None})
        plan = root.plan(refresh=True)
        assert (plan.errors, plan.warnings, plan.actions) == ([], [], {})

    def test_replacements_are_unlimited_and_use_no_mixed_policy(self, root: Deployment) -> None:
        root.aws.settings.mixed_policy_with_eni = "launch-fails"
        assert credit_options(root) == ["standard"] * 2
        replace_instances(root)
        assert (credit_options(root), [*map(root.aws.is_spot, ids(root))]) == (["unlimited"] * 2, [False, True])

    def test_another_small_type_is_refused(self, root: Deployment, net: Network) -> None:
        self.write(root, net, instance_types=["t3.nano"], image_id=None)
        [error] = root.plan().errors
        assert "less than 1 GiB" in error

    def test_it_can_opt_in(self, root: Deployment, net: Network) -> None:
        root.aws.faults.clear()
        self.write(root, net, placement_group=True)
        root.apply()
        replace_instances(root)
        assert placements(root) == [root.state()["aws_placement_group.hosts[0]"]["name"]] * 2

    def test_a_deregistered_image_id_fails_plan_but_not_destroy(self, root: Deployment) -> None:
        root.aws.withdraw_image(DEBIAN_13_ARM_AMI)
        [error] = root.plan().errors
        assert f"There is no AMI {DEBIAN_13_ARM_AMI}" in error
        root.destroy()
        assert root.leftovers() == {}

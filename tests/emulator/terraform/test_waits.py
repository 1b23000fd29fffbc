# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test when `apply` waits, and the state after a failure. The tests send the signals in place of the instances."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from typing import Any

import pytest

from tests.support.terraform.deployment import Deployment, deployment

pytestmark = pytest.mark.usefixtures("installed")
REASON = "nat-b cannot reach the package mirror"
# CloudFormation refuses a tag with an empty value.
PROVIDER = 'provider "aws" {\n  default_tags {\n    tags = { Empty = "" }\n  }\n}\n'
DEPENDENT = """
resource "aws_ec2_tag" "dependent" {
  resource_id = "%s"
  key         = "Dependent"
  value       = module.nat.nat_public_ips[0]
}
"""


@contextmanager
def applying(root: Deployment, code: int) -> Iterator[Future[str]]:
    """Run `apply` in the background. If the block fails, fail the wait conditions so that `apply` ends."""
    with ThreadPoolExecutor() as pool:
        future = pool.submit(root.apply, codes=(code,))
        try:
            yield future
        finally:
            while not future.done():
                for name in root.aws.stacks():
                    root.aws.signal(name, "test", "FAILURE", "the test has ended")
                time.sleep(0.2)


def wait_for(apply: Future[str], find: Callable[[], Any]) -> Any:
    while not (found := find()):
        assert not apply.done(), apply.result()
        time.sleep(0.2)
    return found


def waiting_stack(root: Deployment, apply: Future[str], suffix: str) -> str:
    def find() -> list[str]:
        stacks = root.aws.stacks().items()
        return [name for name, stack in stacks if name.endswith(suffix) and stack.status == "CREATE_IN_PROGRESS"]

    [name] = wait_for(apply, find)
    time.sleep(2)  # for whatever does not wait for it
    return str(name)


def succeed(root: Deployment, stack: str) -> None:
    for name in ("nat-a", "nat-b"):
        root.aws.signal(stack, name)


def test_apply_waits_for_the_instances_and_survives_a_failure(tmp_path) -> None:
    with deployment(tmp_path, instances_report_ready=False, failed_first_launches=1) as root:
        net = root.create_network()
        root.write(PROVIDER + DEPENDENT % net.vpc_id, nat={"zones": net.zones("ab")})

        def dependent_exists() -> bool:
            return bool(root.ec2.describe_tags(Filters=[{"Name": "key", "Values": ["Dependent"]}])["Tags"])

        with applying(root, code=1) as apply:
            stack = waiting_stack(root, apply, "-instances")
            root.aws.signal(stack, "nat-b", "FAILURE", REASON)
            assert REASON in " ".join(apply.result().split())
        assert (root.routes(), dependent_exists()) == ({}, False)

        activities = root.client("autoscaling").describe_scaling_activities()["Activities"]
        assert [each["StatusCode"] for each in activities].count("Failed") == 2
        tainted = [address for address, each in root.state().items() if each["tainted"]]
        assert tainted == ["aws_cloudformation_stack.instances_ready[0]"]
        groups = root.aws.groups()
        assert [[*group.instances.values()] for group in groups.values()] == [["Pending:Wait"]] * 2

        with applying(root, code=0) as apply:
            stack = waiting_stack(root, apply, "-instances")
            root.aws.signal(stack, "nat-a")
            time.sleep(1)
            assert root.routes() == {}
            succeed(root, stack)
            stack = waiting_stack(root, apply, "-routes")
            assert ({*root.routes()}, dependent_exists()) == ({*net.tables[:2]}, False)
            succeed(root, stack)
            apply.result()
        assert dependent_exists()
        assert root.aws.groups() == groups


@pytest.mark.slow
def test_a_killed_apply_can_be_repeated(tmp_path) -> None:
    with deployment(tmp_path, instances_report_ready=False) as root:
        arguments = {"zones": root.create_network().zones("a"), "failover": "elastic_ip"}
        s3, abandoned = root.client("s3"), []

        def reaches(suffix: str) -> bool:
            """Check that each new wait is announced as unfinished, and end those before the one with this suffix."""
            for name, stack in root.aws.stacks().items():
                if stack.status == "CREATE_IN_PROGRESS" and name not in abandoned:
                    time.sleep(2)  # for whatever does not wait for it
                    [bucket] = [each["Name"] for each in s3.list_buckets()["Buckets"]]
                    attempt = json.load(s3.get_object(Bucket=bucket, Key="attempt.json")["Body"])
                    assert name.rpartition("-")[0] == attempt["stack_prefix"]
                    assert s3.list_objects_v2(Bucket=bucket, Prefix="receipts/")["KeyCount"] == 0
                    if name.endswith(suffix):
                        abandoned.append(name)
                        return True
                    succeed(root, name)
            return False

        def complete() -> None:
            with applying(root, code=0) as apply:
                while not (apply.done() or reaches("the end")):
                    time.sleep(0.2)
                apply.result()
            plan, state = root.plan(refresh=True), root.state()
            assert (plan.errors, plan.actions) == ([], {})
            assert (
                json.loads(state["aws_s3_object.attempt[0]"]["content"])["receipt"]
                == state["aws_s3_object.receipt[0]"]["key"]
            )

        root.write(nat=arguments)
        complete()
        root.write(nat={**arguments, "settings": {"cluster_token": 2000}})
        for suffix in ("-instances", "-routes"):
            root.tofu.kill_apply(lambda suffix=suffix: reaches(suffix))
        complete()

        print("Someone deletes all stacks, including those in the state.")
        for name in root.aws.stacks():
            root.client("cloudformation").delete_stack(StackName=name)
        complete()

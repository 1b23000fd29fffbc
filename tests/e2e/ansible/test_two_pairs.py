# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test two clusters in one VPC and one inventory: Debian 13 with iptables, and Debian 12 with nftables.

No instance has a public IP: EC2 API and operator traffic stay within the VPC. The floating ENIs have three and two
public IPs. The tests run in order, from an account without a cluster to complete teardown.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from lab.aws.snapshot import InterfaceRecord
from lab.cluster import wait_for
from lab.hosts import image
from lab.lab import QUICK_DELAYS, Lab, LabSettings
from lab.operator import PlaybookRun
from lab.pair import RESTORE_LIMIT, Pair
from lab.vpc.traffic import Traffic, TrafficSettings
from tests.support.e2e.names import lab_name

SECOND_CIDR, SECOND_CLIENT = "10.0.3.0/24", "10.0.3.10"
ADDRESSES = {"nat": "10.0.1.100", "old": "10.0.1.110"}  # the first of each interface
COUNTS = {"nat": 3, "old": 2}
CLIENTS = {"nat": "client", "old": "second"}


@dataclass(frozen=True)
class Pairs:
    """A lab, the inventory of its two pairs, and how to play on them."""

    lab: Lab
    inventory: Path
    before: list[str]  # what was in the account

    def play(self, name: str, *arguments: str) -> PlaybookRun:
        return self.lab.operator.playbook(f"evernat.aws.{name}", "-i", str(self.inventory), *arguments)

    def interface(self, name: str) -> InterfaceRecord:
        return self.lab.interface(ADDRESSES[name])

    def holder(self, name: str) -> str:
        attachment = self.interface(name).attachment
        assert attachment is not None, f"nobody holds the interface of {name}"
        return attachment.instance_id

    def hosts(self, name: str) -> set[str]:
        instances = self.lab.aws.snapshot().instances
        return {each for each in self.lab.pair() if instances[each].tags["Name"].startswith(f"{name}-")}

    def wait_healthy(self) -> None:
        """Wait until `evernat status` exits with 0 on the nodes of both clusters."""
        reports = {}

        def is_healthy() -> bool:
            reports.update({node: self.lab.hosts[node].run(["evernat", "status"]) for node in self.lab.pair()})
            return not any(report.returncode for report in reports.values())

        wait_for("all nodes are healthy", is_healthy, RESTORE_LIMIT, lambda: str(reports))


def second_network(lab: Lab) -> str:
    """A private subnet for the second pair's client; returns its route table."""
    vpc, ec2 = lab.account.vpc_id, lab.ec2
    zone = lab.aws.settings.zone
    subnet = ec2.create_subnet(VpcId=vpc, CidrBlock=SECOND_CIDR, AvailabilityZone=zone)["Subnet"]["SubnetId"]
    table = ec2.create_route_table(VpcId=vpc)["RouteTable"]["RouteTableId"]
    ec2.associate_route_table(SubnetId=subnet, RouteTableId=table)
    lab.fabric.add_client(subnet, SECOND_CLIENT, CLIENTS["old"])
    return str(table)


def write_inventory(lab: Lab, table: str) -> Path:
    shared: dict[str, Any] = json.loads(lab.pair_file.read_text())
    first = {
        "provision_eni_ip": ADDRESSES["nat"],
        "provision_eni_ip_count": COUNTS["nat"],
        "provision_route_table_ids": shared.pop("provision_route_table_ids"),
    }
    del shared["provision_name"]
    second = {
        "provision_eni_ip": ADDRESSES["old"],
        "provision_eni_ip_count": COUNTS["old"],
        "provision_route_table_ids": [table],
        "provision_system": "debian-12",
    }
    groups = {
        "evernat_pairs": {"hosts": {"nat": first, "old": second}, "vars": shared},
        "evernat_old": {"vars": {"router_firewall": "nftables"}},
    }
    path = lab.state / "pairs.json"
    path.write_text(json.dumps(groups))
    return path


@pytest.fixture(scope="module")
def pairs() -> Iterator[Pairs]:
    image.ensure("bookworm")
    with Lab(LabSettings(name=lab_name("pairs"), delays=QUICK_DELAYS, private=True)) as lab:
        Pair(lab).install()
        made = Pairs(lab, write_inventory(lab, second_network(lab)), left_of(lab))
        made.play("site")
        yield made


def test_a_second_run_changes_nothing(pairs: Pairs) -> None:
    again = pairs.play("site")
    assert again.changed == 0, again.changed_tasks()


def test_both_lose_a_host_at_once_and_neither_touches_the_others(pairs: Pairs) -> None:
    lab = pairs.lab
    before = {name: pairs.holder(name) for name in ADDRESSES}
    attachments = lab.aws.calls.mark()
    with ExitStack() as stack:
        traffics = {}
        for name, client in CLIENTS.items():
            settings = TrafficSettings(serve=name == "nat")
            record = lab.state / f"traffic-{name}.jsonl"
            traffics[name] = stack.enter_context(Traffic(lab.fabric, record, client, settings))
            traffics[name].start(time.monotonic() + 30)
        for traffic in traffics.values():
            traffic.wait_until_established(time.monotonic() + 60)
        fault = min([lab.power_cut(holder) for holder in before.values()])
        for traffic in traffics.values():
            traffic.wait_until_flowing(time.monotonic() + 120, since=fault)
        for traffic in traffics.values():
            traffic.wait_for_flows(time.monotonic() + 120, since=time.monotonic())
        records = {name: traffics[name].stop() for name in ("old", "nat")}  # the servers are the first one's

    moves = {
        (call.params["NetworkInterfaceId"], call.params["InstanceId"])
        for call in lab.aws.calls.since(attachments)
        if call.action == "AttachNetworkInterface" and call.outcome == "ok"
    }
    assert moves == {
        (pairs.interface(name).id, other) for name in ADDRESSES for other in pairs.hosts(name) - {before[name]}
    }
    for name, record in records.items():
        public_ips = pairs.interface(name).public_ips
        assert len(public_ips) == COUNTS[name]
        (seen,) = record.egress_addresses()  # a client keeps its address, also over a move
        assert seen in public_ips.values()
        survived, made = record.survived()
        assert survived == made, f"{name}: {survived} of {made} connections survived"


def test_both_are_tried_at_once(pairs: Pairs) -> None:
    """Their hosts have private addresses alone, and several Elastic IPs."""
    pairs.lab.heal()
    pairs.wait_healthy()
    folder = pairs.lab.state
    quick = ("-e", "trial_confirm=false", "-e", "trial_runs=1", "-e", "trial_faults=planned_move,stop")
    pairs.play("trial", *quick, "-e", f"trial_folder={folder}")
    for name in ADDRESSES:
        record = json.loads((folder / f"trial-{name}.json").read_text())
        assert record["harm"] == []
        assert record["faults"]["stop"]["n"] == 1


def test_a_teardown_leaves_nothing(pairs: Pairs) -> None:
    pairs.lab.heal()
    assert pairs.play("teardown").changed > 0
    assert left_of(pairs.lab) == pairs.before
    mark = pairs.lab.aws.calls.mark()
    assert pairs.play("teardown").changed == 0
    assert pairs.lab.aws.calls.mutating(mark) == []


def left_of(lab: Lab) -> list[str]:
    """What is in the account of all that a pair is made of."""
    snapshot = lab.aws.snapshot()
    left = [instance.id for instance in snapshot.instances.values() if instance.state != "terminated"]
    left += list(snapshot.interfaces)
    groups = lab.ec2.describe_security_groups()["SecurityGroups"]
    left += [group["GroupName"] for group in groups if group["GroupName"] != "default"]
    left += [address["AllocationId"] for address in lab.ec2.describe_addresses()["Addresses"]]
    left += [
        f"{table.id} {route.cidr}"
        for table in snapshot.route_tables.values()
        for route in table.routes
        if route.target_kind not in ("local", "gateway")
    ]
    iam = lab.client("iam")
    left += [role["RoleName"] for role in iam.list_roles()["Roles"]]
    left += [profile["InstanceProfileName"] for profile in iam.list_instance_profiles()["InstanceProfiles"]]
    left += [policy["PolicyName"] for policy in iam.list_policies(Scope="Local")["Policies"]]
    return left

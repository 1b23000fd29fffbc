# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test account injectors against the emulated EC2: a fault is active inside the context and reverted on exit."""

from __future__ import annotations

import dataclasses
import itertools
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from lab.account import FLOATING_ADDRESS, make_account, make_key
from lab.aws import access
from lab.aws.faults import KINDS
from lab.aws.server import Aws
from lab.aws.settings import DEBIAN_13_AMI, AwsSettings
from lab.aws.snapshot import InterfaceRecord
from lab.cluster import wait_for
from lab.lab import Lab, LabError
from tests.faults.injectors import DAEMONS, REGISTRY, fits
from tests.faults.scene import Scene

EVERYWHERE = "0.0.0.0/0"


class EmulatedLab(Lab):
    """What a lab knows of its AWS. It has no hosts and no network, so it is not made as a lab is."""

    def __init__(self, aws: Aws, folder: Path) -> None:
        self.aws = aws
        self.linkless = set()
        host, port = aws.listen("127.0.0.1", 0)
        self.ec2 = access.client("ec2", f"http://{host}:{port}", aws.settings.region)
        key = make_key(folder).with_suffix(".pub").read_text()
        self.account = make_account(self.ec2, aws.settings.zone, key)
        wanted = {"ImageId": DEBIAN_13_AMI, "InstanceType": "t3.micro", "SubnetId": self.account.public_subnet_id}
        made = self.ec2.run_instances(**wanted, MinCount=2, MaxCount=2)["Instances"]
        interface = self.ec2.create_network_interface(
            SubnetId=self.account.public_subnet_id, PrivateIpAddress=FLOATING_ADDRESS
        )["NetworkInterface"]["NetworkInterfaceId"]
        self.ec2.modify_network_interface_attribute(NetworkInterfaceId=interface, SourceDestCheck={"Value": False})
        address = self.ec2.allocate_address(Domain="vpc")["AllocationId"]
        self.ec2.associate_address(AllocationId=address, NetworkInterfaceId=interface)
        self.ec2.create_route(
            RouteTableId=self.account.private_route_table_id,
            DestinationCidrBlock=EVERYWHERE,
            NetworkInterfaceId=interface,
        )
        wait_for("both run", lambda: len(self.pair()) == 2, 5, lambda: str(self.pair()))
        self.ec2.attach_network_interface(NetworkInterfaceId=interface, InstanceId=made[0]["InstanceId"], DeviceIndex=1)
        wait_for("it is attached", lambda: self.status() == "attached", 5, self.status)

    def status(self) -> str:
        attachment = self.interface().attachment
        return attachment.status if attachment is not None else "available"

    def routes(self) -> dict[str, str]:
        table = self.aws.snapshot().route_tables[self.account.private_route_table_id]
        return {route.cidr: route.target_id for route in table.routes}


class EmulatedPair:
    def __init__(self, lab: EmulatedLab) -> None:
        self.lab = lab


@pytest.fixture
def scene(tmp_path: Path) -> Iterator[Scene]:
    with Aws(AwsSettings()) as aws:
        lab: Any = EmulatedLab(aws, tmp_path)
        pair: Any = EmulatedPair(lab)
        yield Scene(pair, lab.holder(), lab.peer(lab.holder()))


@pytest.mark.parametrize(
    ("name", "field"),
    [
        ("eip_off", "public_ips"),
        ("source_dest_check_on", "source_dest_check"),
        ("security_group_closed", "security_group_ids"),
        ("delete_on_termination", "attachment"),
    ],
)
def test_a_change_of_the_interface_is_there_and_gone_again(scene: Scene, name: str, field: str) -> None:
    before = scene.lab.interface()
    with REGISTRY[name].on(scene, None, {}):
        assert _differing(before, scene.lab.interface()) == [field]
    assert scene.lab.interface() == before


def test_the_route_goes_and_comes_back(scene: Scene) -> None:
    lab: Any = scene.lab
    before = lab.routes()
    assert before[EVERYWHERE] == lab.interface().id
    with REGISTRY["route_gone"].on(scene, None, {}):
        assert EVERYWHERE not in lab.routes()
    assert lab.routes() == before


@pytest.mark.parametrize("force", [False, True])
def test_the_interface_is_detached_and_stays_so(scene: Scene, force: bool) -> None:
    lab: Any = scene.lab
    with REGISTRY["eni_detached"].on(scene, None, {"force": force}):
        wait_for("it is free", lambda: lab.status() == "available", 5, lab.status)
    assert lab.status() == "available"


def test_the_interface_is_moved_to_the_standby(scene: Scene) -> None:
    with REGISTRY["moved_by_hand"].on(scene, None, {}):
        assert scene.lab.holder() == scene.standby
    assert scene.lab.holder() == scene.standby


def test_the_interface_goes_to_an_instance_that_is_none_of_the_pair(scene: Scene) -> None:
    lab: Any = scene.lab
    pair = lab.pair()
    with REGISTRY["eni_moved_away"].on(scene, None, {}):
        stranger = lab.holder()
        assert stranger not in pair
        assert lab.pair() == pair
    assert lab.status() == "available"
    assert lab.aws.snapshot().instances[stranger].state == "terminated"


def test_taking_the_eni_from_an_unrelated_instance_is_reported(scene: Scene) -> None:
    with (
        pytest.raises(LabError, match="the pair took the interface"),
        REGISTRY["eni_moved_away"].on(scene, None, {}),
        REGISTRY["moved_by_hand"].on(scene, None, {}),
    ):
        pass


def test_the_interface_is_deleted_and_there_again(scene: Scene) -> None:
    lab: Any = scene.lab
    before = lab.interface().id
    with REGISTRY["eni_deleted"].on(scene, None, {}), pytest.raises(LabError, match="no interfaces have the address"):
        lab.interface()
    assert (lab.interface().id, lab.status()) == (before, "available")
    assert lab.routes()[EVERYWHERE] == before


def test_further_interfaces_come_and_go(scene: Scene) -> None:
    def indexes() -> list[int]:
        return list(scene.lab.aws.snapshot().instances[scene.standby].interfaces)

    before = set(scene.lab.aws.snapshot().interfaces)
    with REGISTRY["more_interfaces"].on(scene, "standby", {"count": 1}):
        assert indexes() == [0, 1]
    assert indexes() == [0]
    assert set(scene.lab.aws.snapshot().interfaces) == before


def test_a_host_without_links_is_known_to_the_lab(scene: Scene) -> None:
    with REGISTRY["no_link"].on(scene, "standby", {}):
        assert scene.lab.linkless == {scene.standby}
    assert scene.lab.linkless == set()


def test_a_setting_of_the_emulated_aws_is_put_back(scene: Scene) -> None:
    with REGISTRY["setting"].on(scene, None, {"name": "stale_reads", "value": 5.0}):
        assert scene.lab.aws.settings.stale_reads == 5.0
    assert scene.lab.aws.settings.stale_reads == 0.0


def test_calls_fail_for_the_hosts_that_are_named_alone(scene: Scene) -> None:
    faults = scene.lab.aws.faults
    with (
        REGISTRY["api"].on(scene, "holder", {"what": "throttle"}),
        REGISTRY["imds"].on(scene, "both", {"what": "hang"}),
    ):
        assert [fault.kind for fault in faults.hitting("DescribeInstances", scene.holder)] == ["throttle"]
        assert faults.hitting("DescribeInstances", scene.standby) == []
        assert faults.hitting("DescribeInstances", "operator") == []
        assert [fault.kind for fault in faults.hitting("IMDS", scene.standby)] == ["hang"]
    assert faults.listed() == []


@pytest.mark.parametrize("kind", KINDS)
def test_every_kind_of_api_fault_is_an_option(kind: str) -> None:
    assert fits(kind, REGISTRY["api"].options["what"])


def test_the_hosts_of_a_scene(scene: Scene) -> None:
    hosts = {at: scene.hosts(at) for at in ("holder", "standby", "both")}
    assert hosts == {"holder": [scene.holder], "standby": [scene.standby], "both": [scene.holder, scene.standby]}


@pytest.mark.parametrize(
    ("name", "option", "good", "bad"),
    [
        ("kill", "daemon", list(DAEMONS), ["sshd", 1, None]),
        ("cut_ring", "percent", [5, 0.5], ["5", True, None]),
        ("api", "count", [None, 3], [1.5, "1"]),
        ("isolate", "partners", [[], ["api", "imds"]], ["api", ["moon"], None]),
        ("sysctl", "values", [{"ipv4/ip_forward": 0}], [{"ipv4/ip_forward": "0"}, [1]]),
        ("eni_detached", "force", [True, False], [1, "yes"]),
        ("setting", "name", ["stale_reads", "dead_detach", "clock_skew"], ["staleness"]),
        ("more_interfaces", "count", [1], ["1", None]),
    ],
)
def test_options_have_types(name: str, option: str, good: list[Any], bad: list[Any]) -> None:
    hint = REGISTRY[name].options[option]
    judged = [fits(value, hint) for value in itertools.chain(good, bad)]
    assert judged == [True] * len(good) + [False] * len(bad)


def _differing(one: InterfaceRecord, other: InterfaceRecord) -> list[str]:
    names = [field.name for field in dataclasses.fields(InterfaceRecord)]
    return [name for name in names if getattr(one, name) != getattr(other, name)]

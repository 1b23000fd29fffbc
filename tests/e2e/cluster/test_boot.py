# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that nodes of both topologies boot with cloud-init, as on EC2, and join the cluster promptly.

cloud-init queries IMDS at every boot, and netplan blocks the boot on the network configuration that cloud-init wrote at
first boot.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator

import pytest

from lab import journal
from lab.cluster import wait_for
from lab.hosts.wait import wait_until
from lab.lab import QUICK_DELAYS, LabSettings
from tests.support.e2e.names import lab_name
from tests.support.e2e.pair_under_test import PairUnderTest, build

IN_CLUSTER = 60.0  # seconds from the power to the membership: `evernat status` counts on it
STATE_LIMIT = 180.0  # seconds for a host to boot, or for a link to appear or disappear
NETPLAN = "/etc/netplan/50-cloud-init.yaml"
# With a host per zone, one shutdown in eight has Pacemaker ask a host to start what the other one serves by now.
# The agent refuses.
REFUSED = "that node has claimed it, so it is active"


# By their zones. CI plays the reboot alone, where each host has an interface from the start.
KINDS = pytest.mark.parametrize("pair", [1, 2], indirect=True, ids=["one-interface", "zones"])
KINDS_OF_CI = pytest.mark.parametrize(
    "pair", [1, pytest.param(2, marks=pytest.mark.ci)], indirect=True, ids=["one-interface", "zones"]
)


@pytest.fixture(scope="module")
def pair(request: pytest.FixtureRequest) -> Iterator[PairUnderTest]:
    name = lab_name(f"boot{request.param}")
    with build(LabSettings(name=name, zones=request.param, delays=QUICK_DELAYS)) as made:
        yield made


def boots(pair: PairUnderTest, instance: str, act: Callable[[], object]) -> None:
    """Do what makes a host boot again, and expect it in the cluster in time, with nothing that has failed."""
    host = pair.lab.hosts[instance]
    before = (host.state / "boot_id").read_text()
    act()
    wait_until("it boots", lambda: (host.state / "boot_id").read_text() != before, STATE_LIMIT, lambda: "not yet")

    def told() -> str:
        return host.run(["systemctl", "list-jobs", "--no-pager"]).stdout

    def is_member() -> bool:
        return all(len(pair.state(each).online) == 2 for each in pair.lab.pair())

    wait_for(f"{instance} is in the cluster", is_member, IN_CLUSTER, told)
    host.wait_running(STATE_LIMIT)
    failures = [failure for each in pair.lab.pair() for failure in pair.state(each).failures]
    assert [each for each in failures if REFUSED not in each] == []


def stop_and_start(pair: PairUnderTest, instance: str) -> None:
    pair.lab.stop_instance(instance)
    pair.lab.ec2.start_instances(InstanceIds=[instance])


def idle(pair: PairUnderTest) -> str:
    """The host without the interface that both share; where each has its own, the second one."""
    return pair.standby if pair.lab.settings.zones == 1 else pair.lab.pair()[1]


@KINDS
def test_the_first_boot_was_cloud_inits(pair: PairUnderTest) -> None:
    for instance in pair.lab.pair():
        assert "status: done" in pair.run(instance, "cloud-init", "status")
        assert "macaddress" in pair.run(instance, "cat", NETPLAN)


@KINDS_OF_CI
def test_each_host_is_in_the_cluster_soon_after_a_reboot(pair: PairUnderTest) -> None:
    for instance in pair.lab.pair():
        network = pair.run(instance, "cat", NETPLAN)
        boots(pair, instance, lambda instance=instance: pair.lab.ec2.reboot_instances(InstanceIds=[instance]))
        assert pair.run(instance, "cat", NETPLAN) == network  # cloud-init has found EC2 again


@KINDS
def test_a_host_that_ec2_stops_and_starts(pair: PairUnderTest) -> None:
    instance = idle(pair)
    boots(pair, instance, lambda: stop_and_start(pair, instance))


@KINDS
def test_cloud_init_leaves_an_interface_alone_that_comes_and_goes(pair: PairUnderTest) -> None:
    """On Debian 13 it would take a second of CPU time for each, in the middle of a takeover."""
    lab, instance, began = pair.lab, idle(pair), time.monotonic()
    subnet = lab.aws.snapshot().instances[instance].interfaces[0].subnet_id
    interface = lab.ec2.create_network_interface(SubnetId=subnet)["NetworkInterface"]["NetworkInterfaceId"]
    attached = lab.ec2.attach_network_interface(NetworkInterfaceId=interface, InstanceId=instance, DeviceIndex=2)

    def links() -> str:
        return pair.run(instance, "ip", "-brief", "link")

    wait_until("it comes", lambda: "ens7" in links(), STATE_LIMIT, links)
    lab.ec2.detach_network_interface(AttachmentId=attached["AttachmentId"])
    wait_until("it goes", lambda: "ens7" not in links(), STATE_LIMIT, links)
    time.sleep(2)  # udev calls others a moment later
    found = [each for each in journal.entries(pair.journal(instance, began)) if each.moment >= began]
    assert not [each for each in found if "cloud-init-hotplugd.service" in each.text]


@KINDS
def test_the_other_host_serves_after_a_power_cut_and_the_lost_one_comes_back(pair: PairUnderTest) -> None:
    lab = pair.lab
    lost = pair.holder if lab.settings.zones == 1 else lab.pair()[0]
    with pair.traffic() as traffic:
        fault = lab.power_cut(lost)
        traffic.wait_until_flowing(time.monotonic() + 60, since=fault)
        boots(pair, lost, lambda: lab.power_on(lost))
        traffic.stop()

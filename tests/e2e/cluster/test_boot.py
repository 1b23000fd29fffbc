# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that nodes boot with cloud-init, as on EC2, and join the cluster promptly.

cloud-init queries IMDS at every boot, and netplan blocks the boot on the network configuration that cloud-init wrote at
first boot.
"""

from __future__ import annotations

import time
from collections.abc import Callable

from lab import journal
from lab.cluster import wait_for
from lab.hosts.wait import wait_until
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.e2e.topologies import BOTH

pytestmark = BOTH

IN_CLUSTER = 60.0  # seconds from the power to the membership: `evernat status` counts on it
STATE_LIMIT = 180.0  # seconds for a host to boot, or for a link to appear or disappear
NETPLAN = "/etc/netplan/50-cloud-init.yaml"
# With Elastic IP failover, one shutdown in eight has Pacemaker ask a node to start what its peer has taken over by now.
# The agent refuses.
REFUSED = "that node has claimed it, so it is active"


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


def test_the_first_boot_was_cloud_inits(pair: PairUnderTest) -> None:
    for instance in pair.lab.pair():
        assert "status: done" in pair.run(instance, "cloud-init", "status")
        assert "macaddress" in pair.run(instance, "cat", NETPLAN)


def test_each_host_is_in_the_cluster_soon_after_a_reboot(pair: PairUnderTest) -> None:
    for instance in pair.lab.pair():
        network = pair.run(instance, "cat", NETPLAN)
        boots(pair, instance, lambda instance=instance: pair.lab.ec2.reboot_instances(InstanceIds=[instance]))
        assert pair.run(instance, "cat", NETPLAN) == network  # cloud-init has found EC2 again


def test_a_host_that_ec2_stops_and_starts(pair: PairUnderTest) -> None:
    instance = pair.standby
    boots(pair, instance, lambda: stop_and_start(pair, instance))


def test_cloud_init_leaves_an_interface_alone_that_comes_and_goes(pair: PairUnderTest) -> None:
    """On Debian 13 it would take a second of CPU time for each, in the middle of a takeover."""
    lab, instance, began = pair.lab, pair.standby, time.monotonic()
    subnet = lab.aws.snapshot().instances[instance].interfaces[0].subnet_id
    interface = lab.ec2.create_network_interface(SubnetId=subnet)["NetworkInterface"]["NetworkInterfaceId"]
    attached = lab.ec2.attach_network_interface(NetworkInterfaceId=interface, InstanceId=instance, DeviceIndex=2)

    def links() -> str:
        return pair.run(instance, "ip", "-brief", "link")

    wait_until("it comes", lambda: "ens7" in links(), STATE_LIMIT, links)
    lab.ec2.detach_network_interface(AttachmentId=attached["AttachmentId"])
    wait_until("it goes", lambda: "ens7" not in links(), STATE_LIMIT, links)
    detached = lab.ec2.get_waiter("network_interface_available")
    detached.wait(NetworkInterfaceIds=[interface], WaiterConfig={"Delay": 1, "MaxAttempts": 60})
    lab.ec2.delete_network_interface(NetworkInterfaceId=interface)
    time.sleep(2)  # udev calls others a moment later
    found = [each for each in journal.entries(pair.journal(instance, began)) if each.moment >= began]
    assert not [each for each in found if "cloud-init-hotplugd.service" in each.text]


def test_the_other_host_serves_after_a_power_cut_and_the_lost_one_comes_back(pair: PairUnderTest) -> None:
    lab = pair.lab
    lost = pair.holder
    with pair.traffic() as traffic:
        fault = lab.power_cut(lost)
        traffic.wait_until_flowing(time.monotonic() + 60, since=fault)
        boots(pair, lost, lambda: lab.power_on(lost))
        traffic.stop()

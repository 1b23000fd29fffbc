# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that an attached ENI appears as on AWS: the kernel names it eth0, and the host's udev renames it."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Iterator

import jinja2
import pytest

from lab import ROOT
from lab.aws.settings import DEBIAN_12_AMI, DEBIAN_13_AMI
from lab.hosts import image
from lab.hosts.host import Host
from lab.hosts.wait import wait_until
from lab.lab import QUICK_DELAYS, RELEASES, Lab, LabSettings, link_name

pytestmark = pytest.mark.root

SECONDS = 180.0  # a busy machine boots slowly


@pytest.fixture(scope="module", params=[DEBIAN_13_AMI, DEBIAN_12_AMI])
def lab(request: pytest.FixtureRequest) -> Iterator[Lab]:
    """A lab with one host."""
    image.ensure(RELEASES[request.param])  # takes longer than a boot
    with Lab(LabSettings(name=f"plug{os.getpid()}", delays=QUICK_DELAYS)) as made:
        made.ec2.run_instances(
            ImageId=request.param,
            InstanceType="t3.small",
            MinCount=1,
            MaxCount=1,
            SubnetId=made.account.public_subnet_id,
            KeyName=made.account.key_name,
        )
        (instance,) = made.pair()
        wait_until("it runs", lambda: made.instance_state(instance) == "running", SECONDS, lambda: "")
        made.hosts[instance].wait_running(SECONDS)
        yield made


@pytest.fixture
def host(lab: Lab) -> Host:
    return lab.hosts[lab.pair()[0]]


def links(host: Host) -> dict[str, str]:
    """Name by MAC."""
    lines = host.run(["ip", "-oneline", "link"], check=True).stdout.splitlines()
    return {line.split("link/ether ")[1].split()[0]: re.split("[:@ ]+", line)[1] for line in lines if "ether" in line}


def test_an_interface_comes_as_eth0_and_is_renamed_by_its_slot(lab: Lab, host: Host) -> None:
    made = lab.ec2.create_network_interface(SubnetId=lab.account.public_subnet_id)["NetworkInterface"]
    watch = ["timeout", str(2 * SECONDS), "ip", "netns", "exec", host.netns, "ip", "-oneline", "monitor", "link"]
    with subprocess.Popen(watch, stdout=subprocess.PIPE, text=True) as monitor:
        assert monitor.stdout is not None
        lab.ec2.attach_network_interface(
            NetworkInterfaceId=made["NetworkInterfaceId"], InstanceId=lab.pair()[0], DeviceIndex=1
        )
        mac = made["MacAddress"]
        wait_until("udev has named it", lambda: links(host).get(mac) == "ens6", SECONDS, lambda: str(links(host)))
        names = []
        for line in monitor.stdout:  # on a busy machine, the monitor lags behind the rename
            names += [re.split("[:@ ]+", line)[1]] if mac in line else []
            if link_name(1) in names:
                break
        monitor.terminate()
    assert list(dict.fromkeys(names)) == ["eth0", link_name(1)]


def test_a_link_that_is_plugged_in_belongs_to_no_group(host: Host) -> None:
    """As on EC2: the agents name the service of a host there, for the rules of nftables."""
    assert all(" group default " in line for line in host.run(["ip", "-oneline", "link"]).stdout.splitlines())


def test_a_host_that_boots_with_two_interfaces_has_both_by_their_names(lab: Lab, host: Host) -> None:
    before = links(host)
    assert sorted(before.values()) == [link_name(0), link_name(1)]
    lab.power_cut(lab.pair()[0])
    lab.power_on(lab.pair()[0])
    host.wait_running(SECONDS)
    assert links(host) == before
    host.run(["systemctl", "start", "network-online.target"], timeout=SECONDS, check=True)  # what the cluster waits for


# --- who configures it ----------------------------------------------------------------------------------------------

TEMPLATES = ROOT / "roles" / "router" / "templates" / "other_tools"
MANAGED = {
    "/etc/systemd/network/05-evernat.network": "05-evernat.network.j2",
    "/etc/systemd/networkd.conf.d/60-evernat.conf": "networkd.conf.j2",
    "/etc/cloud/cloud.cfg.d/99-evernat.cfg": "cloud.cfg.j2",
    "/etc/systemd/system/systemd-networkd-wait-online.service.d/evernat.conf": "wait-online.conf.j2",
}
HOTPLUG_RULE = "/etc/udev/rules.d/90-cloud-init-hook-hotplug.rules"
# Asks Debian's cloud-init whether it would configure the network again, by all of its settings on this host.
ASK_CLOUD_INIT = """
from cloudinit import event, stages
from cloudinit.sources.DataSourceEc2 import DataSourceEc2
init = stages.Init(ds_deps=[])
init.read_cfg()
source = DataSourceEc2(init.cfg, init.distro, init.paths)
for kind in (event.EventType.BOOT, event.EventType.HOTPLUG):
    if stages.update_event_enabled(source, init.cfg, kind, event.EventScope.NETWORK):
        print(kind)
"""


def rendered(name: str, mac: str) -> str:
    """A template of the role `router`, as Ansible fills it in."""
    templates = jinja2.Environment(
        loader=jinja2.FileSystemLoader(TEMPLATES), keep_trailing_newline=True, undefined=jinja2.StrictUndefined
    )
    values = {"__router_macs": [mac], "__router_sync_link": link_name(0)}
    return templates.get_template(name).render(values)


def defaults(host: Host) -> list[str]:
    """The links by which the main table has a default route."""
    routes = host.run(["ip", "route", "show", "default"], check=True).stdout.splitlines()
    return sorted(route.split(" dev ")[1].split()[0] for route in routes)


def test_networkd_takes_what_is_plugged_in_for_its_own(lab: Lab, host: Host) -> None:
    """What the role `router` prevents: a second default route, by the interface that is the cluster's.

    Debian 12's cloud-init configures only what was there at the first boot.
    """
    asks_again = lab.aws.snapshot().instances[lab.pair()[0]].image_id == DEBIAN_13_AMI
    by = ["ens5", "ens6"] if asks_again else ["ens5"]
    wait_until("it has its routes", lambda: defaults(host) == by, SECONDS, lambda: str(defaults(host)))
    assert bool(host.run(["python3", "-c", ASK_CLOUD_INIT], check=True).stdout) is asks_again
    assert (host.run(["test", "-e", HOTPLUG_RULE]).returncode == 0) is asks_again
    host.run(["ip", "rule", "add", "from", "10.0.1.100", "lookup", "100", "priority", "100"], check=True)
    host.run(["systemctl", "restart", "systemd-networkd"], check=True)
    rules = ["ip", "rule", "show", "priority", "100"]
    wait_until("the rule has gone", lambda: not host.run(rules).stdout, SECONDS, lambda: host.run(rules).stdout)


def test_the_routers_files_keep_it_off(lab: Lab, host: Host) -> None:
    (mac,) = (mac for mac, name in links(host).items() if name == link_name(1))
    for path, template in MANAGED.items():
        host.run(["install", "-D", "-m", "644", "/dev/stdin", path], input=rendered(template, mac), check=True)
    host.run(["rm", "-f", HOTPLUG_RULE], check=True)
    lab.power_cut(lab.pair()[0])
    lab.power_on(lab.pair()[0])
    host.wait_running(SECONDS)
    host.run(["systemctl", "start", "network-online.target"], timeout=SECONDS, check=True)
    waited = host.run(["systemctl", "show", "--property=Result", "systemd-networkd-wait-online"], check=True).stdout
    assert waited == "Result=success\n"  # it would give up after 120 s
    assert "inet " not in host.run(["ip", "address", "show", "ens6"], check=True).stdout  # as cloud-init leaves one
    host.run(["ip", "rule", "add", "from", "10.0.1.100", "lookup", "100", "priority", "100"], check=True)
    host.run(["networkctl", "reconfigure", "ens6"])
    host.run(["systemctl", "restart", "systemd-networkd"], check=True)
    host.run(["/usr/lib/systemd/systemd-networkd-wait-online", "--timeout=30"], check=True)
    assert defaults(host) == ["ens5"]
    assert "unmanaged" in host.run(["networkctl", "status", "ens6", "--no-pager"]).stdout
    assert "state DOWN" in host.run(["ip", "link", "show", "ens6"], check=True).stdout
    assert host.run(["ip", "rule", "show", "priority", "100"], check=True).stdout
    assert host.run(["python3", "-c", ASK_CLOUD_INIT], check=True).stdout == ""

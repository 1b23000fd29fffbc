# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The complete lab: keep the network fabric and the hosts in sync with the state of the AWS emulator.

with Lab(LabSettings(name="demo")) as lab:
    lab.operator.playbook("evernat.aws.site", "-e", f"@{lab.pair_file}")
    lab.power_cut(lab.holder())
"""

from __future__ import annotations

import fcntl
import ipaddress
import json
import logging
import os
import shutil
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from types import TracebackType
from typing import IO, Any

from lab import ROOT
from lab.account import (
    ENDPOINT_ADDRESS,
    FLOATING_ADDRESS,
    OFFICE_ADDRESS,
    make_account,
    make_key,
)
from lab.aws import access, tls
from lab.aws.calls import Call
from lab.aws.hooks import Hooks
from lab.aws.listener import Listener, bound_socket
from lab.aws.server import Aws
from lab.aws.settings import DEBIAN_12_AMI, DEBIAN_13_AMI, AwsSettings
from lab.aws.snapshot import InstanceRecord, InterfaceRecord, Snapshot
from lab.aws.stacks import signal_host
from lab.cluster import node_name
from lab.hosts import host as hosts
from lab.hosts import image
from lab.hosts.errors import HostError
from lab.hosts.host import File, Host
from lab.hosts.wait import wait_until
from lab.network_mapping import interface_of, network_of
from lab.operator import Operator, furnish, set_resolver, unfurnish
from lab.vpc import dns64
from lab.vpc.fabric import API_ADDRESSES, METADATA_ADDRESS, SERVER_ADDRESSES, Fabric
from lab.vpc.latency import DEFAULT_SECONDS
from lab.vpc.rules import RESOLVER_ADDRESS

log = logging.getLogger(__name__)

RELEASES = {DEBIAN_13_AMI: "trixie", DEBIAN_12_AMI: "bookworm"}
SYSTEMS = {"trixie": "debian-13", "bookworm": "debian-12"}  # what the collection calls them
TRUSTED = "/etc/ssl/certs/ca-certificates.crt"
# Where OpenSSL looks for it, by a hash of its name, and where update-ca-certificates does.
AUTHORITY = ("/etc/ssl/certs/9fdc10c2.0", "/usr/local/share/ca-certificates/evernat-lab.crt")
RUN = Path("/run/evernat-lab")
HOSTS_DIRECTORY = "hosts"  # in the state directory of a lab
OUT = ROOT / "lab" / "out"
GONE = ("shutting-down", "terminated")
REBOOT_INTERVAL = 0.2  # seconds between two looks whether a host asks for a reboot
REPLACED_LIMIT = 120.0  # seconds
STOP_LIMIT = 60.0  # seconds; a host that is asked to shut down has half of them
STOPPED_FOR = 5.0  # seconds before an operator starts a stopped instance: a fence agent that polls must have seen it
# The same while it has the interface still: EC2 gives no public address to an instance that starts with two.
STOPPED_WITH_TWO_FOR = 45.0
AWS_SERVICES = ("ec2", "sts", "sns", "monitoring", "autoscaling", "s3", "cloudformation")  # what a host may call
FIRST_SLOT = 5  # of the PCI bus: where the interface of device index 0 is
KERNELS_NAME = "eth%d"  # eth0, or the next that is free
CHECK_IP_NAME = "checkip.amazonaws.com"
CHECK_IP_ADDRESS = SERVER_ADDRESSES[1]
HOST_TAG = "evernat:host"  # on the first interface of a host that AWS replaces: it waits for the next instance
TRIAL_TAG = "evernat:trial"  # on what the playbook `trial` starts beside a pair
STRANGER = "stranger"  # the Name of somebody else's instance: the account has it, but nothing boots


class LabError(Exception):
    """The lab could not do what it was asked for."""


@dataclass(frozen=True)
class Delays:
    """What AWS takes its time for, in seconds. AWS publishes no figures: these are settings, printed beside results."""

    api: float = 0.1
    detach: float = 2.5
    attach: float = 2.0
    link: float = 0.5  # from `attached` to the link seen in the guest
    reassign: float = 0.0  # from the answer to its effect, where an address, Elastic IP or route is moved by one call
    association: float | None = None  # until packets see an Elastic IP's new place; None: as reassign
    route: float | None = None  # the same for a changed route
    # Until an Auto Scaling group sees that an instance isn't running any more. A host that is being stopped has so long
    # to put itself into Standby. Also between two tries to launch one.
    scaling: float = 10.0

    @property
    def injected_ms(self) -> int:
        """What the bare calls of a move take: describe, detach, attach, and the link."""
        return round((3 * self.api + self.detach + self.attach + self.link) * 1000)

    @property
    def elastic_ip_injected_ms(self) -> int:
        """The same for an Elastic IP: describe, write the address and the routes at once, and the slower change."""
        changes = (self.reassign if each is None else each for each in (self.association, self.route))
        return round((2 * self.api + max(changes)) * 1000)

    def __str__(self) -> str:
        told = f"API {self.api * 1000:.0f} ms, detach {self.detach:g} s, attach {self.attach:g} s, link {self.link:g} s"
        own = {"association": self.association, "route": self.route}
        return told + "".join(f", {name} {seconds:g} s" for name, seconds in own.items() if seconds is not None)


QUICK_DELAYS = Delays(api=0.02, detach=0.5, attach=0.5, link=0.2)  # for tests, which need not wait as users do


@dataclass(frozen=True)
class LabSettings:
    """`name` tells labs apart that run at the same time; `release` is the hosts' Debian (trixie or bookworm).

    `private`: the hosts have no public addresses. The operator is in the VPC, and so is an endpoint of EC2's.
    """

    name: str = "lab"
    release: str = "trixie"
    delays: Delays = field(default_factory=Delays)
    private: bool = False
    dead_detach: str = "completes"  # a polite detach from a dead guest: "completes", or "stuck" until Force
    zones: int = 1  # availability zones in which the account has its subnets, and a client
    zone_latency: float = DEFAULT_SECONDS  # from one availability zone to another, one way
    ipv6: bool = False  # a dual-stack VPC, with an IPv6-only subnet and client in each availability zone


class Lab:
    """One account with one VPC, a client in it, an internet, an operator. Use as a context manager."""

    def __init__(self, settings: LabSettings) -> None:
        self.settings = settings
        delays = settings.delays
        self.aws = Aws(
            AwsSettings(
                api_delay=delays.api,
                attach_delay=delays.attach,
                detach_delay=delays.detach,
                reassign_delay=delays.reassign,
                association_delay=delays.association,
                route_delay=delays.route,
                scaling_delay=delays.scaling,
                dead_detach=settings.dead_detach,
                architectures=("x86_64",),  # what its hosts are
                instances_report_ready=False,  # the hosts complete their lifecycle hooks and send their signals
            ),
            hooks=_Realiser(self),
        )
        self.state = RUN / settings.name
        self.hosts_root = self.state / HOSTS_DIRECTORY  # the state root for every host, because purge() cleans only it
        self.fabric = Fabric(settings.name, settings.zone_latency, settings.ipv6)
        self.hosts = Hosts()
        self._releases = dict(RELEASES)  # the Debian of each image, also of those that the account has made
        self.frozen: set[str] = set()
        self._stopped: dict[str, float] = {}  # instances that EC2 has stopped, and when that was seen first
        self._lost_zones: dict[str, int] = {}  # with the number of the fabric's fault
        self.linkless: set[str] = set()  # instances in which no link appears for what is attached
        # Told of each plug and boot before it comes, of each unplug and power-off after it went, of each call before
        # its answer.
        self.taps: list[Hooks] = []
        self._check_ip: Listener | None = None
        self.resolver: dns64.Server | None = None  # the VPC resolver's IPv4 endpoint
        self._lock: IO[str] | None = None
        self._firmware = threading.Thread(target=self._reboot_who_wants, name="firmware", daemon=True)
        self._power = threading.Lock()  # one boot at a time is decided
        self._ends = threading.Event()

    def __enter__(self) -> Lab:
        try:
            self.up()
        except BaseException:
            self.down()
            raise
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.down()

    def up(self) -> None:
        """Make everything but the pair. What a killed run of the same name left is removed first."""
        self._lock = lock(self.settings.name)  # a second lab of that name would purge this one
        purge(self.settings.name)
        self.state.mkdir(parents=True, mode=0o700)
        OUT.mkdir(exist_ok=True)
        image.ensure(self.settings.release)
        self.fabric.up()
        self.aws.start()
        self._serve()
        key = make_key(self.state / ".ssh")
        aws = self.aws.settings
        further_zones = [f"{aws.region}{letter}" for letter in "bc"[: self.settings.zones - 1]]
        public_key = key.with_suffix(".pub").read_text()
        self.account = make_account(self.ec2, aws.zone, public_key, further_zones, self.settings.ipv6)
        self._make_client()
        self.operator_netns = self._make_office() if self.settings.private else self.fabric.operator_netns
        self.operator = Operator(
            ["ip", "netns", "exec", self.operator_netns],
            self.operator_environment(),
            work=self.state,
            private_key=None,
            logs=OUT / f"{self.settings.name}-playbooks",
        )
        furnish(self.operator_netns, self.state, {CHECK_IP_NAME: CHECK_IP_ADDRESS})
        self.pair_file = self._write_pair_file()
        self._firmware.start()

    def down(self) -> None:
        """Remove everything: hosts, namespaces, state."""
        if self._lock is None:
            return
        try:
            self._ends.set()
            if self._firmware.is_alive():
                self._firmware.join()
            if self._check_ip is not None:
                self._check_ip.stop()
            if self.resolver is not None:
                self.resolver.close()
            self.aws.close()  # first: its threads boot and plug
            for host in list(self.hosts.values()):
                host.destroy()
        finally:
            self.hosts.clear()
            purge(self.settings.name)
            self.fabric.down()  # ends the router's threads
            (RUN / f"{self.settings.name}.lock").unlink()
            self._lock.close()
            self._lock = None

    # -- what the operator works with

    def operator_environment(self) -> dict[str, str]:
        reached = access.environment(f"https://{self._api_addresses[0]}", self.aws.settings.region)
        authority = str(self.state / "ca" / "ca.crt")  # boto3 and Python trust different ones
        return {**reached, "AWS_CA_BUNDLE": authority, "SSL_CERT_FILE": authority}

    def _write_pair_file(self) -> Path:
        """What a user writes for this VPC: the values of the example that the collection has for this kind of pair."""
        pair: dict[str, Any] = {"provision_name": "nat"}
        if self.settings.zones > 1:
            pair["provision_hosts"] = [
                {"name": name, "subnet_id": zone.public_subnet_id, "route_table_ids": [zone.private_route_table_id]}
                for name, zone in zip("abc", self.account.zones)
            ]
        else:
            pair["provision_subnet_id"] = self.account.public_subnet_id
            pair["provision_route_table_ids"] = [self.account.private_route_table_id]
        if self.settings.release != "trixie":
            pair["provision_system"] = SYSTEMS[self.settings.release]
        if self.settings.private:  # as docs/networking.md has it for hosts without a public address
            pair["provision_public_addresses"] = False
            pair["provision_admin_cidrs"] = [f"{OFFICE_ADDRESS}/32"]
        path = self.state / "pair.json"
        path.write_text(json.dumps(pair, indent=2))
        return path

    @property
    def _api_addresses(self) -> tuple[str, ...]:
        return (ENDPOINT_ADDRESS,) if self.settings.private else API_ADDRESSES

    def _serve(self) -> None:
        """Serve DNS, IMDS and the API: on loopback for the lab itself, and over TLS for all others."""
        authority = tls.make_ca(self.state / "ca")
        names = api_names(self.aws.settings.region)
        context = tls.server_context(tls.make_cert(authority, names, [*API_ADDRESSES, ENDPOINT_ADDRESS]))
        host, port = self.aws.listen("127.0.0.1", 0)
        self._endpoint = f"http://{host}:{port}"
        for address in API_ADDRESSES:
            self.aws.listen(address, 443, tls=context, netns=self.fabric.internet_netns)
        if self.settings.private:
            self.fabric.add_endpoint(ENDPOINT_ADDRESS)
            self.aws.listen(ENDPOINT_ADDRESS, 443, tls=context, netns=self.fabric.vpc_netns)
        self.aws.listen_imds(METADATA_ADDRESS, 80, netns=self.fabric.vpc_netns)
        self.fabric.names.update({**dict.fromkeys(names, self._api_addresses), CHECK_IP_NAME: CHECK_IP_ADDRESS})
        self.resolver = dns64.Server(self.fabric.vpc_netns, self.fabric.names, self.fabric.has_dns64, RESOLVER_ADDRESS)
        self.ec2 = self.client("ec2")
        check_ip = tls.server_context(tls.make_cert(authority, [CHECK_IP_NAME], []))
        self._check_ip = Listener(
            bound_socket(CHECK_IP_ADDRESS, 443, self.fabric.internet_netns), tell_address, check_ip
        )

    def client(self, service: str) -> Any:
        """A boto3 client with the operator's rights, over loopback."""
        return access.client(service, self._endpoint, self.aws.settings.region)

    def _make_client(self) -> None:
        self.fabric.apply(network_of(self.aws.snapshot(), self.account.vpc_id))
        for zone in self.account.zones:
            self.fabric.add_client(zone.private_subnet_id, zone.client_address, zone.client)
            if zone.ipv6:
                namespace = self.fabric.add_client(zone.ipv6.subnet_id, zone.ipv6.client_address, zone.ipv6.client)
                set_resolver(namespace, dns64.ADDRESS)

    def _make_office(self) -> str:
        """The namespace of an operator in the VPC. The endpoint's address is taken, so that no host gets it."""
        self.ec2.create_network_interface(SubnetId=self.account.public_subnet_id, PrivateIpAddress=ENDPOINT_ADDRESS)
        return self.fabric.add_client(self.account.private_subnet_id, OFFICE_ADDRESS, "office")

    # -- facts

    def routed_vpc(self, snapshot: Snapshot) -> str:
        """Return the ID of the one VPC that carries packets."""
        return self.account.vpc_id

    def interface(self, address: str = "") -> InterfaceRecord:
        """The floating interface as AWS has it; of several pairs' by its address.

        Without an address, it's the one at FLOATING_ADDRESS, or else the only one that can leave its instance.
        """
        known = self.aws.snapshot().interfaces.values()
        found = [record for record in known if (address or FLOATING_ADDRESS) in record.private_ips]
        if not found and not address:
            found = [record for record in known if can_move(record)]
        if len(found) != 1:
            raise LabError(f"{len(found) or 'no'} interfaces have the address {address or 'of a pair'}")
        return found[0]

    def holder(self) -> str:
        """The id of the instance that the floating interface is attached to. Raises LabError if there is none."""
        attachment = self.interface().attachment
        if attachment is None:
            raise LabError(f"{self.interface().id} is attached to no instance")
        return attachment.instance_id

    def pair(self) -> list[str]:
        """Ids of the instances that are not terminated, by their names: none of a trial's, nor somebody else's."""
        instances = self.aws.snapshot().instances.values()
        alive = [
            item
            for item in instances
            if item.state not in GONE and not is_stranger(item) and TRIAL_TAG not in item.tags
        ]
        return [item.id for item in sorted(alive, key=lambda item: item.tags.get("Name", ""))]

    def pair_hosts(self) -> list[Host]:
        """The hosts of `pair()`."""
        return [self.hosts[instance_id] for instance_id in self.pair()]

    def is_attached_to(self, instance_id: str) -> bool:
        """Whether the floating interface is at this instance, and not on its way there or away."""
        attachment = self.interface().attachment
        return attachment is not None and (attachment.instance_id, attachment.status) == (instance_id, "attached")

    def peer(self, instance_id: str) -> str:
        return next(other for other in self.pair() if other != instance_id)

    def moves_since(self, mark: int) -> list[str]:
        """The instances that the floating interface was attached to after a mark of AWS's call log, in order."""
        return [
            call.params["InstanceId"]
            for call in self.aws.calls.since(mark)
            if call.action == "AttachNetworkInterface" and call.outcome == "ok"
        ]

    def elastic_ip(self) -> str:
        interface = self.interface()
        return interface.public_ips[interface.private_ips[0]]

    def files_for(self, instance: InstanceRecord) -> dict[str, str | bytes | File]:
        """What the AMI's trust store would have given a host. cloud-init asks for the rest."""
        return {
            TRUSTED: self._trusted(self._releases[instance.image_id]),
            **dict.fromkeys(AUTHORITY, (self.state / "ca" / "ca.crt").read_text()),
            "/etc/cloud/cloud.cfg.d/90_dpkg.cfg": "datasource_list: [Ec2]\n",  # it looks for EC2 in no container
        }

    def _trusted(self, release: str) -> str:
        """The certificates that Debian trusts, and that by which the lab's AWS shows itself."""
        debians = (image.ensure(release) / TRUSTED.lstrip("/")).read_text()
        return debians + (self.state / "ca" / "ca.crt").read_text()

    # -- faults

    def power_cut(self, instance_id: str) -> float:
        """The host loses power, its links first. Returns the moment (monotonic)."""
        moment = time.monotonic()
        self.fabric.power_cut(instance_id)
        self.hosts[instance_id].power_cut()
        self.frozen.discard(instance_id)
        return moment

    def lose_zone(self, zone: str) -> float:
        """Take an availability zone away: its hosts lose power, its subnets are silent. Returns the moment (monotonic).

        EC2 itself goes on, and says of the instances what it said before.
        """
        moment = time.monotonic()
        if zone not in self._lost_zones:
            self._lost_zones[zone] = self.fabric.lose_zone(zone)
        for instance_id in self._hosts_in(zone):
            self.power_cut(instance_id)
        return moment

    def restore_zone(self, zone: str) -> None:
        """A lost zone is back, and its hosts boot. HostTimeout if one does not."""
        self.fabric.heal(self._lost_zones.pop(zone))
        for instance_id in self._hosts_in(zone):
            self.power_on(instance_id)

    def _hosts_in(self, zone: str) -> list[str]:
        instances = self.aws.snapshot().instances
        return [instance_id for instance_id in self.hosts if instances[instance_id].zone == zone]

    def power_on(self, instance_id: str) -> None:
        """Boot a host again that had lost its power, with the interfaces that AWS says it has.

        One that EC2 has stopped, or is about to, is EC2's to start. One that is terminated stays off. HostTimeout if
        it does not get there.
        """
        instance = self.aws.snapshot().instances[instance_id]
        if instance.state == "running":
            self._boot_again(instance)
            return

        def seen() -> str:
            return self.instance_state(instance_id)

        def runs() -> bool:
            self.start_stopped()
            return seen() in ("running", *GONE)

        wait_until(f"{instance_id} runs", runs, STOP_LIMIT + STOPPED_WITH_TWO_FOR, seen, interval=0.1)

    def _reboot_who_wants(self) -> None:
        """Boot each host again whose system has asked for it (`reboot`, also with --force): EC2 sees none of that."""
        while not self._ends.wait(REBOOT_INTERVAL):
            for instance_id, host in list(self.hosts.items()):
                if host.wants_reboot():
                    self.fabric.power_cut(instance_id)
                    self.power_on(instance_id)

    def stop_instance(self, instance_id: str) -> None:
        """Stop an instance through EC2 and wait until it has stopped. Raise HostTimeout if it does not."""

        def state() -> str:
            return self.instance_state(instance_id)

        self.ec2.stop_instances(InstanceIds=[instance_id])
        wait_until(f"{instance_id} has stopped", lambda: state() == "stopped", STOP_LIMIT, state)

    def start_stopped(self) -> None:
        """Have EC2 start each instance of the pair that it has stopped, as fencing does, a while ago: call it again.

        They boot after this returned. Those that an Auto Scaling group is about to replace stay as they are.
        """
        now, interfaces = time.monotonic(), self.aws.snapshot().interfaces.values()
        attached = [each.attachment.instance_id for each in interfaces if each.attachment]  # also while detaching
        scaled = {key: state for group in self.aws.groups().values() for key, state in group.instances.items()}
        stopped = [
            instance_id
            for instance_id in self.pair()
            if self.instance_state(instance_id) == "stopped" and scaled.get(instance_id, "Standby") == "Standby"
        ]
        self._stopped = {instance_id: self._stopped.get(instance_id, now) for instance_id in stopped}
        for instance_id, since in self._stopped.items():
            if now - since >= (STOPPED_FOR if attached.count(instance_id) == 1 else STOPPED_WITH_TWO_FOR):
                self.ec2.start_instances(InstanceIds=[instance_id])

    def instance_state(self, instance_id: str) -> str:
        """What EC2 says of an instance: pending, running, stopping, stopped, shutting-down, terminated."""
        return self.aws.snapshot().instances[instance_id].state

    def switch_over(self, to: str, deadline: float) -> float:
        """Move the floating interface by plan, as an operator does; returns the moment (monotonic) of asking.

        `deadline` is a time.monotonic() value. Raises LabError if the instance `to` holds it already, HostError
        if it does not serve in time.
        """
        if self.holder() == to:
            raise LabError(f"{to} holds the interface already, so there is nothing to switch over")
        target, moment = self.hosts[to], time.monotonic()
        limit = max(1, round(deadline - moment))
        target.run(["evernat", "move", node_name(target), f"--timeout={limit}"], timeout=limit + 60, check=True)
        return moment

    def freeze(self, instance_id: str) -> None:
        """User space stands still; the kernel goes on forwarding."""
        self.frozen.add(instance_id)
        self.hosts[instance_id].freeze()

    def thaw(self, instance_id: str) -> None:
        """End a freeze. A host that has lost its power meanwhile is not frozen any more."""
        if instance_id in self.frozen:
            self.hosts[instance_id].thaw()
            self.frozen.discard(instance_id)

    def cut_ring(self, one_way: bool = False) -> None:
        """No packet between the two hosts' primary interfaces on Corosync's port."""
        first, second = self.pair()
        self.fabric.cut(first, second, udp_ports=[5405], one_way=one_way)

    def heal(self) -> None:
        """End every fault that still holds: of API and network, frozen hosts, hosts without power, or stopped.

        Lost hosts are back, too, if Auto Scaling groups replace them. HostTimeout if they are not.
        """
        self.aws.faults.clear()
        self.aws.settings.sold_out = ()
        self.fabric.heal()
        self._lost_zones.clear()
        self.linkless.clear()
        for instance_id in list(self.frozen):
            self.thaw(instance_id)
        for instance_id in self.pair():
            runs = self.instance_state(instance_id) == "running"
            if instance_id in self.hosts and not (runs and self.hosts[instance_id].is_on()):
                self.power_on(instance_id)
        self.wait_replaced()

    def wait_replaced(self, timeout: float = REPLACED_LIMIT) -> None:
        """Wait until each Auto Scaling group has its instances again, and EC2 says that they run. Raises HostTimeout.

        Their hosts may still be booting. A group sees after a while only that it has lost an instance.
        """

        def are_whole() -> bool:
            lost = [key for group in self.aws.groups().values() for key in group.instances if self._is_lost(key)]
            return not lost and all(group.is_whole() for group in self.aws.groups().values())

        wait_until("lost hosts are replaced", are_whole, timeout, lambda: str(self.aws.groups()), interval=0.1)

    def _is_lost(self, instance_id: str) -> bool:
        return self.instance_state(instance_id) in GONE

    # -- realising what AWS decides

    def _boot_again(self, instance: InstanceRecord) -> None:
        """Unless it is on: EC2, the firmware and a test may all want it at the same moment."""
        with self._power:
            host = self.hosts[instance.id]
            if not host.is_on():
                self.fabric.power_on(instance.id)
                host.boot(self.files_for(instance))

    def _boot(self, instance: InstanceRecord) -> None:
        if instance.id in self.hosts:
            self._boot_again(instance)
            return
        netns = self.fabric.add_host(instance.id)
        for index, record in sorted(instance.interfaces.items()):
            self.fabric.plug(interface_of(record), instance.id, link_name(index), slot=FIRST_SLOT + index)
        rootfs = image.ensure(self._releases[instance.image_id])
        host = Host(instance.id, rootfs, self.hosts_root, netns, hostname_of(instance), in_cloud=True)
        if instance.image_id not in RELEASES:
            host.insert_disk(self._image(instance.image_id))
        self.hosts[instance.id] = host
        host.boot(self.files_for(instance))

    def _image(self, image_id: str) -> Path:
        """The folder with what a host had written when this image was made of it."""
        return self.state / "images" / image_id


class Hosts(dict[str, Host]):
    """By the ids of their instances. HostError for one that has no host yet, or none any more: it is off."""

    def __missing__(self, instance_id: str) -> Host:
        raise HostError(f"host {instance_id} is off: its instance is not there, or has not booted yet")


class _Realiser(Hooks):
    """What the emulated AWS has decided happens to namespaces and hosts."""

    def __init__(self, lab: Lab) -> None:
        self._lab = lab
        self._plugged: dict[str, str] = {}  # interface id -> attachment id that may still be waiting for its link
        self._lock = threading.Lock()

    def instance_boot(self, instance: InstanceRecord) -> None:
        if is_stranger(instance):
            return
        for tap in self._lab.taps:
            tap.instance_boot(instance)
        self._lab._boot(instance)

    def instance_power_off(self, instance_id: str, graceful: bool, terminate: bool) -> None:
        host = self._lab.hosts.get(instance_id)
        if host is None:
            return
        if graceful:
            host.shutdown()
        self._lab.power_cut(instance_id)
        for tap in self._lab.taps:
            tap.instance_power_off(instance_id, graceful, terminate)
        if terminate:
            host.destroy()
            del self._lab.hosts[instance_id]
            self._lab.fabric.remove_host(instance_id)

    def interface_plug(self, interface: InterfaceRecord, instance_id: str, device_index: int) -> None:
        for tap in self._lab.taps:
            tap.interface_plug(interface, instance_id, device_index)
        attachment = interface.attachment.id if interface.attachment else ""
        with self._lock:
            self._plugged[interface.id] = attachment

        def plug() -> None:
            with self._lock:
                # By now it may be detached again, or the host terminated.
                is_due = self._plugged.get(interface.id) == attachment and instance_id in self._lab.hosts
                if is_due and instance_id not in self._lab.linkless:
                    slot = FIRST_SLOT + device_index
                    self._lab.fabric.plug(interface_of(interface), instance_id, KERNELS_NAME, slot=slot)

        _later(self._lab.settings.delays.link, plug)

    def interface_unplug(self, interface_id: str, instance_id: str) -> None:
        with self._lock:
            self._plugged.pop(interface_id, None)
            self._lab.fabric.unplug(interface_id)
        for tap in self._lab.taps:
            tap.interface_unplug(interface_id, instance_id)

    def holder_is_dead(self, instance_id: str) -> bool:
        host = self._lab.hosts.get(instance_id)
        return host is None or instance_id in self._lab.frozen or not host.is_on()

    def console_output(self, instance_id: str) -> str:
        host = self._lab.hosts.get(instance_id)
        return "" if host is None else host.console()

    def image_create(self, image_id: str, instance_id: str) -> None:
        """An instance without a host (somebody else's) has nothing to copy."""
        source = self._lab.aws.snapshot().instances[instance_id]
        self._lab._releases[image_id] = self._lab._releases[source.image_id]
        host = self._lab.hosts.get(instance_id)
        if host is not None:
            host.copy_disk(self._lab._image(image_id))

    def image_remove(self, image_id: str) -> None:
        shutil.rmtree(self._lab._image(image_id), ignore_errors=True)

    def call_ended(self, call: Call) -> None:
        for tap in self._lab.taps:
            tap.call_ended(call)

    def network_changed(self, snapshot: Snapshot) -> None:
        if hasattr(self._lab, "account"):
            self._lab.fabric.apply(network_of(snapshot, self._lab.routed_vpc(snapshot)))


def api_names(region: str) -> list[str]:
    """Return the host names at which the hosts reach the emulated AWS."""
    return [*(f"{service}.{region}.amazonaws.com" for service in AWS_SERVICES), signal_host(region)]


def tell_address(environ: dict[str, Any], start_response: Any) -> list[bytes]:
    """What checkip.amazonaws.com does: answers with the caller's address."""
    body = f"{environ['REMOTE_ADDR']}\n".encode()
    start_response("200 OK", [("Content-Type", "text/plain"), ("Content-Length", str(len(body)))])
    return [body]


def _later(seconds: float, work: Callable[[], None]) -> None:
    timer = threading.Timer(seconds, work)
    timer.daemon = True
    timer.start()


def can_move(record: InterfaceRecord) -> bool:
    """Whether an interface is no host's first one, nor an endpoint's or a NAT gateway's."""
    held = record.attachment
    if ENDPOINT_ADDRESS in record.private_ips or HOST_TAG in record.tags:
        return False
    return held is None or (held.device_index > 0 and held.instance_id != "")


def is_stranger(instance: InstanceRecord) -> bool:
    return instance.tags.get("Name") == STRANGER


def link_name(device_index: int) -> str:
    """The name that udev gives a Nitro instance's interface on Debian, by its slot: ens5, ens6, ..."""
    return f"ens{FIRST_SLOT + device_index}"


def hostname_of(instance: InstanceRecord) -> str:
    """EC2's name for a host: ip-10-0-1-11."""
    return "ip-" + str(ipaddress.ip_address(instance.private_ip or "0.0.0.0")).replace(".", "-")


def lock(name: str) -> IO[str]:
    """Lock a lab's name until the returned file is closed. Raise LabError if another process has it."""
    RUN.mkdir(parents=True, exist_ok=True)
    file = (RUN / f"{name}.lock").open("a")
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        file.close()
        raise LabError(f"a lab called {name} is running already: end it, or wait for it") from None
    file.truncate(0)
    print(os.getpid(), file=file, flush=True)  # for lab/up --down
    return file


def purge(name: str) -> None:
    """Remove what a lab of this name left, also after it was killed."""
    hosts.purge(RUN / name / HOSTS_DIRECTORY)
    Fabric(name).down()
    unfurnish(f"evernat-{name}-")
    shutil.rmtree(RUN / name, ignore_errors=True)

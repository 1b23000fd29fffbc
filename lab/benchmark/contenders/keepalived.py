# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""keepalived: unicast VRRP; a script on the new master moves the ENI with the AWS CLI and configures the link.

Uses Debian's keepalived and awscli, with the VRRP defaults of keepalived.conf(5): one advertisement per second, and a
new master after three missed advertisements plus the skew time. VRRP is unicast because a VPC has no multicast. Both
nodes are equal BACKUPs with nopreempt, so there is no automatic failback. The script follows published examples
(http://www.jjpconnect.com/posts/keepalived_in_aws, and eni-move.sh from "High Availability on AWS with Keepalived, ENI,
and ProxySQL"): describe, detach with --force, wait, attach. It polls continuously where they sleep for 5 s, and
describes once instead of twice.

A switchover is `systemctl stop keepalived`, which sends an advertisement with priority 0. After a freeze or reboot both
nodes may be master, so the operator restarts keepalived, first on the node that has the ENI.

There are two variants. `keepalived` moves an ENI as described above. `keepalived-route` moves an Elastic IP and the
clients' default route with one call each, as a cluster in two Availability Zones must.
"""

from __future__ import annotations

import time

from lab.benchmark.contenders.contender import Contender
from lab.benchmark.contenders.floating import CONFIGURE, LINK, TABLE, FloatingPair
from lab.benchmark.contenders.instances import (
    DEFAULT_ROUTE,
    Instances,
    address_of,
    at_boot,
    install,
    instance_with,
    primary_interface,
    run,
    write,
)
from lab.hosts.host import Host
from lab.hosts.wait import wait_until
from lab.lab import link_name

ACTIONS = ["ec2:DescribeNetworkInterfaces", "ec2:DetachNetworkInterface", "ec2:AttachNetworkInterface"]
PACKAGES = ("keepalived", "awscli", "curl")
MASTER_LIMIT = 60.0  # seconds
NOTIFY = "/etc/keepalived/take-interface"
# The unit's log also has the output of the notify scripts.
LAST_STATE = (
    "journalctl --no-pager -o cat _SYSTEMD_INVOCATION_ID=$(systemctl show -P InvocationID keepalived)"
    " | grep 'Entering .* STATE' | tail -n 1"
)
ROUTE = f"ip route show table {TABLE}"

CONFIGURATION = """\
global_defs {{
    script_user root
    enable_script_security
}}

vrrp_instance nat {{
    state BACKUP
    nopreempt
    interface ens5
    virtual_router_id 51
    priority 150
    {options}
    unicast_src_ip {own}
    unicast_peer {{
        {peer}
    }}
    notify_master {notify}
}}
"""

SCRIPT = """\
#!/bin/sh
# The new master takes the interface from whoever has it.
interface={interface}
token=$(curl -sX PUT -H 'X-aws-ec2-metadata-token-ttl-seconds: 300' http://169.254.169.254/latest/api/token)
self=$(curl -s -H "X-aws-ec2-metadata-token: $token" http://169.254.169.254/latest/meta-data/instance-id)
describe() {{
  aws ec2 describe-network-interfaces --network-interface-ids $interface --output text --query "NetworkInterfaces[0].$1"
}}
set -- $(describe '[Attachment.AttachmentId,Attachment.InstanceId]')
if [ "$2" != "$self" ]; then
  if [ "$1" != None ]; then
    aws ec2 detach-network-interface --attachment-id "$1" --force
    until [ "$(describe Status)" = available ]; do :; done
  fi
  aws ec2 attach-network-interface --network-interface-id $interface --instance-id "$self" --device-index 1
  until [ -e /sys/class/net/{link} ]; do sleep 0.1; done
fi
{configure}"""

ROUTE_SCRIPT = """\
#!/bin/sh
# The new master takes the Elastic IP and the clients' default route.
aws ec2 associate-address --allocation-id {allocation} --network-interface-id {interface} --allow-reassociation \\
  --private-ip-address {address}
aws ec2 replace-route --route-table-id {table} --destination-cidr-block 0.0.0.0/0 --network-interface-id {interface}
"""
ROUTE_PREPARE = """\
sysctl -qw net.ipv4.ip_forward=1
ip address replace {address}/32 dev {link}
iptables -t nat -F POSTROUTING
iptables -t nat -A POSTROUTING -o {link} ! -s {own} -j SNAT --to-source {address}
"""


class Keepalived(Contender):
    title = "keepalived + AWS CLI"
    vrrp_options: tuple[str, ...] = ("advert_int 1",)

    def build(self) -> None:
        self._make_hosts()
        for host in self._hosts:
            self._configure(host)
        self._start(self._hosts[0])

    def switch_over(self) -> float:
        moment = time.monotonic()
        run(self.lab.hosts[self.holder()], "systemctl stop keepalived")
        return moment

    def restore(self) -> None:
        self.lab.heal()
        for host in self._hosts:
            host.wait_running(MASTER_LIMIT)
            run(host, "systemctl stop keepalived")
        self._start(self.lab.hosts[self.holder()])

    def _make_hosts(self) -> None:
        pair = FloatingPair(self.lab, ACTIONS, PACKAGES)
        self._hosts, self._interface = pair.hosts, pair.interface

    def _script(self, host: Host) -> str:
        """What a new master runs."""
        return SCRIPT.format(interface=self._interface, link=LINK, configure=CONFIGURE)

    def _configure(self, host: Host) -> None:
        own, peer = (address_of(self.lab, key) for key in (host.key, self.lab.peer(host.key)))
        run(host, "systemctl stop keepalived")
        write(host, NOTIFY, self._script(host), "755")
        configuration = CONFIGURATION.format(
            own=own, peer=peer, notify=NOTIFY, options="\n    ".join(self.vrrp_options)
        )
        write(host, "/etc/keepalived/keepalived.conf", configuration)

    def _start(self, first: Host) -> None:
        """The one that shall have the interface first; the other finds a master."""
        run(first, "systemctl start keepalived || { journalctl -u keepalived -n 15 --no-pager >&2; false; }")
        wait_until(
            f"{first.key} is master and serves",
            lambda: self._serves(first),
            MASTER_LIMIT,
            lambda: run(first, "journalctl -u keepalived -n 5 --no-pager"),
            interval=0.2,
        )
        for host in self._hosts:
            run(host, "systemctl start keepalived")

    def _serves(self, host: Host) -> bool:
        """Its script is through: the route is the last thing that it makes."""
        here = self.lab.is_attached_to(host.key)
        return here and "MASTER STATE" in run(host, LAST_STATE) and LINK in run(host, ROUTE)


class KeepalivedRoute(Keepalived):
    """Each host has a private address for the Elastic IP all the time, as its own one is for the AWS CLI."""

    title = "keepalived + AWS CLI, Elastic IP and route"

    def holder(self) -> str:
        return instance_with(self.lab, self._elastic_ip)

    def _make_hosts(self) -> None:
        instances = Instances(self.lab, ["ec2:AssociateAddress", "ec2:ReplaceRoute"])
        self._allocation, self._elastic_ip = instances.make_elastic_ip()
        self._hosts = [instances.launch(name) for name in ("a", "b")]
        instances.route_through(primary_interface(self.lab, self._hosts[0].key))
        for host in self._hosts:
            install(host, "iptables", *PACKAGES)
            interface, own = primary_interface(self.lab, host.key), address_of(self.lab, host.key)
            self.lab.ec2.assign_private_ip_addresses(NetworkInterfaceId=interface, SecondaryPrivateIpAddressCount=1)
            prepare = ROUTE_PREPARE.format(address=self._address(host), own=own, link=link_name(0))
            at_boot(host, "nat", prepare)

    def _address(self, host: Host) -> str:
        """The host's private address for the Elastic IP."""
        record = self.lab.aws.snapshot().interfaces[primary_interface(self.lab, host.key)]
        return record.private_ips[1]

    def _script(self, host: Host) -> str:
        return ROUTE_SCRIPT.format(
            allocation=self._allocation,
            interface=primary_interface(self.lab, host.key),
            address=self._address(host),
            table=self.lab.account.private_route_table_id,
        )

    def _serves(self, host: Host) -> bool:
        """Its script is through: the route is the last thing that it moves."""
        snapshot, interface = self.lab.aws.snapshot(), primary_interface(self.lab, host.key)
        routes = snapshot.route_tables[self.lab.account.private_route_table_id].routes
        leads_here = any(route.cidr == DEFAULT_ROUTE and route.target_id == interface for route in routes)
        has_address = interface in snapshot.associations.get(self._elastic_ip, ())
        return leads_here and has_address and "MASTER STATE" in run(host, LAST_STATE)

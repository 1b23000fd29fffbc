# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""keepalived-sync: keepalived with connection replication and an Elastic IP, tuned for a fast failover.

conntrackd runs in FTFW mode, and keepalived calls its commands as in the active-backup setup of its manual
(https://conntrack-tools.netfilter.org/manual.html). Replicated entries need the same source address on both nodes, so
the Elastic IP belongs to a secondary private address, which moves. That works only within one subnet.

- VRRP version 3 allows intervals below a second. With this one, a node may pause for 1 s, as with evernat.aws.
- The new master moves the address and the route in parallel. It signs the calls with curl, because the AWS CLI needs
  about a second to start.
- Both nodes always have the address and the rules, so the old master forwards until AWS has moved the traffic.

Neither call is conditional. In a network partition, both nodes are master, and the last writer gets the traffic.
"""

from __future__ import annotations

from lab.account import FLOATING_ADDRESS, PRIVATE_CIDR
from lab.benchmark.contenders.instances import Instances, address_of, at_boot, install, primary_interface, run, write
from lab.benchmark.contenders.keepalived import KeepalivedRoute
from lab.hosts.host import Host
from lab.lab import link_name

PREPARE = f"""\
modprobe --quiet nf_conntrack || true
ip address replace {FLOATING_ADDRESS}/32 dev {link_name(0)}
iptables -F
iptables -t nat -F
iptables -t nat -A POSTROUTING -s {PRIVATE_CIDR} -j SNAT --to-source {FLOATING_ADDRESS}
iptables -A INPUT -d {FLOATING_ADDRESS} -j DROP
iptables -A FORWARD -m conntrack --ctstate INVALID -j DROP
sysctl -qw net.ipv4.ip_forward=1 net.netfilter.nf_conntrack_tcp_be_liberal=1
"""

CONNTRACKD = """\
Sync {{
    Mode FTFW {{
    }}
    UDP {{
        IPv4_address {own}
        IPv4_Destination_Address {peer}
        Port 3780
        Interface {link}
        Checksum on
    }}
}}
General {{
    Systemd on
    LockFile /run/conntrackd.lock
    UNIX {{
        Path /run/conntrackd.ctl
    }}
    NetlinkBufferSize 2097152
    Filter From Kernelspace {{
        Address Ignore {{
            IPv4_address 127.0.0.0/8
            IPv4_address {own}
            IPv4_address {peer}
        }}
    }}
}}
"""

SCRIPT = """\
#!/bin/sh
metadata=http://169.254.169.254/latest
token=$(curl -sX PUT -H 'X-aws-ec2-metadata-token-ttl-seconds: 300' $metadata/api/token)
credentials=$(curl -sH "X-aws-ec2-metadata-token: $token" $metadata/meta-data/iam/security-credentials/peer)
field() {{ echo "$credentials" | grep -o '"'$1'" *: *"[^"]*' | cut -d '"' -f 4; }}
user=$(field AccessKeyId):$(field SecretAccessKey) session=$(field Token)
ec2() {{
  printf 'user = "%s"\\nheader = "X-Amz-Security-Token: %s"\\n' "$user" "$session" |
    curl -sS --config - --fail-with-body --retry 3 --aws-sigv4 aws:amz:{region}:ec2 \\
    -d "Version=2016-11-15&NetworkInterfaceId={interface}&Action=$1" https://ec2.{region}.amazonaws.com/ 2>&1 | logger
}}
ec2 'AssignPrivateIpAddresses&PrivateIpAddress.1={address}&AllowReassignment=true' &
ec2 'ReplaceRoute&RouteTableId={table}&DestinationCidrBlock=0.0.0.0%2F0' &
for command in -c -f -R -B; do conntrackd $command; done
wait
"""
BACKUP = "/etc/keepalived/become-backup"


class KeepalivedConntrackd(KeepalivedRoute):
    title = "keepalived + conntrackd, Elastic IP and route"
    vrrp_options = ("version 3", "no_virtual_ipaddress", "advert_int 0.42", f"notify_backup {BACKUP}")

    def _make_hosts(self) -> None:
        lab = self.lab
        instances = Instances(lab, ["ec2:AssignPrivateIpAddresses", "ec2:ReplaceRoute"])
        self._allocation, self._elastic_ip = instances.make_elastic_ip()
        self._hosts = [instances.launch(name) for name in ("a", "b")]
        first = primary_interface(lab, self._hosts[0].key)
        lab.ec2.assign_private_ip_addresses(NetworkInterfaceId=first, PrivateIpAddresses=[FLOATING_ADDRESS])
        lab.ec2.associate_address(
            AllocationId=self._allocation, NetworkInterfaceId=first, PrivateIpAddress=FLOATING_ADDRESS
        )
        instances.route_through(first)
        for host in self._hosts:
            install(host, "iptables", "keepalived", "conntrackd", "curl")
            at_boot(host, "nat", PREPARE)
            own, peer = (address_of(lab, key) for key in (host.key, lab.peer(host.key)))
            write(host, "/etc/conntrackd/conntrackd.conf", CONNTRACKD.format(own=own, peer=peer, link=link_name(0)))
            write(host, BACKUP, "#!/bin/sh\nconntrackd -t\nconntrackd -n\n", "755")

    def _script(self, host: Host) -> str:
        return SCRIPT.format(
            region=self.lab.aws.settings.region,
            interface=primary_interface(self.lab, host.key),
            address=FLOATING_ADDRESS,
            table=self.lab.account.private_route_table_id,
        )

    def _start(self, first: Host) -> None:
        for host in self._hosts:
            run(host, "systemctl restart conntrackd")
        super()._start(first)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Load firewall rules into the real kernel and print, as JSON, what the agent's rule reader and SYN probe report.

test_netconfig_real_kernel.py runs this in its own network namespace. A second namespace acts as the VPC and the server.
Usage: filter_steps.py LIBRARY
"""

from __future__ import annotations

import json
import socket
import subprocess
import sys

sys.path.insert(0, sys.argv[1])
sys.path.insert(0, f"{sys.argv[1]}/../plugins/module_utils")  # a node has both in one directory

from evernat.kernel import conntrack, conntrack_sample, foreign_rules, netlink, syn_probe

MAC, VPC_MAC = "02:00:00:00:00:01", "02:00:00:00:00:02"
OWN, CLIENT, SERVER, SILENT = "10.0.1.100", "10.0.2.1", "192.0.2.10", "192.0.2.20"
HOST = f"""
address add {OWN}/24 dev ens6
link set ens6 up
neighbour add 10.0.1.1 lladdr {VPC_MAC} dev ens6
route add default via 10.0.1.1
"""
VPC = f"""
address add 10.0.1.1/24 dev vpc
address add {SERVER}/32 dev vpc
link set vpc up
neighbour add {OWN} lladdr {MAC} dev vpc
"""
NAT = f"""table ip evernat {{
  counter left {{ }}
  chain out {{ type nat hook postrouting priority 100; ip saddr {CLIENT} counter name left snat to {OWN}; }}
  chain forward {{ type filter hook forward priority 0; ip saddr 10.9.9.9 drop; }}
}}"""
ANSWERS_DROPPED = f"""table inet other {{
  chain inner {{ ip saddr {SERVER} drop; }}
  chain forward {{ type filter hook forward priority 10; jump inner; }}
  chain input {{ type filter hook input priority 10; tcp dport 23 reject; }}
  chain harmless {{ type filter hook output priority 10; accept; }}
}}"""
ALL_DROPPED = "table ip strict { chain early { type filter hook prerouting priority -400; policy drop; }; }"


def run(*argv: str, given: str = "") -> None:
    subprocess.run(argv, input=given, check=True, text=True)


def connect(server: str, is_answered: bool = False) -> str:
    """Send a SYN probe. Wait long only if a reply is expected, because the kernel filters within the send call."""
    syn_probe.SEND_OFFSET_SECONDS, syn_probe.TIMEOUT_SECONDS = (0.0,), 30.0 if is_answered else 0.3
    return syn_probe.connect(MAC, CLIENT, (server, 80))


def tracked() -> dict[str, object]:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as own:
        own.sendto(b"", (SILENT, 9))
    rows = [each for piece in conntrack.dump() for each in conntrack.read(piece)]
    return {
        "ends": sorted({f"{socket.inet_ntoa(each[2])} {socket.inet_ntoa(each[3])}" for each in rows}),
        "clients": conntrack_sample.client_addresses(["10.0.1.0/24"], 5),
    }


def steps() -> dict[str, object]:
    stages = [connect(SERVER)]
    run("nft", "-f", "-", given=NAT)
    stages += [connect(SILENT), connect(SERVER, is_answered=True)]
    told = {"counted": netlink.counters("evernat"), **tracked()}
    told["snat"] = [netlink.has_snat_to(each) for each in (OWN, SERVER)]
    told["links"] = [foreign_rules.outgoing_link(SERVER, CLIENT, "ens6", None)]
    droppers = [foreign_rules.blocking_chains(range(5))]
    for rules in (ANSWERS_DROPPED, ALL_DROPPED):
        run("nft", "-f", "-", given=rules)
        stages.append(connect(SERVER))
        droppers.append(foreign_rules.blocking_chains(range(5)))
    run("ip", "-batch", "-", given="rule add priority 7 from 10.0.2.0/24 blackhole\nrule add priority 90 lookup 100")
    told["links"].append(foreign_rules.outgoing_link(SERVER, CLIENT, "ens6", None))
    return {**told, "stages": stages, "droppers": droppers, "rules": foreign_rules.rules_before(90)}


def main() -> None:
    for name, value in (("ip_forward", "1"), ("conf/all/rp_filter", "0"), ("conf/default/rp_filter", "0")):
        with open(f"/proc/sys/net/ipv4/{name}", "w", encoding="ascii") as switch:
            switch.write(value)
    # The child exits when its input closes, even if this process is killed.
    with subprocess.Popen(
        ["unshare", "--net", "sh", "-c", "echo; cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE
    ) as vpc:
        vpc.stdout.readline()
        run(*f"ip link add ens6 address {MAC} type veth peer name vpc address {VPC_MAC} netns {vpc.pid}".split())
        forwards_nothing = "echo 0 >/proc/sys/net/ipv4/ip_forward; ip -batch -"
        run("nsenter", f"--net=/proc/{vpc.pid}/ns/net", "sh", "-ec", forwards_nothing, given=VPC)
        run("ip", "-batch", "-", given=HOST)
        print(json.dumps(steps()))


if __name__ == "__main__":
    main()

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start and stop a service's link on the real kernel and print, as JSON, what `ip` shows after each step.

test_netconfig_real_kernel.py runs this in its own network namespace.
Usage: link_steps.py LIBRARY shared|own
"""

from __future__ import annotations

import json
import subprocess
import sys

sys.path.insert(0, sys.argv[1])

from evernat.kernel import netconfig
from evernat.kernel.netlink import Netlink
from evernat.util.deadline import Deadline

MAC = "02:00:00:00:00:01"
HOST = f"""
link add ens5 mtu 9001 type veth peer name vpc5 mtu 9001
link add ens6 address {MAC} type veth peer name vpc6
link set vpc5 up
link set vpc6 up
link set ens5 up
address add 10.0.1.4/24 dev ens5
route add default via 10.0.1.1
"""
# Two rules as the agents write them, and third-party rules that match fewer packets.
RULES = (
    "from 10.0.1.9",
    "fwmark 9/0xff",
    "from 10.0.2.0/24",
    "to 192.0.2.1",
    "fwmark 9",
    "not iif ens5",
    "oif ens5",
    "tos 0x10",
)


def ip(*arguments: str, given: str | None = None) -> str:
    return subprocess.run(["ip", *arguments], input=given, check=True, stdout=subprocess.PIPE, text=True).stdout


def shown(config: netconfig.LinkConfig) -> dict[str, object]:
    (link,) = json.loads(ip("-json", "address", "show", "ens6"))
    view = netconfig.read_view(config)
    return {
        "link": ["UP" in link["flags"], link["mtu"], link["group"]],
        "addresses": [f"{each['local']}/{each['prefixlen']}" for each in link["addr_info"] if each["family"] == "inet"],
        "routes": [" ".join(line.split()) for line in ip("route", "show", "table", "100").splitlines()],
        "rules": [" ".join(line.split()) for line in ip("-details", "rule", "show", "priority", "90").splitlines()],
        "is_stopped": netconfig.is_stopped(view, config),
        "faults": netconfig.faults(view, config),
        "switches": view.link.switches,
    }


def main(kind: str) -> None:
    ip("-batch", "-", given=HOST)
    with open("/proc/sys/net/ipv4/ip_forward", "w", encoding="ascii") as switch:
        switch.write("1")
    place = (MAC, "10.0.1.100", ("10.0.1.0", 24), None, 100, 90)
    config = (
        netconfig.LinkConfig(*place)
        if kind == "shared"
        else netconfig.PermanentLinkConfig(*place, mark=7, nat_ip="198.51.100.7")
    )
    told: dict[str, object] = {"missing": netconfig.missing_for_start(config)}
    for name, step in (
        ("prepared", netconfig.prepare),
        ("serves", netconfig.configure),
        ("again", netconfig.configure),
    ):
        step(config)
        told[name] = shown(config)
    told["changed"] = [netconfig.tear_down(config), netconfig.tear_down(config)]
    told["stopped"] = shown(config)
    ip("-batch", "-", given="".join(f"rule add priority 91 {rule} lookup 100\n" for rule in RULES))
    with Netlink() as kernel:
        told["plain"] = [rule.plain for rule in kernel.rules() if rule.priority == 91]
    told["is_gone"] = [netconfig.wait_until_gone(mac, Deadline(0.0)) for mac in (MAC, "02:00:00:00:00:02")]
    print(json.dumps(told))


if __name__ == "__main__":
    main(sys.argv[2])

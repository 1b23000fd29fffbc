# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test whether the user's rules in FORWARD would block `evernat trace` after an upgrade.

Usage: python3 check_forward.py EVERNAT EVERNAT_ROUTER

Releases up to 0.7.3 accept client traffic ahead of those rules. On a node that has such a release loaded, temporary
rules send only the trace's test clients through them. If the trace passes before and fails then, this program prints
the reason and exits with 2. A standby cannot trace, so it passes.
"""

from __future__ import annotations

import contextlib
import ipaddress
import json
import re
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator, Sequence
from typing import Any

BLOCKED = 2
COMMAND_SECONDS = 120.0
EARLY_ACCEPT = "evernat-forward -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT"
NAT64_DEVICE = "evernat64"
TEMPORARY_CHAIN = "evernat-upgrade-check"
TEMPORARY = f"-m comment --comment {TEMPORARY_CHAIN}"


def run(*argv: str, given: str = "", check: bool = False) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        argv, input=given, stdout=subprocess.PIPE, stderr=None if check else subprocess.DEVNULL,
        text=True, errors="replace", timeout=COMMAND_SECONDS, check=check,
    )  # fmt: skip


def iptables(arguments: str) -> bool:
    return run("iptables", "--wait", *arguments.split()).returncode == 0


def restore(tool: str, lines: Sequence[str]) -> None:
    """Change the table `filter` atomically."""
    if lines:
        run(f"{tool}-restore", "--wait", "--noflush", given="\n".join(["*filter", *lines, "COMMIT\n"]), check=True)


def rules_of(tool: str, chain: str) -> list[str]:
    """Return a chain's rules, or none if nft has added one that the tool cannot read."""
    listing = run(tool, "--wait", "-S", chain)
    return [] if listing.returncode else re.findall(r"^-A (.*)", listing.stdout, re.MULTILINE)


def has_user_rules() -> bool:
    listings = [run(tool, "--wait", "-S", "FORWARD") for tool in ("iptables", "ip6tables")]
    rules = [line for each in listings for line in each.stdout.splitlines() if line.startswith("-A")]
    own = re.compile(rf"-A FORWARD (-j evernat-[a-z]+|-[io] {NAT64_DEVICE} -j ACCEPT)")
    return any(each.returncode for each in listings) or not all(map(own.fullmatch, rules))


def trace(evernat: str) -> dict[str, Any]:
    """Return the result of `evernat trace`, which is empty if this node cannot trace."""
    with contextlib.suppress(OSError, ValueError, IndexError):
        return dict(json.loads(run(evernat, "trace", "--json").stdout)[0])
    return {}


def ipv4_clients(router: str) -> list[str]:
    """Return the trace's IPv4 client, if it has one: the first address of the first client network."""
    networks = [ipaddress.IPv4Network(word, strict=False) for word in run(router, "clients").stdout.split()[:1]]
    return [str(network[1 if network.num_addresses > 2 else 0]) for network in networks]


def transit_addresses(ipv6_client: str) -> list[str]:
    """Return the address that has just represented a NAT64 client in the IPv4 rules."""
    entries = run("conntrack", "-L", "-f", "ipv6", "--orig-src", ipv6_client).stdout
    translated = {ipaddress.IPv6Address(each) for each in re.findall(r"dst=(fd64::\S+)", entries)}
    return sorted(str(ipaddress.IPv4Address(each.packed[-4:])) for each in translated)


def temporary_ipv4_rule(client: str) -> str:
    """Match only handshakes, because a network of one or two addresses leaves no unused one for the test client."""
    return f"-p tcp -m tcp --tcp-flags SYN SYN -m conntrack --ctorigsrc {client} {TEMPORARY}"


def nat64_accept(way: str, condition: str = "") -> str:
    return " ".join(f"{way} {NAT64_DEVICE} {condition} -j ACCEPT".split())


@contextlib.contextmanager
def through_user_rules(clients: Sequence[str], ipv6_client: str) -> Iterator[None]:
    """Send these clients through the user's rules. The release's own rules stay, so its monitor repairs nothing."""
    ipv4 = [f":{TEMPORARY_CHAIN} - [0:0]", f"-A {TEMPORARY_CHAIN} -j ACCEPT"]
    ipv6 = []
    for rule in map(temporary_ipv4_rule, clients):
        # The first two rules of the chain drop what is not client traffic.
        ipv4 += [f"-I evernat-forward 3 {rule} -j RETURN", f"-A FORWARD {rule} -j {TEMPORARY_CHAIN}"]
    for number, rule in enumerate(rules_of("ip6tables", "FORWARD") if ipv6_client else [], 1):
        way = rule.split()[1]
        if rule == f"FORWARD {nat64_accept(way)}":
            others = f"-m conntrack ! --ctorigsrc {ipv6_client} {TEMPORARY}"
            ipv6 += [f"-R FORWARD {number} {nat64_accept(way, others)}", f"-A {rule}"]
    # A rollback leaves the chain evernat-accept behind, which may precede rules that were added since.
    if rules_of("iptables", "evernat-accept"):
        ipv4 += [f"-I evernat-accept {temporary_ipv4_rule(client)} -j RETURN" for client in clients]
    if ipv6 and rules_of("ip6tables", "evernat-accept"):
        ipv6.append(f"-I evernat-accept -m conntrack --ctorigsrc {ipv6_client} {TEMPORARY} -j RETURN")
    try:
        restore("iptables", ipv4)
        restore("ip6tables", ipv6)
        yield
    finally:
        remove_temporary_rules()


def delete_temporary(tool: str, chain: str) -> None:
    restore(tool, [f"-D {rule}" for rule in rules_of(tool, chain) if TEMPORARY in rule])


def remove_temporary_rules() -> None:
    """Undo `through_user_rules`, also that of a run that was killed."""
    delete_temporary("iptables", "evernat-forward")
    delete_temporary("iptables", "evernat-accept")
    delete_temporary("ip6tables", "evernat-accept")
    if iptables(f"-S {TEMPORARY_CHAIN}"):
        delete_temporary("iptables", "FORWARD")
        unreadable = run("nft", "--handle", "list chain ip filter FORWARD").stdout
        for handle in re.findall(rf"jump {TEMPORARY_CHAIN} .*handle (\d+)", unreadable):
            run("nft", f"delete rule ip filter FORWARD handle {handle}", check=True)
        restore("iptables", [f"-F {TEMPORARY_CHAIN}", f"-X {TEMPORARY_CHAIN}"])
    rules = enumerate(rules_of("ip6tables", "FORWARD"), 1)
    plain = {number: nat64_accept(rule.split()[1]) for number, rule in rules if TEMPORARY in rule}
    deletions = [f"-D FORWARD {rule}" for rule in plain.values()]
    restore("ip6tables", [*deletions, *(f"-R FORWARD {number} {rule}" for number, rule in plain.items())])


def refusal(clients: Sequence[str]) -> str:
    """Return the message for test clients that the rules block."""
    tools = ["ip6tables" if ":" in client else "iptables" for client in clients]
    listings = " and ".join(f"`{tool} -S`" for tool in dict.fromkeys(tools))
    admissions = " and ".join(
        f"`{tool} -I FORWARD -m conntrack --ctorigsrc {client} -j ACCEPT`" for tool, client in zip(tools, clients)
    )
    return (
        "The upgrade is refused: your firewall rules in FORWARD, which client traffic has skipped so far, would block"
        f" the test client {clients[0]} of `evernat trace`, and perhaps all clients. List them with {listings}."
        " Remove or narrow the DROP or REJECT rule. If it ends an allow list that accepts your clients and their"
        f" replies, admit the test client instead: {admissions}."
        " Change every node, its saved rules and the user data that installs them. Then repeat the upgrade."
    )


def blocked_clients(evernat: str, router: str) -> list[str]:
    """Return the addresses of the test clients that only the user's rules block."""
    if not shutil.which("iptables") or not iptables(f"-C {EARLY_ACCEPT}"):
        return []
    remove_temporary_rules()
    before = trace(evernat) if has_user_rules() else {}
    if not before.get("passes"):
        return []
    ipv4 = ipv4_clients(router)
    ipv6_client = before["nat64"]["client"] if before.get("nat64", {}).get("passes") else ""
    transit = transit_addresses(ipv6_client) if ipv6_client else []
    nat64 = [ipv6_client, *transit] if ipv6_client else []
    with through_user_rules([*ipv4, *transit], ipv6_client):
        after = trace(evernat)
    if not after:
        sys.exit("`evernat trace` gave no result. Repeat the upgrade.")
    if not after["passes"]:
        return [*ipv4, *nat64]  # the trace has not gone on to NAT64, which an allow list would block too
    return [] if after.get("nat64", {}).get("passes", True) else nat64


def main(evernat: str, router: str) -> int:
    for number in (signal.SIGHUP, signal.SIGTERM):
        signal.signal(number, lambda *_unused: sys.exit(1))  # so that the temporary rules are removed
    if clients := blocked_clients(evernat, router):
        print(refusal(clients))
        return BLOCKED
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))

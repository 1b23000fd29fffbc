# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find other software's firewall chains and routing rules that may drop or divert evernat's packets.

`evernat trace` and `evernat status` use this to name the likely cause of blocked traffic.
"""

from __future__ import annotations

import socket
import struct

from evernat.kernel.data_path import EGRESS_TABLE
from evernat.kernel.netlink import (
    NETLINK_NETFILTER,
    NFT_MSG_GETCHAIN,
    NFT_MSG_GETRULE,
    NFTA_CHAIN_NAME,
    NFTA_CHAIN_TABLE,
    Netlink,
    attribute_list,
    attributes,
)
from evernat.kernel.translator import GUARD_TABLE
from evernat.util.process import run

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence


PREROUTING, INPUT, FORWARD, OUTPUT, POSTROUTING = range(5)  # netfilter hook numbers
FAMILIES = {1: "inet", 2: "ip"}  # the nftables families that handle IPv4
EVERNAT_NAME = "evernat"  # evernat's nftables table, and the prefix of its iptables chains
OWN_TABLES = (EVERNAT_NAME, EGRESS_TABLE, GUARD_TABLE)
# These chains accept evernat's traffic before later rules can drop it.
ACCEPT_CHAINS = {
    "evernat-input",
    "evernat-forward",
}

# From the Linux netfilter headers.
NFTA_CHAIN_HOOK, NFTA_CHAIN_POLICY = 4, 5
NFTA_HOOK_HOOKNUM = 1
NFTA_RULE_TABLE, NFTA_RULE_CHAIN, NFTA_RULE_EXPRESSIONS = 1, 2, 4
NFTA_EXPR_NAME, NFTA_EXPR_DATA = 1, 2
NFTA_IMMEDIATE_DATA, NFTA_DATA_VERDICT, NFTA_VERDICT_CODE, NFTA_VERDICT_CHAIN = 2, 2, 1, 2
NF_DROP = 0


class Chain:
    """An nftables chain.

    hook: the netfilter hook of a base chain, or None for a regular chain.
    leads_to: the names of the chains that it jumps to.
    """

    def __init__(self, family: str, table: str, name: str, hook: int | None = None, drops: bool = False) -> None:
        self.family = family
        self.table = table
        self.name = name
        self.hook = hook
        self.drops = drops
        self.leads_to: set[str] = set()

    def __str__(self) -> str:
        return f"{self.family} {self.table} {self.name}"


def blocking_chains(hooks: Sequence[int]) -> list[str]:
    """Return the foreign chains that may drop packets at these hooks, in `nft list chain` syntax. Raises OSError."""
    return foreign_drop_chains(_chains(), hooks)


def foreign_drop_chains(chains: Iterable[Chain], hooks: Sequence[int]) -> list[str]:
    """Return the foreign base chains that drop packets by policy, by a rule or in a chain that they jump to."""
    known = {(chain.family, chain.table, chain.name): chain for chain in chains}

    def may_drop(chain: Chain, passed: frozenset[str] = frozenset()) -> bool:
        if chain.table in OWN_TABLES or chain.name.startswith(EVERNAT_NAME) or ACCEPT_CHAINS & chain.leads_to:
            return False
        nexts = (known.get((chain.family, chain.table, name)) for name in chain.leads_to - passed)
        return chain.drops or any(each and may_drop(each, passed | {chain.name}) for each in nexts)

    return [str(chain) for hook in hooks for chain in known.values() if chain.hook == hook and may_drop(chain)]


def _chains() -> list[Chain]:
    """Read all chains that handle IPv4, including those created by iptables-nft."""
    with Netlink(NETLINK_NETFILTER) as netfilter:
        every = struct.pack("=BBH", socket.AF_UNSPEC, 0, 0)
        chains = [_chain(body) for body in netfilter._dump(NFT_MSG_GETCHAIN, every) if body[0] in FAMILIES]
        known = {(chain.family, chain.table, chain.name): chain for chain in chains}
        for body in netfilter._dump(NFT_MSG_GETRULE, every):
            values = attributes(body, 4)
            name = _text(values.get(NFTA_RULE_TABLE)), _text(values.get(NFTA_RULE_CHAIN))
            chain = known.get((FAMILIES.get(body[0], ""), *name))
            if chain is not None:
                _read_rule(chain, values.get(NFTA_RULE_EXPRESSIONS, b""))
    return chains


def _chain(body: bytes) -> Chain:
    values = attributes(body, 4)
    hook = attributes(values.get(NFTA_CHAIN_HOOK, b""), 0).get(NFTA_HOOK_HOOKNUM)
    return Chain(
        FAMILIES[body[0]],
        _text(values.get(NFTA_CHAIN_TABLE)),
        _text(values.get(NFTA_CHAIN_NAME)),
        None if hook is None else int.from_bytes(hook, "big"),
        values.get(NFTA_CHAIN_POLICY) == struct.pack("!I", NF_DROP),
    )


def _read_rule(chain: Chain, expressions: bytes) -> None:
    """Record on the chain whether a rule drops, rejects or jumps to another chain."""
    for _unused, element in attribute_list(expressions, 0):
        values = attributes(element, 0)
        name, data = _text(values.get(NFTA_EXPR_NAME)), values.get(NFTA_EXPR_DATA, b"")
        if name == "reject" or (name == "target" and b"REJECT\0" in data):
            chain.drops = True
        elif name == "immediate":
            verdict = _verdict(attributes(data, 0))
            chain.drops = chain.drops or verdict.get(NFTA_VERDICT_CODE) == struct.pack("!I", NF_DROP)
            if NFTA_VERDICT_CHAIN in verdict:
                chain.leads_to.add(_text(verdict[NFTA_VERDICT_CHAIN]))


def _verdict(immediate: Mapping[int, bytes]) -> Mapping[int, bytes]:
    loaded = attributes(immediate.get(NFTA_IMMEDIATE_DATA, b""), 0)
    return attributes(loaded.get(NFTA_DATA_VERDICT, b""), 0)


def _text(value: bytes | None) -> str:
    return (value or b"").rstrip(b"\0").decode(errors="replace")


def outgoing_link(server: str, client: str, link: str, mark: int | None) -> str:
    """Return the link through which the kernel would forward a client's packet, or "" if it would not."""
    marked = [] if mark is None else ["mark", str(mark)]
    words = _ip("route", "get", server, "from", client, "iif", link, *marked).split()
    return words[words.index("dev") + 1] if "dev" in words else ""


def rules_before(priority: int) -> list[str]:
    """Return the routing rules ahead of `priority` in `ip rule` format, except the kernel's own rule 0."""
    lines = [line.split(":", 1) for line in _ip("rule", "show").splitlines() if ":" in line]
    return [f"{number}: {what.strip()}" for number, what in lines if number.isdigit() and 0 < int(number) < priority]


def _ip(*arguments: str) -> str:
    """Return the output of `ip -4`, or "" if it fails, as it does when there is no route."""
    done = run(["ip", "-4", *arguments], 2.0)
    return done.stdout if done.returncode == 0 else ""

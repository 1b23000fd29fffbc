# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who on this host may drop the pair's packets: chains of others' firewall rules, and routing rules before ours."""

from __future__ import annotations

import socket
import struct

from evernat.kernel.netlink import NETLINK_NETFILTER, NFT_MSG_GETRULE, NFT_RULES, Netlink, attribute_list, attributes
from evernat.util.process import run

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence


PREROUTING, INPUT, FORWARD, OUTPUT, POSTROUTING = range(5)  # the kernel's hooks
FAMILIES = {1: "inet", 2: "ip"}  # whose chains see IPv4
OWN = "evernat"  # the pair's table; with iptables, its chains begin so
ACCEPT = {"evernat-input", "evernat-forward"}  # what the pair needs, so that the rules after them do not see it

NFT_MSG_GETCHAIN = NFT_RULES | 4
NFTA_CHAIN_TABLE, NFTA_CHAIN_NAME, NFTA_CHAIN_HOOK, NFTA_CHAIN_POLICY = 1, 3, 4, 5
NFTA_HOOK_HOOKNUM = 1
NFTA_RULE_TABLE, NFTA_RULE_CHAIN, NFTA_RULE_EXPRESSIONS = 1, 2, 4
NFTA_EXPR_NAME, NFTA_EXPR_DATA = 1, 2
NFTA_IMMEDIATE_DATA, NFTA_DATA_VERDICT, NFTA_VERDICT_CODE, NFTA_VERDICT_CHAIN = 2, 2, 1, 2
NF_DROP = 0


class Chain:
    """A chain of rules. hook: where the kernel calls it, None where other chains do. leads_to: those that it calls."""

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
    """The chains of others that may drop packets at these hooks, as `nft list chain` takes them. Raises OSError."""
    return of_others(_chains(), hooks)


def of_others(chains: Iterable[Chain], hooks: Sequence[int]) -> list[str]:
    """Those that drop by their policy, by a rule, or by a chain that they lead to."""
    known = {(chain.family, chain.table, chain.name): chain for chain in chains}

    def may_drop(chain: Chain, passed: frozenset[str] = frozenset()) -> bool:
        if chain.table == OWN or chain.name.startswith(OWN) or ACCEPT & chain.leads_to:
            return False
        nexts = (known.get((chain.family, chain.table, name)) for name in chain.leads_to - passed)
        return chain.drops or any(each and may_drop(each, passed | {chain.name}) for each in nexts)

    return [str(chain) for hook in hooks for chain in known.values() if chain.hook == hook and may_drop(chain)]


def _chains() -> list[Chain]:
    """All of this kernel's that see IPv4, also those that iptables made."""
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
    """What a rule does in the end: drop, reject, or lead to another chain."""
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
    """The link by which the kernel would forward a client's packet; empty where it would not."""
    marked = [] if mark is None else ["mark", str(mark)]
    words = _ip("route", "get", server, "from", client, "iif", link, *marked).split()
    return words[words.index("dev") + 1] if "dev" in words else ""


def rules_before(priority: int) -> list[str]:
    """The routing rules that the kernel reads before the pair's, as `ip rule` shows them; the kernel's own left out."""
    lines = [line.split(":", 1) for line in _ip("rule", "show").splitlines() if ":" in line]
    return [f"{number}: {what.strip()}" for number, what in lines if number.isdigit() and 0 < int(number) < priority]


def _ip(*arguments: str) -> str:
    """Empty where it refuses: that is an answer too."""
    done = run(["ip", "-4", *arguments], 2.0)
    return done.stdout if done.returncode == 0 else ""

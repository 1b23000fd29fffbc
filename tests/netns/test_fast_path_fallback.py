# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that third-party firewall rules disable the fast path by default, so that they apply to every packet.

The decision is the same on a kernel without flowtables. tests/kernel tests it with real packets.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.netns.data_path import KINDS, DataPath, data_path, write

pytestmark = pytest.mark.slow

NO_REASON = ("on", "off: this kernel has no flowtables")
KINDS_OF_RULES = ("iptables", "nftables", "services")
FORWARD = "add table inet other; add chain inet other see { type filter hook forward priority 0; }"
NAT = "add table ip other; add chain ip other in { type nat hook prerouting priority -100; }"
INPUT = "add table inet other; add chain inet other in { type filter hook input priority 0; }"


@pytest.fixture(scope="module")
def commands(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Path]:
    kinds = {kind: KINDS[kind] for kind in KINDS_OF_RULES}
    kinds["asked"] = {"router_fast_path": True}
    return write(tmp_path_factory.mktemp("files"), kinds)


@pytest.fixture(scope="module")
def namespaces() -> Iterator[DataPath]:
    with data_path(f"gives-{os.getpid()}") as made:
        yield made


def said(host: DataPath, command: Path, *rules: str, later: str = ":") -> str:
    """What evernat-router says with these rules of others, and after what comes later."""
    script = ["nft flush ruleset", f"{command} apply", *rules, f"{command} fast-path >/dev/null", later]
    return host.shell("host", "\n".join([*script, f"{command} fast-path again"])).stdout.strip()


@pytest.mark.parametrize("kind", KINDS_OF_RULES)
@pytest.mark.parametrize(
    ("rules", "chain"),
    [
        ((f"nft '{FORWARD}; add rule inet other see counter'",), "inet other see"),
        (("iptables -A FORWARD -d 198.51.100.0/24 -j DROP",), "ip filter FORWARD"),
        (("iptables -t mangle -A FORWARD -p tcp -j MARK --set-xmark 0x100/0x100",), "ip mangle FORWARD"),
        (("iptables -t mangle -A POSTROUTING -m limit --limit 5/s -j LOG",), "ip mangle POSTROUTING"),
    ],
)
def test_it_gives_way_to_rules_of_others(
    namespaces: DataPath, commands: dict[str, Path], kind: str, rules: tuple[str, ...], chain: str
) -> None:
    found = said(namespaces, commands[kind], *rules)
    assert found.startswith("off: other firewall rules are to see all packets")
    assert f"({chain})" in found


@pytest.mark.parametrize("kind", KINDS_OF_RULES)
@pytest.mark.parametrize(
    "rules",
    [
        "",
        f"nft '{FORWARD}'",
        f"nft '{NAT}; add rule ip other in counter'",
        f"nft '{INPUT}; add rule inet other in drop'",
    ],
)
def test_rules_that_see_no_known_connection_anyway_are_no_reason(
    namespaces: DataPath, commands: dict[str, Path], kind: str, rules: str
) -> None:
    """An empty chain is Debian's own /etc/nftables.conf."""
    assert said(namespaces, commands[kind], rules or ":") in NO_REASON


def test_rules_that_come_later_count_and_those_that_went_do_not(
    namespaces: DataPath, commands: dict[str, Path]
) -> None:
    rule = "FORWARD -p udp -j ACCEPT"
    assert said(namespaces, commands["nftables"], later=f"iptables -A {rule}").startswith("off: ")
    assert said(namespaces, commands["nftables"], f"iptables -A {rule}", later=f"iptables -D {rule}") in NO_REASON


def test_an_explicit_setting_keeps_the_fast_path_despite_other_rules(
    namespaces: DataPath, commands: dict[str, Path]
) -> None:
    assert said(namespaces, commands["asked"], "iptables -A FORWARD -j ACCEPT") in NO_REASON

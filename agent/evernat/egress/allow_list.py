# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the record of destinations as a value for router_egress, in YAML or HCL. No I/O."""

from __future__ import annotations

import json
from typing import TYPE_CHECKING

from evernat.egress.decision import CERTIFICATE, FOREIGN_ADDRESS, NETWORK, NO_NAME, UNVERIFIED

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping, Sequence

    from evernat.egress.seen import Row

MAX_NAMES, MAX_NETWORKS = 10_000, 1000  # the limits of router_egress
QUIC = " udp/443"
NOTES = {
    CERTIFICATE: "needs verify: certificate",
    FOREIGN_ADDRESS: "seen at an address that is not its own",
    UNVERIFIED: "an address could not be verified",
    NO_NAME: "sent no name",
}


def render(rows: Iterable[Row], groups: Mapping[str, Sequence[str]], verify: str, hcl: bool = False) -> str:
    """Return the setting. `rows` may come from several nodes, and `groups` has each group's client CIDRs.

    The mode is always monitor, so that pasting the result cannot block traffic. Rows of deleted groups are left out.
    """
    lists = _lists(rows, groups)
    assign = " =" if hcl else ":"
    body = [f'mode{assign} "monitor"', f'verify{assign} "{verify}"', *_allow(lists[""], hcl)]
    blocks = []
    for group, clients in sorted(groups.items()):
        blocks += _block(f'"{group}"', [f"clients{assign} {json.dumps(clients)}", *_allow(lists[group], hcl)], hcl)
    if blocks:
        body += _block("groups", blocks, hcl)
    return "\n".join(_block("router_egress", body, hcl)) + "\n"


def size_problems(rows: Iterable[Row], groups: Iterable[str]) -> list[str]:
    """Return a message for each limit that the rendered setting exceeds."""
    is_network = [same[0].is_network for entries in _lists(rows, groups).values() for same in entries.values()]
    return [
        f"The list has {count} {what}, but the limit is {limit}. {fix}."
        for what, count, limit, fix in (
            ("names", is_network.count(False), MAX_NAMES, "Use wildcards"),
            ("networks", is_network.count(True), MAX_NETWORKS, "Use larger networks"),
        )
        if count > limit
    ]


def _lists(rows: Iterable[Row], groups: Iterable[str]) -> dict[str, dict[str, list[Row]]]:
    """Return the rows to list, by group and entry."""
    lists: dict[str, dict[str, list[Row]]] = {group: {} for group in ("", *groups)}
    for row in rows:
        # QUIC clients fall back to TCP, where the name is checked.
        if row.group in lists and (row.reason == NETWORK or not row.entry.endswith(QUIC)):
            lists[row.group].setdefault(row.entry, []).append(row)
    return lists


def _block(key: str, lines: Iterable[str], hcl: bool) -> list[str]:
    indented = [f"  {line}" for line in lines]
    return [f"{key} = {{", *indented, "}"] if hcl else [f"{key}:", *indented]


def _allow(entries: Mapping[str, Sequence[Row]], hcl: bool) -> Iterator[str]:
    yield "allow = [" if hcl else "allow:" if entries else "allow: []"
    for rows in sorted(entries.values(), key=lambda each: _order(each[0])):
        yield (f'  "{rows[0].entry}", # ' if hcl else f'  - "{rows[0].entry}"  # ') + _comment(rows)
    if hcl:
        yield "]"


def _order(row: Row) -> tuple[bool, list[str]]:
    """Return a key that sorts names by domain, which shows where a wildcard would do, and networks last."""
    return row.is_network, [row.entry] if row.is_network else row.entry.split(".")[::-1]


def _comment(rows: Sequence[Row]) -> str:
    count, latest = sum(row.connections for row in rows), max(rows, key=lambda row: row.last_seen)
    notes = [note for reason, note in NOTES.items() if any(row.reason == reason for row in rows)]
    return "; ".join([f"{count} connection{'' if count == 1 else 's'}, last from {latest.client}", *notes])

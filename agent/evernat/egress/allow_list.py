# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the configured entries, and the destinations that they do not cover, as a value for router_egress. No I/O."""

from __future__ import annotations

import contextlib
import json
from ipaddress import ip_address
from typing import TYPE_CHECKING, NamedTuple

from _evernat_core.egress import WEB_PORTS
from evernat.egress.decision import CERTIFICATE, FOREIGN_ADDRESS, NO_NAME, NOT_LISTED, PREEXISTING, UNVERIFIED
from evernat.egress.policy import parse_name, parse_network

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from evernat.egress.policy import AllowList, Policy
    from evernat.egress.seen import Row

MAX_NAMES, MAX_NETWORKS = 10_000, 1000  # the limits of router_egress
QUIC = " udp/443"
WEB = tuple(f" tcp/{port}" for port in WEB_PORTS)
NOTES = {
    CERTIFICATE: "needs verify: certificate",
    FOREIGN_ADDRESS: "seen at an address that is not its own (if it is, add verify=none)",
    UNVERIFIED: "an address could not be verified",
    NO_NAME: "sent no name",
    PREEXISTING: "opened before the filter was on",
}


class Line(NamedTuple):
    """An entry with the rows that it covers."""

    entry: str
    is_network: bool
    is_new: bool
    rows: list[Row]

    @property
    def is_unidentified(self) -> bool:
        """Whether the entry is only a comment. A web server's address would allow every site that it hosts."""
        is_old = all(row.reason == PREEXISTING for row in self.rows)
        return self.is_new and self.is_network and (self.entry.endswith(WEB) or is_old)


def render(rows: Iterable[Row], policy: Policy, hcl: bool = False) -> str:
    """Return the setting in YAML or HCL. `rows` may come from several nodes.

    The mode is always monitor, so that pasting the result cannot block traffic. Rows of deleted groups are left out.
    """
    lists = _lists(rows, policy)
    assign = " =" if hcl else ":"
    body = [f'mode{assign} "monitor"', f'verify{assign} "{policy.verify}"', *_allow(lists[""], hcl)]
    blocks = []
    for group, clients in sorted(policy.groups.items()):
        blocks += _block(f'"{group}"', [f"clients{assign} {json.dumps(clients)}", *_allow(lists[group], hcl)], hcl)
    if blocks:
        body += _block("groups", blocks, hcl)
    return "\n".join(_block("router_egress", body, hcl)) + "\n"


def problems(rows: Iterable[Row], policy: Policy) -> Iterator[str]:
    """Yield a message for each limit that the rendered setting exceeds, and for what it leaves out."""
    lines = [line for each in _lists(rows, policy).values() for line in each]
    is_network = [line.is_network for line in lines if not line.is_unidentified]
    for what, count, limit, fix in (
        ("names", is_network.count(False), MAX_NAMES, "Use wildcards"),
        ("networks", is_network.count(True), MAX_NETWORKS, "Use larger networks"),
    ):
        if count > limit:
            yield f"The list has {count} {what}, but the limit is {limit}. {fix}."
    if len(lines) > len(is_network):
        yield "Unidentified destinations are commented out. List their names, or enforcement will refuse them."


def _lists(rows: Iterable[Row], policy: Policy) -> dict[str, list[Line]]:
    """Return the sorted lines of each group."""
    lists = {"": {}, **{each.group: _configured(each) for each in policy.lists}}
    for row in rows:
        with contextlib.suppress(ValueError):  # a damaged row
            if covering := next(_covering(row, policy), None):
                lists[covering[0]][covering[1]].rows.append(row)
            # QUIC clients fall back to TCP, where the name is checked.
            elif row.group in lists and not row.entry.endswith(QUIC):
                lists[row.group].setdefault(row.entry, Line(row.entry, row.is_network, True, [])).rows.append(row)
    unique = {group: {line.entry: line for line in lines.values()} for group, lines in lists.items()}
    return {group: sorted(lines.values(), key=_order) for group, lines in unique.items()}


def _configured(allowed: AllowList) -> dict[str, Line]:
    """Return the line of each entry. A domain and its wildcard share one, with a leading dot."""
    lines = {entry: Line(entry, False, False, []) for entry in allowed.names}
    for entry in allowed.names:
        if f"*.{entry}" in lines and not entry.startswith("*."):
            lines[entry] = lines[f"*.{entry}"] = Line(f".{entry}", False, False, [])
    return {**lines, **{entry: Line(entry, True, False, []) for entry in allowed.networks}}


def _covering(row: Row, policy: Policy) -> Iterator[tuple[str, str]]:
    """Yield the group and text of the configured entries that allow a row's destination."""
    lists = policy.for_client(ip_address(row.client).packed).lists
    if row.is_network:
        cidr, protocol, ports = parse_network(row.entry)
        for each in lists:
            if entry := each.network_entry(cidr.network_address, protocol, ports.start):
                yield each.group, entry
        return
    name, used = parse_name(row.entry)
    for port in used.ports[:1] or WEB_PORTS:  # a row does not say which web port was used
        for each in lists:
            for pattern, service in () if used.protocol else each.matching(name, port):
                if used.ports or not service.ports or row.reason != NOT_LISTED:
                    yield each.group, f"{pattern}{service}"
            for pattern, service in each.resolved:
                if used.ports and (pattern, service.protocol) == (name, used.protocol or "tcp") and service.has(port):
                    yield each.group, f"{pattern}{service}"


def _block(key: str, lines: Iterable[str], hcl: bool) -> list[str]:
    indented = [f"  {line}" for line in lines]
    return [f"{key} = {{", *indented, "}"] if hcl else [f"{key}:", *indented]


def _allow(lines: Sequence[Line], hcl: bool) -> Iterator[str]:
    yield "allow = [" if hcl else "allow: []" if all(line.is_unidentified for line in lines) else "allow:"
    for line in lines:
        item = f'"{line.entry}",' if hcl else f'- "{line.entry}" '
        yield f"  {'# ' if line.is_unidentified else ''}{item} # {_comment(line)}"
    if hcl:
        yield "]"


def _order(line: Line) -> tuple[bool, list[str]]:
    """Return a key that sorts names by domain, which shows where a wildcard would do, and networks last."""
    return line.is_network, [*(() if line.is_network else parse_name(line.entry)[0].split(".")[::-1]), line.entry]


def _comment(line: Line) -> str:
    rows = line.rows
    if not rows:
        return "unused"
    count, latest = sum(row.connections for row in rows), max(rows, key=lambda row: row.last_seen)
    state = "unidentified: " if line.is_unidentified else "new: " if line.is_new else ""
    notes = [note for reason, note in NOTES.items() if any(row.reason == reason for row in rows)]
    return "; ".join([f"{state}{count} connection{'' if count == 1 else 's'}, last from {latest.client}", *notes])

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derive the NAT64 translator's problems from a snapshot. No I/O."""

from __future__ import annotations

from evernat.health.catalog import NAT64, NAT64_DOWN, Trouble
from evernat.pacemaker import names

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

    from evernat.health.snapshot import Snapshot


def find(snapshot: Snapshot) -> Iterator[Trouble]:
    own, pair = snapshot.nat64, snapshot.cluster
    for name in pair.hosts if pair else ():
        if pair and name != snapshot.name and _is_down(snapshot, name):
            yield _down(name, "", is_active=name == pair.holder)
    if own and own.problem:
        yield _down(snapshot.name, own.problem, is_active=snapshot.here)
    elif own and own.is_unstable:
        message = f"the NAT64 translator on {snapshot.name or 'this node'} has failed repeatedly"
        trouble = Trouble(NAT64, snapshot.name, message, "see journalctl -u evernat-nat64 on that node for the cause")
        trouble.passes = True
        yield trouble


def would_be_lost(snapshot: Snapshot, standby: str) -> bool:
    """Return whether a switchover to this standby would interrupt NAT64, which it cannot if that is down already."""
    return _is_down(snapshot, standby) and not (snapshot.cluster and _is_down(snapshot, snapshot.cluster.holder))


def _is_down(snapshot: Snapshot, name: str) -> bool:
    if name == snapshot.name:
        return bool(snapshot.nat64 and snapshot.nat64.problem)
    host = snapshot.cluster.hosts.get(name) if snapshot.cluster else None
    return host is not None and host.online and host.watches and host.attributes.get(names.NAT64_DOWN) == "1"


def _down(name: str, cause: str, is_active: bool) -> Trouble:
    message = f"NAT64 is down on {name or 'this node'}{f' ({cause})' if cause else ''}"
    if is_active:
        trouble = Trouble(NAT64_DOWN, name, message, harm="IPv6 clients cannot reach IPv4 servers")
    else:
        trouble = Trouble(NAT64, name, message, harm="after a failover to it, IPv6 clients would have no NAT")
    trouble.passes = True  # the watcher repairs it, or switches over
    return trouble

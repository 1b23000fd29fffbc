# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the revisions of the NAT settings on the nodes of a service. Used by checks/outdated.py; no I/O.

A node is *behind* if a peer has different settings that were applied later. That is normal while a change reaches the
nodes one after the other, so it only delays a failback. A node has *missed* a change if it booted after the peer got
it, as an instance from an old image does. No rollout is about to fix that.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from collections.abc import Mapping

ROLLOUT_SECONDS = 1800.0  # time for a change to reach all nodes, for example in several runs with --limit
ATTRIBUTE_PATTERN = re.compile(r'host="([^"]+)" value="(\w+):(\d+):(\d+)"')


class Revision(NamedTuple):
    """A hash of a node's settings, and when they were applied and the node booted, in seconds since the epoch."""

    digest: str
    applied: int
    booted: int

    def as_attribute(self) -> str:
        return f"{self.digest}:{self.applied}:{self.booted}"

    def is_behind(self, peer: Revision) -> bool:
        return self.digest != peer.digest and self.applied < peer.applied

    def has_missed(self, peer: Revision) -> bool:
        return self.is_behind(peer) and peer.applied < self.booted


def parse(output: str) -> dict[str, Revision]:
    """Return each node's revision from the output of `attrd_updater --query --all`."""
    found = ATTRIBUTE_PATTERN.findall(output)
    return {node: Revision(digest, int(applied), int(booted)) for node, digest, applied, booted in found}


def outdated(revisions: Mapping[str, Revision], now: float) -> list[str]:
    """Return the nodes that have missed a change, or have been behind for longer than a rollout takes."""
    return sorted(
        node
        for node, own in revisions.items()
        if any(
            own.has_missed(peer) or (own.is_behind(peer) and now - peer.applied > ROLLOUT_SECONDS)
            for peer in revisions.values()
        )
    )

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Two sets of answers to what AWS does not document, shared by the emulator and the simulation.

The simulation runs without the lab's dependencies, so this module imports only the standard library.
"""

from __future__ import annotations

from typing import NamedTuple


class Profile(NamedTuple):
    """How EC2 behaves. Delays come on top of those that a test or benchmark sets itself."""

    # AssociateAddress with AllowReassociation=false, for the place where the address already is, fails with
    # Resource.AlreadyAssociated.
    refuses_repeated_association: bool = False
    # DisassociateAddress of an association that has ended succeeds, instead of InvalidAssociationID.NotFound.
    ignores_stale_disassociation: bool = False
    # The duration of each mutating EC2 call, dry runs included. The change is made at its end.
    write_seconds: float = 0.0
    # A new association carries a flow this long after the flow has left the previous one. Its packets are lost
    # in between.
    move_gap_seconds: float = 0.0
    # Each flow sees a changed association after a delay of its own, from 0 to this.
    flow_spread_seconds: float = 0.0
    # One in this many idle HTTP connections ends without a FIN or reset. The simulation has no connections.
    vanish_every: int = 0


PROFILES = {
    "default": Profile(),
    "adverse": Profile(
        refuses_repeated_association=True,
        ignores_stale_disassociation=True,
        write_seconds=1.0,
        move_gap_seconds=1.0,
        flow_spread_seconds=2.0,
        vanish_every=3,
    ),
}

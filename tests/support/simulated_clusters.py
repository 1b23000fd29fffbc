# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The topologies and interrupted moves that several simulation tests share."""

from __future__ import annotations

from tests.simulation import rules
from tests.simulation.scenario import FOREVER, NO_MARKS, Fault

TOPOLOGIES = {"single-AZ": {}, "two AZs": {"services": "ab"}, "three AZs": {"nodes": "abc", "services": "abc"}}
ROUTE_REFUSED = Fault("api", "b", 10, failure="refused", action="ReplaceRoute", once=True), Fault("crash")
# name: (faults, the most seconds of downtime, the rule that version 0.4.0 breaks)
INTERRUPTED_MOVES = {
    "a route is refused": (ROUTE_REFUSED, 4, rules.NO_NAT_ROUTE),
    "the standby dies after freeing the address": (
        (
            NO_MARKS,
            Fault("pause", seconds=12),
            Fault("nothing", after=6),
            Fault("crash", "b", after="DisassociateAddress"),
        ),
        13,
        rules.NO_NAT_UNASSOCIATED,
    ),
    "the standby dies after its first write": (
        (Fault("pause", seconds=5), Fault("crash", "b", after="DisassociateAddress")),
        8,
        rules.NO_NAT_UNASSOCIATED,
    ),
    "the standby takes over and dies": (
        (Fault("pause", seconds=5), Fault("crash", "b", after="ReplaceRoute")),
        17,
        rules.NO_NAT_INACTIVE,
    ),
    "a switchover during an outage": (
        (Fault("api", "ab", 200, failure="unavailable"), Fault("switchover")),
        0,
        rules.NEEDLESS_DOWNTIME,
    ),
    "a switchover is refused": (
        (Fault("api", "b", 20, failure="refused", action="AssociateAddress"), Fault("switchover")),
        0,
        rules.NEEDLESS_DOWNTIME,
    ),
    "a switchover is killed during an outage": (
        (Fault("api", "ab", FOREVER, failure="unavailable"), Fault("switchover"), Fault("kill agent", "b", after=3)),
        0,
        rules.NO_NAT_INACTIVE,
    ),
    "a monitor is killed during an outage": (
        (Fault("api", "ab", FOREVER, failure="unreachable"), Fault("kill agent")),
        2,
        rules.NO_NAT_INACTIVE,
    ),
    "only the primary addresses reply": ((Fault("corosync partition", seconds=130),), 0, rules.TAKEN_FROM_HEALTHY),
}

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The OCF agent ocf:evernat:eip, which keeps an Elastic IP and its clients' routes on one node of a cluster.

Pacemaker runs each action in a new process, so actions import only what they need. The resource counts as running if
the local kernel has the private address behind the Elastic IP and routes client traffic through it. The monitor and
stop actions never call EC2.
"""

from __future__ import annotations

from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Action, Agent, Call
from evernat.resources.eip.settings import Settings
from evernat.resources.monitor import monitor as monitor_link
from evernat.resources.monitor import reload_agent


def start(call: Call) -> int:
    """Make this node active. To save time, ping the peer and query EC2 while the other modules are imported."""
    from evernat.resources import guard
    from evernat.util.prefetch import Prefetch

    peer_answers = Prefetch(lambda: guard.answers(call.settings))  # whether an active peer replies to pings
    from evernat.resources.eip.dependencies import Dependencies

    deps = Dependencies(call.settings, peer_answers)
    deps.elastic_ip.prefetch_description()
    from evernat.resources import start as common_start  # slow import, overlaps with the prefetches
    from evernat.resources.eip.mover import EipMover

    return common_start.start(call, deps, EipMover)


def monitor(call: Call) -> int:
    """Clean up after a recent switchover, then run the monitor shared with the `eni` agent."""
    if not call.is_probe:
        from evernat.resources.eip import cleanup, rollback

        cleanup.clear(call)
        rollback.on_source(call)
    return monitor_link(call)


def stop(call: Call) -> int:
    """Stop NAT locally. The Elastic IP stays associated until the peer's start takes it."""
    from evernat.resources import stop as common_stop
    from evernat.resources.eip import mirror, rollback

    # A switchover mirrors client packets to the peer. Turn that off for this Elastic IP's packet mark (fwmark).
    code = common_stop.stop(call, lambda _served: mirror.disable(call.settings.mark))
    rollback.after_stop(call)
    return code


def migrate_to(call: Call) -> int:
    from evernat.resources.eip import migrate

    return migrate.migrate_to(call)


def migrate_from(call: Call) -> int:
    from evernat.resources.eip import rollback

    rollback.prepare(call)  # before the slow import, during which this action may be killed
    from evernat.resources.eip import migrate

    return migrate.migrate_from(call)


def validate_all(call: Call) -> int:
    """Check this node and its IAM permissions at level 10. Level 0, the parameter syntax, precedes every action."""
    if call.check_level >= 10:
        from evernat.resources.eip import validate

        return validate.validate(call)
    return ocf.OCF_SUCCESS


AGENT = Agent(
    name="eip",
    shortdesc="Moves an AWS Elastic IP and its clients' default routes to the active node",
    longdesc="""Keeps an Elastic IP, and the default routes of its clients' route tables, on exactly one node of a
cluster. The nodes may be in two Availability Zones, each with its own network interface. The association in EC2 decides
which node has the Elastic IP, and the routes follow it. The agent never takes the Elastic IP from a node that still
answers pings or has claimed it with a tag. A monitor checks only the local node and does not call AWS.""",
    settings=Settings,
    actions=[
        Action("start", 180, start),
        Action("stop", 60, stop),
        Action("monitor", 20, monitor, interval=5),
        Action("migrate_to", 20, migrate_to),
        Action("migrate_from", 180, migrate_from),
        Action("reload-agent", 20, reload_agent),
        Action("validate-all", 60, validate_all),
    ],
)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The OCF agent ocf:evernat:eni, which keeps a floating Elastic Network Interface (ENI) on one node of a cluster.

The resource counts as running if IP forwarding is on and the interface with the ENI's MAC address is up and configured
(address, routes, routing rules and SNAT). The monitor action never calls EC2; start and stop do.

Each action imports only what it needs, because Pacemaker starts a new process for it.
"""

from __future__ import annotations

from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Action, Agent, Call
from evernat.resources.eni.settings import Settings
from evernat.resources.monitor import monitor, reload_agent


def start(call: Call) -> int:
    """Make this node active. To save time, ping the peer and query membership while the other modules are imported."""
    from evernat.pacemaker.commands import sees_others
    from evernat.resources import guard
    from evernat.util.prefetch import Prefetch

    # guard.answers() returns whether the peer is active; sees_others() whether another node is a cluster member.
    peer_answers, peer_is_member = Prefetch(lambda: guard.answers(call.settings)), Prefetch(sees_others)
    from evernat.resources.dependencies import Dependencies

    deps = Dependencies(call.settings, peer_answers)
    deps.sees_others = peer_is_member
    from evernat.resources import start as common_start  # slow import, overlaps with the prefetches
    from evernat.resources.eni.mover import EniMover

    return common_start.start(call, deps, EniMover)


def stop(call: Call) -> int:
    from evernat.resources.eni import stop as eni_stop

    return eni_stop.stop(call)


def validate_all(call: Call) -> int:
    """Check this node and its IAM permissions if OCF_CHECK_LEVEL is 10 or more. All actions check parameter syntax."""
    if call.check_level >= 10:
        from evernat.resources.eni import validate

        return validate.validate(call)
    return ocf.OCF_SUCCESS


AGENT = Agent(
    name="eni",
    shortdesc="Moves an AWS Elastic Network Interface to the active node",
    longdesc="""Keeps an Elastic Network Interface (ENI), and with it its private address, MAC, Elastic IP and the
routes that target it, on exactly one node of a cluster. The attachment in EC2 decides which node has the ENI. The agent
removes only the attachment that it has read, and attaches only a free ENI. It never takes the ENI from a node that
still answers on its address. A monitor checks only the local node and does not call AWS.""",
    settings=Settings,
    actions=[
        Action("start", 180, start),
        Action("stop", 60, stop),
        Action("monitor", 20, monitor, interval=5),
        Action("reload-agent", 20, reload_agent),
        Action("validate-all", 60, validate_all),
    ],
)

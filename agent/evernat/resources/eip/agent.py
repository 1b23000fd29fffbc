# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The OCF agent ocf:evernat:eip: keeps one Elastic IP and its clients' routes on one host of a cluster.

Running means, by the kernel of this host alone: the Elastic IP's private address is here, and the clients' packets are
led to it. monitor and stop never ask EC2.
"""

from __future__ import annotations

from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Action, Agent, Call
from evernat.resources.eip.settings import Settings
from evernat.resources.monitor import monitor as monitor_link
from evernat.resources.monitor import reload_agent


def start(call: Call) -> int:
    from evernat.resources import guard
    from evernat.util.prefetch import Prefetch

    answers = Prefetch(lambda: guard.answers(call.settings))
    from evernat.resources.eip.dependencies import Dependencies

    tools = Dependencies(call.settings, answers)
    tools.elastic_ip.prefetch_description()
    from evernat.resources import start as common_start  # takes a while to load
    from evernat.resources.eip.mover import EipMover

    return common_start.start(call, tools, EipMover)


def monitor(call: Call) -> int:
    """As the agent eni does. After a planned move, what is left of it is cleared away."""
    if not call.is_probe:
        from evernat.resources.eip import cleanup

        cleanup.clear(call)
    return monitor_link(call)


def stop(call: Call) -> int:
    """Out of service here. The other host takes the Elastic IP from wherever it leads to."""
    from evernat.resources import stop as common_stop
    from evernat.resources.eip import mirror

    return common_stop.stop(call, lambda _served: mirror.disable(call.settings.mark))


def migrate_to(call: Call) -> int:
    from evernat.resources.eip import migrate

    return migrate.migrate_to(call)


def migrate_from(call: Call) -> int:
    from evernat.resources.eip import migrate

    return migrate.migrate_from(call)


def validate_all(call: Call) -> int:
    """Level 0: the parameters' syntax, checked before any action. Level 10: this host, and the role's rights."""
    if call.check_level >= 10:
        from evernat.resources.eip import validate

        return validate.validate(call)
    return ocf.OCF_SUCCESS


AGENT = Agent(
    name="eip",
    shortdesc="Moves an AWS Elastic IP and its clients' default routes to the host that runs it",
    longdesc="""Keeps an Elastic IP, and the default routes of its clients' route tables, on exactly one host of a
cluster. The hosts may stand in two availability zones, each with a network interface of its own for this. EC2's
association decides which host has the Elastic IP. The agent ends only the association that it has read, takes only a
free Elastic IP, and writes routes only while it has it. It never takes the Elastic IP from a host that still answers,
or that tells EC2 that it serves. A monitor reads this host only, and does not call AWS.""",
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

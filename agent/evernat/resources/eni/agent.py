# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The OCF agent ocf:evernat:eni: keeps one Elastic Network Interface (ENI) on one host of a cluster.

Running means, by the kernel of this host alone: a link with the interface's MAC is here, up, addressed, with its
routes, rules and SNAT, and the host forwards. monitor never asks EC2. start and stop do, and are loaded only then.
"""

from __future__ import annotations

from evernat.pacemaker import ocf
from evernat.pacemaker.ocf import Action, Agent, Call
from evernat.resources.eni.settings import Settings
from evernat.resources.monitor import monitor, reload_agent


def start(call: Call) -> int:
    from evernat.pacemaker.commands import sees_others
    from evernat.resources import guard
    from evernat.util.prefetch import Prefetch

    answers, others = Prefetch(lambda: guard.answers(call.settings)), Prefetch(sees_others)
    from evernat.resources.dependencies import Dependencies

    tools = Dependencies(call.settings, answers)
    tools.sees_others = others
    from evernat.resources import start as common_start  # takes a while to load
    from evernat.resources.eni.mover import EniMover

    return common_start.start(call, tools, EniMover)


def stop(call: Call) -> int:
    from evernat.resources.eni import stop as eni_stop

    return eni_stop.stop(call)


def validate_all(call: Call) -> int:
    """Level 0: the parameters' syntax, checked before any action. Level 10: this host, and the role's rights."""
    if call.check_level >= 10:
        from evernat.resources.eni import validate

        return validate.validate(call)
    return ocf.OCF_SUCCESS


AGENT = Agent(
    name="eni",
    shortdesc="Moves an AWS Elastic Network Interface to the host that runs it",
    longdesc="""Keeps an Elastic Network Interface (ENI), and with it its private address, MAC, Elastic IP and the
routes that name it, on exactly one host of a cluster. EC2's attachment decides which host
has the ENI. The agent ends only the attachment that it has read, and attaches only a free ENI. It never takes the ENI
from a host that still answers on its address. A monitor reads this host only, and does not call AWS.""",
    settings=Settings,
    actions=[
        Action("start", 180, start),
        Action("stop", 60, stop),
        Action("monitor", 20, monitor, interval=5),
        Action("reload-agent", 20, reload_agent),
        Action("validate-all", 60, validate_all),
    ],
)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Dispatch `python3 -I -S LIBRARY COMMAND [ARGUMENT...]` to the module that implements the command.

LIBRARY is the directory in which this program is installed. Only the command's module is imported, because Pacemaker
runs each monitor action in a new process, every few seconds.
"""

from __future__ import annotations

import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from types import ModuleType


def _agent(module: ModuleType) -> int:
    """Run the module's OCF resource agent."""
    return int(module.AGENT.main(sys.argv[2:]))


def _with_arguments(module: ModuleType) -> int:
    return int(module.main(sys.argv[2:]))


def _without_arguments(module: ModuleType) -> int:
    return int(module.main())


# Maps each command to its module in this package, and to the function that calls that module.
COMMANDS: dict[str, tuple[str, Callable[[ModuleType], int]]] = {
    # Run by Pacemaker.
    "eni": ("resources.eni.agent", _agent),
    "eip": ("resources.eip.agent", _agent),
    "watch": ("watcher.agent", _agent),
    "gone": ("pacemaker.fence_agent", lambda module: module.main(sys.argv[2:], sys.stdin)),
    # Run by users.
    "egress": ("cli.egress", _with_arguments),
    "events": ("cli.events", _with_arguments),
    "measure": ("cli.measure.command", _with_arguments),
    "move": ("cli.move", _with_arguments),
    "patch": ("cli.patch", _with_arguments),
    "top": ("cli.top", _with_arguments),
    "trace": ("cli.trace", _with_arguments),
    # Run by systemd units and the package manager.
    "alone": ("lifecycle.lone_start", _without_arguments),
    "attach": ("lifecycle.attach", _without_arguments),
    "cloud-init": ("lifecycle.cloud_init", _without_arguments),
    "cloudwatch": ("cli.cloudwatch", _with_arguments),
    "deliver": ("events.delivery", lambda module: module.deliver()),
    "egress-daemon": ("egress.daemon", _without_arguments),
    "egress-revoke": ("egress.revocation", _without_arguments),
    "group": ("lifecycle.autoscaling", _with_arguments),
    "handover": ("lifecycle.handover", _without_arguments),
    "look": ("cli.collect", _with_arguments),
    "patching": ("patching.loop", _without_arguments),
    "policy": ("lifecycle.policy_rc", _with_arguments),
    "recover": ("lifecycle.recovery", _without_arguments),
    "updates": ("cli.updates", _with_arguments),
}


def _alert() -> int:
    """Report one of Pacemaker's events. After a failed stop, do not wait for the timer to begin the recovery."""
    from evernat.events import alert

    code = alert.handle_alert(os.environ)
    if alert.is_failed_stop(os.environ):
        from evernat.lifecycle import recovery

        recovery.main()
    return code


def main() -> int:
    """Run the command in `sys.argv` and return its exit code."""
    name = sys.argv[1] if len(sys.argv) > 1 else ""
    if name in COMMANDS:
        module, call = COMMANDS[name]
        return call(__import__(f"evernat.{module}", fromlist=["__name__"]))  # importlib would be one more import
    if not name and "CRM_alert_kind" in os.environ:  # Pacemaker runs an alert agent without arguments
        return _alert()
    from evernat.cli import status  # also handles metrics, help, version and unknown commands

    return status.main(sys.argv[1:])

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry of the agents (`python3 -I -S FOLDER eni|eip|watch ACTION`) and of the command `evernat`.

Programs of the hosts' call the command, too: gone, alone, attach, group, handover, policy and deliver.
"""

from __future__ import annotations

import os
import sys

AGENTS = {"eni": "eni.agent", "eip": "eip.agent", "watch": "watcher.agent"}
VERBS = (
    "cloudwatch",
    "events",
    "look",
    "measure",
    "move",
    "top",
    "trace",
    "updates",
)  # of the command, beside those of status.py


def main() -> int:
    """Each program loads its own modules only: a monitor is a new process every few seconds."""
    name, arguments = (sys.argv[1] if len(sys.argv) > 1 else ""), sys.argv[2:]
    if name in AGENTS:
        return int(__import__(AGENTS[name], fromlist=["AGENT"]).AGENT.main(arguments))
    if name in VERBS:
        return int(__import__(f"command.{name}", fromlist=["main"]).main(arguments))
    if name == "gone":
        from evernat.pacemaker import fence_agent

        return fence_agent.main(arguments, sys.stdin)
    if name == "alone":
        from evernat.lifecycle import lone_start

        return lone_start.main()
    if name == "attach":
        from evernat.lifecycle import attach

        return attach.main()
    if name == "group":
        from evernat.lifecycle import autoscaling

        return autoscaling.main(arguments)
    if name == "handover":
        from evernat.lifecycle import handover

        return handover.main()
    if name == "policy":
        from evernat.lifecycle import policy_rc

        return policy_rc.main(arguments)
    if name == "deliver":
        from evernat.events import delivery

        return delivery.deliver()
    if not name and "CRM_alert_kind" in os.environ:  # Pacemaker runs an alert agent without arguments
        from evernat.events import alert

        return alert.tell(os.environ)
    from evernat.cli import status

    return status.main(sys.argv[1:])


if __name__ == "__main__":
    code = main()
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(code)  # Python's own way out takes 10 ms more, and the other host's start waits for a stop

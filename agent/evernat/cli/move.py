# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat move`: switch client traffic over to another node. The command can be run on any node.

It moves the floating ENI that the nodes share or, with Elastic IP failover, one or more "services". A service is an
Elastic IP for egress, with the routes of its clients.

move_plan.py decides, move_steps.py acts, move_downtime.py measures, and move_report.py words the result.
"""

from __future__ import annotations

import json
import os
import signal
import sys
from typing import TYPE_CHECKING

from evernat.cli import move_plan, move_report, move_steps, option_parser, usage
from evernat.cli.move_plan import Move, Options, Refused
from evernat.health import collector
from evernat.util.deadline import Deadline

if TYPE_CHECKING:
    from collections.abc import Sequence

    from evernat.health.snapshot import Snapshot


USAGE = """usage: evernat move [HOST | --from HOST] [--service NAME] [--check] [--json] [--timeout SECONDS]
  evernat move                 fail back to the preferred nodes; with a floating ENI, switch over to the standby
  evernat move nat-b           switch everything over to nat-b
  evernat move --from nat-a    drain nat-a
  --service NAME               move only the egress IP whose preferred node is NAME
  --check                      dry run: show what would move
Exit code: 0 done or nothing to do, 1 refused or failed, 2 failed and no NAT, 3 wrong arguments. Requires root.
"""
DONE, NOT_MOVED, NO_ACTIVE_NODE, USAGE_ERROR = 0, 1, 2, 3  # exit codes


def main(arguments: Sequence[str]) -> int:
    options = _options(arguments)
    if options is None:
        return usage.help_or_problem(arguments, USAGE)
    if os.geteuid() != 0:
        sys.stderr.write("Only root may start a switchover. Run: sudo evernat move\n")
        return USAGE_ERROR
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    planned: list[Move] = []
    refused = suggested = ""
    try:
        snapshots = _read_when_idle()
        planned = _choose(snapshots, options)
        suggested = "" if planned else move_plan.suggest_drain(snapshots, options)
        if not options.checks:
            move_steps.send_connections(planned)
            for move in planned:
                move_steps.switch_over(move, Deadline(options.seconds))
    except Refused as error:
        refused = f"Nothing was changed: {error}"
    except KeyboardInterrupt:
        refused = "Interrupted: the switchover request was withdrawn. evernat status shows the active node."
    text = [refused] if refused else move_report.report_lines(planned, options, suggested)
    code = NOT_MOVED if refused else exit_code(planned, options.checks)
    if options.as_json:
        report = {
            "moves": [move.as_data() for move in planned],
            "refused": refused,
            "text": move_report.as_paragraph(text),
        }
        print(json.dumps({**report, "suggested_from": suggested}))
    else:
        print("\n".join(text), file=sys.stderr if code else sys.stdout)
    return code


def exit_code(planned: Sequence[Move], checks: bool) -> int:
    if not all(move.holder for move in planned):
        return NO_ACTIVE_NODE
    return DONE if checks or all(move.holder == move.new and not move.is_incomplete for move in planned) else NOT_MOVED


def _options(arguments: Sequence[str]) -> Options | None:
    """Parse the arguments. Return None if they are invalid."""
    options = Options()
    names = {"--check": "checks", "--json": "as_json", "--from": "old", "--service": "service", "--timeout": "seconds"}
    if not option_parser.parse_into(options, arguments, names, positional="to"):
        return None
    return options if options.seconds > 0 and not (options.to and options.old) else None


def _read_when_idle() -> Sequence[Snapshot]:
    """Return the state of each service once Pacemaker is idle. Raises Refused."""
    if not move_steps.wait_until_idle():
        raise Refused(
            f"Pacemaker was still busy after {move_steps.IDLE_TIMEOUT} s: crm_mon -1rf shows its pending actions."
        )
    return collector.take(is_root=True)


def _choose(snapshots: Sequence[Snapshot], options: Options) -> list[Move]:
    """Plan the switchovers and check their preconditions. Raises Refused."""
    planned = move_plan.plan(snapshots, options)
    found = dict.fromkeys(
        text for move in planned for text in move_plan.find_blockers(move, is_drain=bool(options.old))
    )
    if found:
        raise Refused(" ".join(f"{text}." for text in found))
    return planned

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat help`, `evernat --version`, and the error messages for unknown commands and options."""

from __future__ import annotations

import re
import sys

from evernat import __version__

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence


DONE, USAGE_ERROR = 0, 3  # exit codes, as in `evernat status`
COMMANDS = {
    "status": ("[--json]", "show the active and standby nodes, and each problem with its fix"),
    "metrics": ("[FILE]", "write Prometheus metrics to standard output or to FILE"),
    "move": ("", "switch over to another node (evernat move --help)"),
    "trace": ("[URL]", "test a client connection to URL (default: EC2), and report what blocks it"),
    "top": ("", "show which clients and destinations have the most traffic (evernat top --help)"),
    "egress": ("list", "print the destinations of clients as an allow list (evernat egress --help)"),
    "events": ("[--test]", "show where events are sent; --test sends one now"),
    "patch": ("--now", "patch all nodes now, as in the maintenance window"),
    "measure": ("", "measure how long AWS takes to move the ENI or Elastic IP; without options, change nothing"),
    "version": ("", "show the release"),
}
# The words of the playbooks and the manual.
SYNONYMS = {
    **dict.fromkeys(("switchover", "failover", "failback", "drain"), "move"),
    **dict.fromkeys(("verify", "health", "check"), "status"),
    **dict.fromkeys(("upgrade", "update"), "patch"),
}
USAGE_LINES = [f"evernat {f'{name} {options}':17} {text}" for name, (options, text) in COMMANDS.items()]
USAGE = "usage: {}\nExit code of status: 0 healthy, 1 warning, 2 critical, 3 unknown. Requires root.\n".format(
    "\n       ".join(USAGE_LINES)
)


def main(arguments: Sequence[str]) -> int:
    """Handle a command line that no subcommand accepted: print help, the version or an error."""
    name = arguments[0] if arguments else ""
    if name == "help" or asks_for_help(arguments):
        sys.stdout.write(USAGE)
        return DONE
    if name in ("--version", "-V", "version"):
        print(f"evernat.aws {__version__}")
        return DONE
    sys.stderr.write(f"{_problem(name, arguments[1:])}{USAGE}")
    return USAGE_ERROR


def asks_for_help(arguments: Sequence[str]) -> bool:
    return "--help" in arguments or "-h" in arguments


def help_or_problem(arguments: Sequence[str], text: str) -> int:
    """Print a subcommand's usage `text`, as help or after invalid options. Return the exit code."""
    if asks_for_help(arguments):
        sys.stdout.write(text)
        return DONE
    known = re.findall(r"(?<!\S)\[?(--?\w[\w-]*)", text)
    wrong = next((each for each in arguments if each.startswith("-") and each.partition("=")[0] not in known), "")
    name = wrong.partition("=")[0]
    sys.stderr.write(f"There is no option '{name}'.{_suggestion(name, known)}\n\n{text}" if wrong else text)
    return USAGE_ERROR


def _suggestion(name: str, known: Iterable[str], prefix: str = "") -> str:
    import difflib

    nearest = difflib.get_close_matches(name.lower(), known, n=1, cutoff=0.5)
    return f" Did you mean: {prefix}{nearest[0]}" if nearest else ""


def _problem(name: str, options: Sequence[str]) -> str:
    if not name:
        return ""
    if name in COMMANDS:
        return f"evernat {name} does not take '{' '.join(options)}'.\n\n"
    meant = SYNONYMS.get(name.lower(), name)
    return f"There is no command '{name}'.{_suggestion(meant, COMMANDS, 'evernat ')}\n\n"

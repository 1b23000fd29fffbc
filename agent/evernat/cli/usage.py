# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""`evernat help` and `evernat --version`, and what is said of a command that there is not."""

from __future__ import annotations

import re
import sys

from evernat import __version__

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence


DONE, WRONG = 0, 3  # exit codes, as those of `evernat status`
COMMANDS = {
    "status": ("[--json]", "show who serves the interface, who could take over, and all troubles"),
    "metrics": ("[FILE]", "write the same as metrics for Prometheus, to standard output or into FILE"),
    "move": ("", "move the interface, or a service, to the other host (evernat move --help)"),
    "trace": ("[URL]", "connect to URL (by default EC2) the way a client does, and say who keeps that back"),
    "top": ("", "show which clients and destinations have the most traffic (evernat top --help)"),
    "events": ("[--test]", "show where events are sent; --test sends one now"),
    "measure": ("", "measure how long AWS takes to move the interface; without options, change nothing"),
    "version": ("", "show the release"),
}
LINES = [f"evernat {f'{name} {options}':17} {text}" for name, (options, text) in COMMANDS.items()]
USAGE = "usage: {}\nExit code of status: 0 no trouble, 1 warning, 2 critical, 3 unknown. It needs root.\n".format(
    "\n       ".join(LINES)
)


def main(arguments: Sequence[str]) -> int:
    """What no other program of the command has taken."""
    name = arguments[0] if arguments else ""
    if name in ("-h", "--help", "help"):
        sys.stdout.write(USAGE)
        return DONE
    if name in ("--version", "-V", "version"):
        print(f"evernat.aws {__version__}")
        return DONE
    sys.stderr.write(f"{_problem(name, arguments[1:])}{USAGE}")
    return WRONG


def help_or_problem(arguments: Sequence[str], text: str) -> int:
    """For a command whose options were not understood, or that was asked for help. text: its usage."""
    if "--help" in arguments or "-h" in arguments:
        sys.stdout.write(text)
        return DONE
    known = re.findall(r"(?<!\S)\[?(--?\w[\w-]*)", text)
    wrong = next((each for each in arguments if each.startswith("-") and each.partition("=")[0] not in known), "")
    name = wrong.partition("=")[0]
    sys.stderr.write(f"There is no option '{name}'.{_meant(name, known)}\n\n{text}" if wrong else text)
    return WRONG


def _meant(name: str, known: Iterable[str], begin: str = "") -> str:
    import difflib

    nearest = difflib.get_close_matches(name.lower(), known, n=1, cutoff=0.5)
    return f" Did you mean: {begin}{nearest[0]}" if nearest else ""


def _problem(name: str, options: Sequence[str]) -> str:
    if not name:
        return ""
    if name in COMMANDS:
        return f"evernat {name} does not take '{' '.join(options)}'.\n\n"
    return f"There is no command '{name}'.{_meant(name, COMMANDS, 'evernat ')}\n\n"

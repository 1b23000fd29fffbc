# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Extract the commands from the manual. The word after `console` in a code fence specifies where they run."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterator
from pathlib import Path

DOCS = Path(__file__).resolve().parents[3] / "docs"
RUNBOOK = DOCS / "reference/problems.md"
PAGES = [*sorted(DOCS.glob("*.md")), *sorted(DOCS.glob("reference/*.md"))]  # except the tutorials
SCRIPTS = {"cli": DOCS.parent / "tools/bypass.sh", "cli-finish": DOCS.parent / "tools/finish_bypass.sh"}
BLOCK = re.compile(r"^(?P<indent> *)```console ?(?P<place>[\w-]*)\n(?P<lines>.*?)^(?P=indent)```$", re.M | re.S)
# A command begins at a prompt, and continues after each line that ends with an operator or a backslash.
COMMAND = re.compile(r"^\$ ((?:.*(?:&&|\||\\)\n)*.+)$", re.M)
# tests/e2e/ansible/test_manual.py runs on-host (any node) and on-holder (the active node).
# tests/e2e/control_node/test_manual.py runs on-controller and on-controller-alone (an instance is terminated).
# tests/e2e/control_node/test_controllers.py runs in-clone.
# The tests of migrations, the bypass and own-instances.md in tests/e2e and tests/emulator/terraform run in-migration.
# tests/support/docs/tutorial.py runs the tutorials, which have their own places.
# The fault H10-override covers on-host-alone. The others need AWS or a special state.
PLACES = (
    "on-host",
    "on-holder",
    "on-host-alone",
    "on-controller",
    "on-controller-alone",
    "in-clone",
    "in-migration",
    "only-aws",
    "not-here",
)


def commands() -> Iterator[tuple[str, str, str]]:
    """Yield the page, the place and the text of each command. A chain of commands counts as one."""
    for page in PAGES:
        for place, command in _commands_in(page.read_text()):
            yield page.stem, place, command


def runbook(kind: str) -> list[str]:
    """Return the commands in the runbook's section for a kind of problem."""
    section = RUNBOOK.read_text().partition(f"\n### `{kind}`\n")[2].partition("\n##")[0]
    return [command for _place, command in _commands_in(section)]


def typed(block: str) -> list[str]:
    """Return the commands of a console block as printed, without the prompts and the output."""
    return COMMAND.findall(textwrap.dedent(block))


def script(name: str) -> str:
    """Return a script of the bypass without its header, so that its first line sets the user's variables."""
    return re.sub(r"\A(?:#.*\n)+", "", SCRIPTS[name].read_text())


def _commands_in(text: str) -> Iterator[tuple[str, str]]:
    for block in BLOCK.finditer(text):
        for command in typed(block["lines"]):
            yield block["place"], command

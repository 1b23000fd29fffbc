# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow a tutorial: write its files, run its commands in one shell session, and compare their output with the page.

The word after `console` in a fence is `tutorial`, `tutorial-fails` for a command that exits with an error, or
`tutorial-wait` for one that the reader repeats until it prints what is shown.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from lab.lab import OUT
from tests.support.docs import manual

WAIT_SECONDS = 900.0
REPEAT_SECONDS = 10.0
FILE = r"<!-- file: (?P<name>\S+) -->\n```\w+\n(?P<content>.*?)^```$"
STEP = re.compile(rf"{FILE}|^```console (?P<place>tutorial[\w-]*)\n(?P<lines>.*?)^```$", re.M | re.S)
# What differs between runs: IDs, addresses, times and durations. Counts of connections or packets must not.
VARYING = re.compile(r"\bi-[0-9a-f]{17}|\d{26}|\d+(?:\.\d+){3}|\d{4}-\d\d-\d\d|\d\d:\d\d:\d\d|[\d.]+ ?m?s\b")
# Each command runs in a new shell, which takes over the variables of the previous one.
SESSION = """\
[ ! -e {state} ] || . {state}
set -a
{{ {command}
}} 2>&1 <<<yes
status=$?
export -p >{state}
echo "exit code: $status"
"""


class Step(NamedTuple):
    place: str
    command: str
    shown: str


def steps(page: str) -> Iterator[Step]:
    for found in STEP.finditer((manual.DOCS / "tutorials" / f"{page}.md").read_text()):
        if found["name"]:
            yield Step("tutorial", f"cat >{found['name']} <<'END'\n{found['content']}END", "")
        else:
            [command] = manual.typed(found["lines"])
            yield Step(found["place"], command, found["lines"].removeprefix(f"$ {command}\n"))


def matches(shown: str, output: str) -> bool:
    """Return whether the output has the shown lines in their order. `...` stands for any text, or for any lines."""
    lines = iter(map(_normalized, output.splitlines()))
    wanted = [_normalized(line) for line in shown.splitlines() if line.strip() not in ("", "...")]
    patterns = [".*".join(map(re.escape, each.split("..."))) for each in wanted]
    return all(any(re.fullmatch(pattern, line) for line in lines) for pattern in patterns)


def follow(page: str, run: Callable[[str], str], state: str, before: Callable[[str], None] = lambda _: None) -> None:
    """Carry out all steps, and write a transcript to lab/out, from which to update the page.

    run: runs a bash script, and returns its standard output.
    state: a file for the shell's variables.
    before: called with each command before it runs.
    """
    OUT.mkdir(parents=True, exist_ok=True)
    differing = []
    with (OUT / f"tutorial-{page}.log").open("w", buffering=1) as transcript:
        for step in steps(page):
            before(step.command)
            deadline = time.monotonic() + (WAIT_SECONDS if step.place == "tutorial-wait" else 0)
            while True:
                output, _, code = run(SESSION.format(state=state, command=step.command)).rpartition("exit code: ")
                transcript.write(f"$ {step.command}\n{output}\n")
                is_expected = (code.strip() == "0") != (step.place == "tutorial-fails")
                if (is_expected and matches(step.shown, output)) or time.monotonic() > deadline:
                    break
                time.sleep(REPEAT_SECONDS)
            assert is_expected, f"{step.command}\nended with {code}{output[-3000:]}"
            if not matches(step.shown, output):
                differing.append(f"$ {step.command}\n{output[-1500:]}")
    assert not differing, f"{page}.md shows other output than this:\n" + "\n".join(differing)


def _normalized(line: str) -> str:
    return " ".join(VARYING.sub("#", line).split())

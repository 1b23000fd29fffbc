# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the shell scripts in what a playbook has asked of its hosts, and lint them."""

from __future__ import annotations

import functools
import re
import subprocess

SHEBANG = re.compile(r"#!\S*/(?:env )?(?:ba)?sh\b")
# The modules that run an option's text with a shell.
SCRIPT_OPTIONS = {"shell": ("cmd", "_raw_params"), "nat_cluster": ("patch",)}


def scripts_in(notes):
    """Yield the task's name and the text of each rendered script, from player.py's notes."""
    for note in notes:
        for asked in note["asked"]:
            for module, arguments in asked.items():
                inline = (arguments[option] for option in SCRIPT_OPTIONS.get(module, ()) if arguments.get(option))
                for text in inline:
                    yield note["task"], f"#!{arguments.get('executable', '/bin/sh')}\n{text}"
                yield from ((note["task"], text) for text in _texts(arguments) if SHEBANG.match(text))


def _texts(value):
    if isinstance(value, str):
        yield value
    elif isinstance(value, (dict, list)):
        for each in value.values() if isinstance(value, dict) else value:
            yield from _texts(each)


@functools.cache
def lint(script):
    """Return shellcheck's findings, or an empty string."""
    shell = "bash" if "bash" in script.partition("\n")[0] else "dash"  # Debian's /bin/sh
    argv = ["shellcheck", "--norc", "--color=never", f"--shell={shell}", "-"]
    done = subprocess.run(argv, input=script, capture_output=True, text=True, timeout=300, check=False)
    return done.stdout + done.stderr if done.returncode else ""

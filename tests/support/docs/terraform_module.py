# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the inputs and outputs of the Terraform module. The parser relies on the layout that `tofu fmt` produces."""

from __future__ import annotations

import re
from pathlib import Path

MODULE = Path(__file__).resolve().parents[3] / "terraform"
README = MODULE / "README.md"
# An argument continues on lines that are indented further, or that close a bracket.
ARGUMENT = re.compile(r"^  (\w+) *= (.*(?:\n(?:   .*|  [\])}].*))*)", re.M)


def blocks(kind: str, folder: Path = MODULE) -> dict[str, dict[str, str]]:
    """Return the source text of each argument of each variable or output, sorted by name."""
    text = "\n".join(file.read_text() for file in folder.glob("*.tf"))
    found = re.findall(rf'^{kind} "(\w+)" \{{\n(.*?)^\}}$', text, re.M | re.S)
    if len(found) != len(re.findall(rf"^{kind} ", text, re.M)):
        raise ValueError(f"A {kind} block in {folder} is not laid out as expected. Put each argument on its own line.")
    return {name: dict(ARGUMENT.findall(body)) for name, body in sorted(found)}

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The input and output tables of terraform/README.md, in the format of terraform-docs.

`python3 tests/support/docs/module_readme.py` writes them, and test_docs.py compares them. The parser relies on
the layout that `tofu fmt` produces.
"""

from __future__ import annotations

import json
import re
from pathlib import Path

MODULE = Path(__file__).resolve().parents[3] / "terraform"
README = MODULE / "README.md"
BEGIN, END = "<!-- BEGIN_TF_DOCS -->", "<!-- END_TF_DOCS -->"
# An argument continues on lines that are indented further, or that close a bracket.
ARGUMENT = re.compile(r"^  (\w+) *= (.*(?:\n(?:   .*|  [\])}].*))*)", re.M)


def blocks(kind: str, folder: Path = MODULE) -> dict[str, dict[str, str]]:
    """Return the source text of each argument of each variable or output, sorted by name."""
    text = "\n".join(file.read_text() for file in folder.glob("*.tf"))
    found = re.findall(rf'^{kind} "(\w+)" \{{\n(.*?)^\}}$', text, re.M | re.S)
    if len(found) != len(re.findall(rf"^{kind} ", text, re.M)):
        raise ValueError(f"A {kind} block in {folder} is not laid out as expected. Put each argument on its own line.")
    return {name: dict(ARGUMENT.findall(body)) for name, body in sorted(found)}


def tables(folder: Path = MODULE) -> str:
    lines = ["## Inputs", "", "| Name | Description | Type | Default | Required |", "|---|---|---|---|:---:|"]
    for name, variable in blocks("variable", folder).items():
        default, required = (_code(variable["default"]), "no") if "default" in variable else ("n/a", "yes")
        lines.append(_row("input", name, variable, _code(variable.get("type", "any")), default, required))
    lines += ["", "## Outputs", "", "| Name | Description |", "|---|---|"]
    lines += [_row("output", name, output) for name, output in blocks("output", folder).items()]
    return "\n".join(lines)


def updated_readme() -> str:
    text = README.read_text()
    return f"{text[: text.index(BEGIN)]}{BEGIN}\n{tables()}\n{text[text.index(END) :]}"


def _row(kind: str, name: str, arguments: dict[str, str], *more: str) -> str:
    escaped = name.replace("_", r"\_")
    link = rf'<a name="{kind}_{name}"></a> [{escaped}](#{kind}\_{escaped})'
    cells = [link, json.loads(arguments["description"]), *more]
    return "| " + " | ".join(cell.replace("|", r"\|") for cell in cells) + " |"


def _code(text: str) -> str:
    return "<pre>" + text.replace("\n", "<br/>") + "</pre>" if "\n" in text else f"`{text}`"


if __name__ == "__main__":
    README.write_text(updated_readme())

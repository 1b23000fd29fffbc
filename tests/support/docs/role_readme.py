# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generate the variable table in each role's README from its argument_specs.

`python3 tests/support/docs/role_readme.py` writes the tables, and test_specs.py checks that they are current.
"""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import yaml

ROLES = Path(__file__).resolve().parents[3] / "roles"
NAMES = sorted(path.name for path in ROLES.iterdir() if path.is_dir())
BEGIN = "<!-- begin of the variables: written by tests/support/docs/role_readme.py -->"
END = "<!-- end of the variables -->"


def options(role: str) -> dict[str, dict[str, Any]]:
    """Return the options of all entry points of a role, starting with `main`."""
    specs = yaml.safe_load((ROLES / role / "meta" / "argument_specs.yml").read_text())["argument_specs"]
    found: dict[str, dict[str, Any]] = {}
    for entry in sorted(specs, key=lambda name: name != "main"):
        for name, option in specs[entry]["options"].items():
            found.setdefault(name, option)
    return found


def table(role: str) -> str:
    """Return a row for each variable, and for each key of a variable that has keys."""
    lines = ["| Variable | Type | Default | Description |", "|---|---|---|---|"]
    defaults = yaml.safe_load((ROLES / role / "defaults" / "main.yml").read_text())
    for name, option in options(role).items():
        lines.append(_row(name, option, _default(option, defaults.get(name))))
        parent = f"{name}[]" if option["type"] == "list" else name
        for key, inner in option.get("options", {}).items():
            lines.append(_row(f"{parent}.{key}", inner, _default(inner, inner.get("default"))))
    return "\n".join(lines)


def written(role: str) -> str:
    """Return the table that the README currently has."""
    text = (ROLES / role / "README.md").read_text()
    return text[text.index(BEGIN) + len(BEGIN) : text.index(END)].strip()


def write(role: str) -> None:
    readme = ROLES / role / "README.md"
    text = readme.read_text()
    head, tail = text[: text.index(BEGIN)], text[text.index(END) :]
    readme.write_text(f"{head}{BEGIN}\n\n{table(role)}\n\n{tail}")


def _default(option: dict[str, Any], actual: Any) -> str:
    """Return the spec's default only if writing it equals leaving it unset, which is not so for router_fast_path."""
    if option.get("required"):
        return "*required*"
    documented = json.dumps(option.get("default"))
    return f"`{documented}`" if "default" in option and documented == json.dumps(actual) else "*unset*"


def _row(name: str, option: dict[str, Any], default: str) -> str:
    description = option["description"]
    text = _markdown(description if isinstance(description, str) else " ".join(description))
    if "choices" in option:
        text += f" Choices: {', '.join(f'`{choice}`' for choice in option['choices'])}."
    return f"| `{name}` | {option['type']} | {default} | {text} |"


def _markdown(text: str) -> str:
    """Convert Ansible's markup, such as O(name) and C(code), to Markdown."""
    text = re.sub(r"\bO\([\w.]+#role:\w+:([\w=]+)\)", r"`\1`", text)
    return re.sub(r"\b[BCEIMOPV]\(([^()]+)\)", r"`\1`", text)


if __name__ == "__main__":
    for path in sorted(ROLES.iterdir()):
        write(path.name)

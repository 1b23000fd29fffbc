# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""List the Jinja templates in the roles and playbooks."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import yaml

from lab import ROOT

FILES = [
    *ROOT.glob("playbooks/*.yml"),
    *ROOT.glob("playbooks/vars/*.yml"),
    *(path for path in ROOT.glob("roles/**/*.yml") if "files" not in path.relative_to(ROOT).parts),
]
TEMPLATES = [*ROOT.glob("roles/*/templates/**/*.j2")]
# The keywords and arguments whose value is an expression without braces.
EXPRESSIONS = ("when", "until", "failed_when", "changed_when", "that", "var")


def entries(data: Any, key: str = "") -> Iterator[tuple[str, Any]]:
    """Each key at any depth, with its value or each item of its list."""
    if isinstance(data, list):
        for each in data:
            yield from entries(each, key)
    elif isinstance(data, dict):
        for name, value in data.items():
            yield name, None
            yield from entries(value, name)
    else:
        yield key, data


def expressions() -> Iterator[tuple[Path, str]]:
    """Yield each template file and each string of a YAML file, as a template with its path."""
    yield from ((path, path.read_text()) for path in TEMPLATES)
    for path in FILES:
        for key, value in entries(yaml.safe_load(path.read_text())):
            if isinstance(value, str) and path.parent.name != "meta":
                yield path, f"{{{{ {value} }}}}" if key in EXPRESSIONS and "{{" not in value else value

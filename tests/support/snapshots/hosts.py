# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render the state that a playbook installs on a node: packages, services, files and the Pacemaker configuration."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from lab import ROOT

# Files that are copied unchanged from the repository.
COPIED = {
    path.read_text(): f"(as {path.relative_to(ROOT)})"
    for path in (ROOT / "roles").glob("router/files/*")
    if path.is_file()
}

AGENTS = "/library.json"  # the packed node library


def written(notes: Iterable[Mapping[str, Any]], host: str) -> str:
    """Format what is written on a node, from player.py's notes. Omit repeats after the package installation."""
    of_host = [note["asked"] for note in notes if note["on"] == host]
    asked = [next((each for each in asked if {"host_state", "nat_cluster"} & each.keys()), {}) for asked in of_host]
    return "\n".join(text for each in asked for arguments in each.values() for text in _asked(dict(arguments)))


def _asked(asked: dict[str, Any]) -> Iterator[str]:
    """Yield one task's desired state, with a heading for each file. Omit what does not apply to this node."""
    files = [each for each in asked.pop("files", []) if each.get("when", True) and not each["path"].endswith(AGENTS)]
    services = [each for each in asked.pop("services", []) if each.get("when", True)]
    patch = asked.pop("patch", "")
    yield from (f"{name}: {value}" for name, value in sorted(asked.items()) if value not in ([], ""))
    yield from (f"service {_more(each, 'name')}" for each in services)
    for file in files:
        text = f"(secret) {file.pop('secret')}" if "secret" in file else file.pop("content", "")
        yield f"\n==> {_more(file, 'path')}"
        if file.get("state") != "absent":
            yield COPIED.get(text, text.rstrip())
    if patch:
        yield f"\n==> Pacemaker's configuration\n{patch.rstrip()}"
    yield ""


def _more(asked: dict[str, Any], name: str) -> str:
    """Format an item's name and its other attributes."""
    more = (f"{key}={value}" for key, value in asked.items() if key != name)
    return " ".join([asked[name], *more])

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Inspect templates without running their lookups. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

import jinja2
from ansible.errors import AnsibleError

# A variable hides the Jinja function of the same name. hostvars and vars would render with functions of their own.
NO_LOOKUPS = dict.fromkeys(("lookup", "query", "q", "hostvars", "vars"))


def used_variables(value: Any, variables: Mapping[str, Any]) -> set[str]:
    """Return the names that the templates in a value refer to, directly or through `variables`."""
    found: set[str] = set()
    pending = [value]
    while pending:
        new = {*_names_in(pending.pop())} - found
        found |= new
        pending += [variables[name] for name in new if name in variables and name not in NO_LOOKUPS]
    return found


def _names_in(value: Any) -> Iterator[str]:
    if isinstance(value, (dict, list, tuple)):
        for each in value.values() if isinstance(value, dict) else value:
            yield from _names_in(each)
    elif isinstance(value, str) and ("{{" in value or "{%" in value):
        try:
            tree = jinja2.Environment().parse(value)
        except jinja2.TemplateSyntaxError:
            return
        yield from (node.name for node in tree.find_all(jinja2.nodes.Name))


def preview(templar: Any, variables: Mapping[str, Any], values: Mapping[str, Any]) -> dict[str, Any]:
    """Render values that may be the user's own. A part that fails, or that needs a lookup, stays as it is."""
    restricted = templar.copy_with_new_env(available_variables={**variables, **NO_LOOKUPS})

    def render(value: Any) -> Any:
        try:
            return restricted.template(value)
        except AnsibleError:
            return render_parts(value)

    def render_parts(value: Any) -> Any:
        if isinstance(value, dict):
            return {key: render(each) for key, each in value.items()}
        if isinstance(value, list):
            return [*map(render, value)]
        return value if isinstance(value, str) else None  # such as a value that another vault password encrypts

    return {name: render(value) for name, value in values.items()}

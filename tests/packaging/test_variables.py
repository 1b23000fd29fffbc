# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that every variable that a role or playbook reads is defined somewhere. `| default()` would hide a typo."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import jinja2
import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils import _typos
from jinja2 import nodes

from lab import ROOT

FILES = [
    *ROOT.glob("playbooks/*.yml"),
    *ROOT.glob("playbooks/vars/*.yml"),
    *(path for path in ROOT.glob("roles/**/*.yml") if "files" not in path.relative_to(ROOT).parts),
]
TEMPLATES = [*ROOT.glob("roles/*/templates/**/*.j2")]
CONDITIONS = ("when", "until", "failed_when", "changed_when", "that")
OURS = (
    "__",
    "cluster_",
    "evernat_",
    "monitoring_",
    "provision_",
    "router_",
    "switchover_",
    "teardown_",
    "trial_",
    "upgrade_",
    "verify_",
)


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


def names(text: str, use: str) -> set[str]:
    """The collection's own variables in a template. use: load or store."""
    found = jinja2.Environment().parse(text).find_all(nodes.Name)
    return {each.name for each in found if each.ctx == use and each.name.startswith(OURS)}


def test_each_variable_that_is_read_is_set_somewhere() -> None:
    known, texts = set(_typos.PLAYBOOK_VARIABLES), [(path, path.read_text()) for path in TEMPLATES]
    for path in FILES:
        for key, value in entries(yaml.safe_load(path.read_text())):
            known.add(value if key in ("register", "loop_var", "index_var") else key)
            if isinstance(value, str) and path.parent.name != "meta":
                texts.append((path, f"{{{{ {value} }}}}" if key in CONDITIONS and "{{" not in value else value))
    unknown = {
        f"{path.relative_to(ROOT)}: {name}"
        for path, text in texts
        for name in names(text, "load") - names(text, "store") - known
    }
    assert len(texts) > 1000
    assert not unknown

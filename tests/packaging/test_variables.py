# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that every variable that a role or playbook reads is defined somewhere. `| default()` would hide a typo."""

from __future__ import annotations

import jinja2
import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from jinja2 import nodes

from lab import ROOT
from tests.support.role_expressions import FILES, entries, expressions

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


def names(text: str, use: str) -> set[str]:
    """The collection's own variables in a template. use: load or store."""
    found = jinja2.Environment().parse(text).find_all(nodes.Name)
    return {each.name for each in found if each.ctx == use and each.name.startswith(OURS)}


def test_each_variable_that_is_read_is_set_somewhere() -> None:
    known = set(specs.PLAYBOOK_VARIABLES)
    for path in FILES:
        for key, value in entries(yaml.safe_load(path.read_text())):
            known.add(value if key in ("register", "loop_var", "index_var") else key)
    texts = [*expressions()]
    unknown = {
        f"{path.relative_to(ROOT)}: {name}"
        for path, text in texts
        for name in names(text, "load") - names(text, "store") - known
    }
    assert len(texts) > 1000
    assert not unknown

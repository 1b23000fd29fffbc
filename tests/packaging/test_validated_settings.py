# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that templates, tasks, playbooks and plugins read a setting only after role_settings has converted it.

The raw variable may be blank, have a trailing comment or be `0x10`, where the validation has approved another value.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path

import jinja2
import pytest
import yaml
from jinja2 import nodes

from lab import ROOT
from tests.support.role_expressions import expressions

OPTIONS = {
    name: option
    for role in ("provision", "router", "cluster", "monitoring")
    for entry in yaml.safe_load((ROOT / f"roles/{role}/meta/argument_specs.yml").read_text())["argument_specs"].values()
    for name, option in entry["options"].items()
}
# A registered result would show a secret with -v.
SECRETS = {name for name, option in OPTIONS.items() if option.get("no_log")}
SETTINGS = OPTIONS.keys() - SECRETS
# The key under which the plugins return the role variables that they have derived from validated settings.
DERIVED = "variables"
# The plugins' names for the result of rendering.values(), and for derived variables.
CONVERTED = ("given", "derived", f"host['{DERIVED}']")
# The part of the validation that gets converted values under their full names.
VALIDATORS = ("ranges.py",)


def raw_reads(template: str) -> set[str]:
    """Return the settings whose value a template reads: by name, as an attribute, or through a lookup or filter."""
    return {*_names_in(jinja2.Environment().parse(template))} & SETTINGS


def _names_in(node: nodes.Node, is_argument: bool = False) -> Iterator[str]:
    """A string can name a variable only as a key or an argument. Elsewhere it is part of a message."""
    if isinstance(node, nodes.Test) and node.name in ("defined", "undefined") and isinstance(node.node, nodes.Name):
        return
    if isinstance(node, nodes.Name):
        yield node.name
    elif isinstance(node, nodes.Getattr) and getattr(node.node, "attr", "") != DERIVED:
        yield node.attr
    elif isinstance(node, nodes.Const) and isinstance(node.value, str) and is_argument:
        yield from node.value.split(".")
    for child in node.iter_child_nodes():
        yield from _names_in(child, is_argument or isinstance(node, (nodes.Getitem, nodes.Call, nodes.Filter)))


def raw_lookups(source: str) -> set[str]:
    """Return the settings that Python code looks up in anything but converted variables."""
    lookups = []
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Subscript) and isinstance(node.ctx, ast.Load):
            lookups.append((node.value, node.slice))
        elif isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute) and node.func.attr == "get":
            lookups += [(node.func.value, key) for key in node.args[:1]]
    return {
        key.value
        for mapping, key in lookups
        if isinstance(key, ast.Constant) and key.value in SETTINGS and not ast.unparse(mapping).endswith(CONVERTED)
    }


def is_converted_later(path: Path) -> bool:
    """A default is an input of role_settings, which renders it with converted values."""
    return path.parent.name == "defaults"


def test_templates_tasks_and_playbooks_read_no_raw_setting() -> None:
    texts = [(path, text) for path, text in expressions() if not is_converted_later(path)]
    assert len(texts) > 1000
    assert {f"{path.relative_to(ROOT)}: {name}" for path, text in texts for name in raw_reads(text)} == set()


def test_plugins_read_no_raw_setting() -> None:
    paths = [path for path in ROOT.glob("plugins/**/*.py") if path.name not in VALIDATORS]
    assert len(paths) > 100
    assert {f"{path.relative_to(ROOT)}: {name}" for path in paths for name in raw_lookups(path.read_text())} == set()


def test_only_these_secrets_are_exempt() -> None:
    assert sorted(SECRETS) == [
        "cluster_authkey",
        "monitoring_webhook",
        "monitoring_webhook_token",
        "provision_user_data",
    ]


@pytest.mark.parametrize(
    "template",
    [
        "{{ cluster_token }}",
        "{% if cluster_token | default(0) > 0 %}{% endif %}",
        "{{ hostvars[item].cluster_token }}",
        "{{ hostvars[item]['cluster_token'] }}",
        "{{ lookup('ansible.builtin.vars', 'cluster_token') }}",
        "{{ hosts | map('extract', hostvars, ['cluster_token']) }}",
        "{{ hosts | map('extract', hostvars) | map(attribute='cluster_token.real') }}",
    ],
)
def test_each_way_to_read_a_variable_is_found(template: str) -> None:
    assert raw_reads(template) == {"cluster_token"}


@pytest.mark.parametrize("source", ["task_vars['cluster_token']", "hostvars[name].get('cluster_token', 1)"])
def test_each_way_to_look_a_variable_up_is_found(source: str) -> None:
    assert raw_lookups(source) == {"cluster_token"}

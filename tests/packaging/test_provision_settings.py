# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the type with which mypy checks the provision role's settings matches the role's argument spec."""

import re
from typing import Any, get_args, get_origin, get_type_hints, is_typeddict

import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import Settings

from lab import ROOT

ROLE = ROOT / "roles" / "provision"
OPTIONS = yaml.safe_load((ROLE / "meta" / "argument_specs.yml").read_text())["argument_specs"]["main"]["options"]
DEFAULTS = yaml.safe_load((ROLE / "defaults" / "main.yml").read_text())
TYPES = {"str": str, "int": int, "bool": bool, "dict": dict[str, Any]}


def expected_type(option):
    """Return an option's type, with a dictionary of types for one that has suboptions."""
    if option["type"] == "list":
        return [expected_type({**option, "type": option["elements"]})]
    if "options" in option:
        return {name: expected_type(each) for name, each in option["options"].items()}
    return TYPES[option["type"]]


def declared_type(hint):
    if get_origin(hint) is list:
        return [declared_type(get_args(hint)[0])]
    if is_typeddict(hint):
        return {name: declared_type(each) for name, each in get_type_hints(hint).items()}
    return hint


def test_each_variable_has_its_type_and_is_optional_if_its_default_is_null():
    expected = {
        name.removeprefix("provision_"): expected_type(option) | None
        if DEFAULTS.get(name) is None
        else expected_type(option)
        for name, option in OPTIONS.items()
    }
    assert declared_type(Settings) == expected


def test_get_reads_only_declared_keys():
    """mypy reports an unknown key in brackets, but not as the argument of get()."""
    sources = [file.read_text() for file in (ROOT / "plugins" / "plugin_utils" / "_provision").rglob("*.py")]
    keys = {key for text in sources for key in re.findall(r'\bwanted\.get\("(\w+)"', text)}
    assert "nat64" in keys
    assert keys <= get_type_hints(Settings).keys()

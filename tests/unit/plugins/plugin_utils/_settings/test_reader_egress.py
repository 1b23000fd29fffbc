# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the playbooks validate router_egress before they create anything."""

from __future__ import annotations

import pytest

from tests.support.plugins.role_variables import judged

PAIR = {"provision_region": "eu-west-1", "provision_subnet_id": "subnet-0123456789abcdef0"}


def problems(value):
    return [text for text in judged({**PAIR, "router_egress": value}).problems if "router_egress" in text]


def test_every_bad_entry_is_named():
    value = {"mode": "block", "allow": ["a*.example", "a.example", "192.0.2.1/24"], "groups": {"ci": {}}}
    paths = [text.split()[0].removeprefix("router_egress.") for text in problems(value)]
    assert paths == ["mode", "allow[0]:", "allow[2]:", "groups.ci.clients"]


@pytest.mark.parametrize("value", ["monitor", True, ["a.example"]])
def test_another_type_gets_one_error(value):
    [problem] = problems(value)
    assert "must be a dictionary" in problem


@pytest.mark.parametrize("value", [None, "", "mode=monitor", "{mode: off}", '{"mode": "enforce", "allow": ["a.b"]}'])
def test_command_line_forms_are_accepted(value):
    assert problems(value) == []


@pytest.mark.parametrize(("value", "count"), [(None, 0), ({"mode": "enforce"}, 1), ({}, 0), ({"mode": False}, 0)])
def test_only_an_enforced_empty_list_gets_a_warning(value, count):
    assert sum("router_egress" in text for text in judged({**PAIR, "router_egress": value}).warnings) == count

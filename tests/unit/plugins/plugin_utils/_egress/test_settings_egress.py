# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""router_egress as people type it. tests/emulator/terraform/test_egress_input.py gives the same cases to Terraform."""

from __future__ import annotations

import json

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._egress import settings
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.plan import plan

from tests.support.plugins.egress_settings import (
    CLEAR,
    DOUBTFUL,
    EMPTY,
    INVALID,
    INVALID_STRUCTURES,
    NAMES,
    NETWORKS,
    OFF,
    WITH_PATH,
    WITH_SECRETS,
    enforce,
)


@pytest.mark.parametrize("entry", NAMES)
def test_names(entry):
    assert plan(enforce(entry), [])["policy"]["lists"][0]["names"] == NAMES[entry]


@pytest.mark.parametrize("entry", NETWORKS)
def test_networks(entry):
    (rule,) = plan(enforce(entry), [])["lists"][0]["networks"]
    assert (*rule["cidrs"], rule["protocol"], rule["ports"]) == NETWORKS[entry]


@pytest.mark.parametrize(("text", "entry"), [(text, entry) for text, entries in INVALID.items() for entry in entries])
def test_an_invalid_entry_is_named(text, entry):
    (problem,) = settings.problems(enforce("a.example", entry))
    assert problem.startswith(f"router_egress.allow[1]: {entry!r} ")
    assert text in problem


@pytest.mark.parametrize("entry", WITH_SECRETS)
def test_secrets_in_urls_are_not_shown(entry):
    (problem,) = settings.problems(enforce(entry))
    assert "a.example" in problem
    assert "secret" not in problem


@pytest.mark.parametrize(("value", "text"), INVALID_STRUCTURES)
def test_an_invalid_structure_has_one_error(value, text):
    (problem,) = settings.problems(value)
    assert text in problem


@pytest.mark.parametrize("value", OFF)
def test_off(value):
    assert plan(value, []) == {"mode": "off"}
    assert settings.pack(value or {}) == ""


def test_packing_keeps_the_meaning_and_ignores_the_order():
    groups = {1: {"clients": ["10.0.2.1"], "allow": []}, "ci": {"clients": ("10.0.3.1",), "allow": [*NETWORKS]}}
    value = enforce(*NAMES, groups=groups, verify=None)
    assert plan(json.loads(settings.pack(value)), []) == plan(value, [])
    assert settings.pack(enforce(*reversed(NAMES), groups=groups)) == settings.pack(value)


def test_the_revision_depends_only_on_the_meaning_of_the_lists():
    first = plan(enforce("a.example", "b.example"), [])["accepted"]
    node = [{"address": "10.0.1.100", "client_cidrs": ["10.0.2.0/24"]}]
    assert plan(enforce("B.example", "a.example.", "b.example"), node)["accepted"] == first
    assert plan(enforce("a.example"), [])["accepted"] != first


@pytest.mark.parametrize(("text", "entry"), [(text, entry) for text, entries in DOUBTFUL.items() for entry in entries])
def test_an_entry_that_may_mean_something_else_gets_a_warning(text, entry):
    (warning,) = settings.warnings(enforce(*CLEAR, entry))
    assert warning.startswith(f"router_egress.allow[{len(CLEAR)}]: ")
    assert text in warning


@pytest.mark.parametrize("entry", WITH_PATH)
def test_a_path_is_an_error_only_in_enforce_mode(entry):
    value = enforce(*CLEAR, groups={"ci": {"clients": ["10.0.2.1"], "allow": [entry]}})
    (problem,) = settings.widenings(value)
    assert problem.startswith("router_egress.groups.ci.allow[0]: ")
    assert settings.warnings(value) == []
    monitored = {**value, "mode": "monitor"}
    assert (settings.widenings(monitored), len(settings.warnings(monitored))) == ([], 1)


@pytest.mark.parametrize("value", EMPTY)
def test_only_enforcing_an_empty_list_gets_a_warning(value):
    assert ["blocks all clients" in text for text in settings.warnings(value)] == [True]
    assert settings.warnings({**value, "mode": "monitor"}) == []


def test_canonical_entries_keep_their_meaning():
    first = plan(enforce(*NAMES, *NETWORKS), [])
    (allowed,) = first["policy"]["lists"]
    assert plan(enforce(*allowed["names"], *allowed["networks"]), []) == first

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow generated values of each node setting to Debian's programs and the agents.

A value is either refused with its setting's name, or written as its validated value, in a form that its consumer
accepts. tests/support/settings/values.py generates the values.
"""

from __future__ import annotations

import json
from collections import defaultdict

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs

from tests.support.settings.consumers import Consumers
from tests.support.snapshots.flows import printed_by

NAMES = [name for role in specs.NODE_ROLES for name in specs.options(role)]
# Only commands and checks read these, so they change no file.
NOT_WRITTEN = {"cluster_egress_url", "cluster_switchover_from", "cluster_switchover_service"}


@pytest.fixture(scope="module")
def outcomes(tmp_path_factory):
    by_name = defaultdict(list)
    for line in printed_by("generated_settings", tmp_path_factory.mktemp("settings")).splitlines():
        outcome = json.loads(line)
        by_name[outcome["name"]].append(outcome)
    return by_name


@pytest.fixture(scope="module")
def consumers(tmp_path_factory):
    return Consumers(tmp_path_factory.mktemp("consumers"))


def faults(outcome, consumers):
    if "crash" in outcome:
        return [outcome["crash"]]
    if "refusal" in outcome:
        return [] if outcome["name"] in outcome["refusal"] else [f"refused without its name: {outcome['refusal']}"]
    mismatches = [f"{path} differs from that of the validated value" for path in outcome["mismatches"]]
    return [*mismatches, *consumers.errors(outcome["written"])]


@pytest.mark.parametrize("name", NAMES)
def test_a_value_is_refused_by_name_or_written_as_validated(name, outcomes, consumers):
    found = [
        f"{name}={each['value']!r} ({each['inventory']}): {fault}"
        for each in outcomes[name]
        for fault in faults(each, consumers)
    ]
    assert not found, "\n".join(found)


@pytest.mark.parametrize("name", NAMES)
def test_each_setting_has_a_value_that_takes_effect(name, outcomes):
    assert any(each.get("written") for each in outcomes[name]) == (name not in NOT_WRITTEN)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The daemon's policy, as the control node writes it."""

from __future__ import annotations

import json

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.plan import plan

from evernat.egress.policy import Policy

from .samples import CLIENT, OTHER_CLIENT

GROUPS = {
    "wide": {"clients": ["10.0.0.0/16"], "allow": ["wide.example"]},
    "ci": {"clients": ["10.0.2.0/24"], "allow": ["ci.example:8443"]},
}
SERVICES = [
    {"address": "10.0.1.100", "client_cidrs": ["10.0.0.0/16"]},
    {"address": "10.0.1.101", "client_cidrs": ["10.0.3.0/24"]},
]
DOCUMENT = plan({"mode": "enforce", "allow": ["API.example.", "*.files.example"], "groups": GROUPS}, SERVICES)["policy"]
POLICY = Policy(json.dumps(DOCUMENT))


def test_names_match_whole_labels():
    listed = ["api.example", "a.files.example", "a.b.files.example", "wide.example"]
    others = ["", "example", "a.api.example", "files.example", "xfiles.example", "api.example.org", "ci.example"]
    assert [name for name in listed + others if POLICY.for_client(CLIENT).allows(name, 443)] == listed


def test_groups_ports_and_sources():
    member, other = map(POLICY.for_client, (CLIENT, OTHER_CLIENT))
    assert (member[:2], other[:2]) == (("ci", "10.0.1.100"), ("wide", "10.0.1.101"))
    assert member.allows("ci.example", 8443)
    assert not member.allows("api.example", 8443)
    assert not other.allows("ci.example", 8443)


@pytest.mark.parametrize("field", DOCUMENT)
def test_a_corrupt_field_is_an_error(field):
    with pytest.raises(ValueError, match=r"invalid field|neither"):
        Policy(json.dumps({**DOCUMENT, field: 7}))

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The daemon's policy, as the control node writes it."""

from __future__ import annotations

import json

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.plan import plan

from evernat.egress import fingerprint, revocation
from evernat.egress.netfilter import Labeled
from evernat.egress.policy import Policy
from tests.support.node.egress_samples import CLIENT, OTHER_CLIENT, SERVER, policy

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
        Policy(json.dumps({**DOCUMENT, field: [7]}))


@pytest.mark.parametrize(
    ("pattern", "listed", "others"),
    [
        ("*.ecr.*.a.b", ["1.ecr.eu.a.b", "0.1.ecr.us.a.b"], ["ecr.eu.a.b", "1.s3.eu.a.b", "1.ecr.x.s3.a.b"]),
        ("s3.*.a.b", ["s3.eu.a.b"], ["s3.a.b", "x.s3.eu.a.b"]),
        ("*.v.w.x.y.z", ["a.v.w.x.y.z", "a." * 120 + "v.w.x.y.z"], ["v.w.x.y.z", "a.u.w.x.y.z"]),
    ],
)
def test_names_and_their_fingerprints_match_alike(pattern, listed, others):
    rules = policy(f"{pattern}:440-443")
    key = CLIENT + SERVER + (443).to_bytes(4, "big")
    for name in listed + others:
        is_revoked = any(revocation.forbidden(rules, [Labeled(key, 6, 1, fingerprint.of(name))]))
        assert (not rules.for_client(CLIENT).allows(name, 443), is_revoked) == (name in others, name in others), name


def test_a_wildcard_within_a_label_stays_there():
    names = ["ab-ba.a.b", "abba.a.b", "aba.a.b", "ab.ba.a.b", "x.abba.a.b"]
    assert [name for name in names if policy("ab*ba.a.b").for_client(CLIENT).allows(name, 80)] == names[:2]


def test_fingerprints_stay_the_same_across_releases():
    assert fingerprint.of("a.b", is_foreign=True).hex() == "8200000000000000e8b7be4371beeff9"


def test_the_policy_of_an_earlier_release_loads():
    lists = [{"group": "", "clients": ["0.0.0.0/0"], "names": ["*.a.example:8443"]}]
    old = Policy(json.dumps({"mode": "enforce", "verify": "dns", "sources": [], "lists": lists}))
    assert (old.id, bool(old.for_client(CLIENT).allows("x.a.example", 8443))) == (0, True)

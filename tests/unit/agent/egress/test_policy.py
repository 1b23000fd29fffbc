# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The daemon's policy, as the control node writes it."""

from __future__ import annotations

import json
import random

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.plan import plan

from _evernat_core.egress import fixed_suffix
from evernat.egress import fingerprint, revocation
from evernat.egress.netfilter import Labeled
from evernat.egress.policy import Policy, parse_name
from tests.support.counting import lines_run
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


def policy_of(*lists):
    documents = [{"group": f"g{at}", "clients": ["0.0.0.0/0"], "names": names} for at, names in enumerate(lists)]
    return Policy(json.dumps({"mode": "enforce", "verify": "dns", "sources": [], "lists": documents}))


def matches(pattern, name):
    wanted, labels = pattern.split("."), name.split(".")
    if len(labels) < len(wanted) or (len(labels) > len(wanted) and wanted[0] != "*"):
        return False
    for each, label in zip(reversed(wanted), reversed(labels)):
        start, star, end = each.partition("*")
        if not (label.startswith(start) and label[len(start) :].endswith(end) if star else label == each):
            return False
    return True


def one_by_one(entries, name, port):
    """Return the matches in the order of 0.7.3, which decides the entry that `evernat egress list` credits."""
    found = [each for each in map(parse_name, entries) if matches(each[0], name) and each[1].has(port)]
    return sorted(found, key=lambda each: ("*" in each[0], -fixed_suffix(each[0]).count(".")))


@pytest.mark.parametrize("seed", range(12))
def test_the_index_finds_what_comparing_each_entry_finds(seed):
    chance = random.Random(seed)
    ports = [1, 79, 80, 81, 255, 256, 443, 444, 32767, 32768, 65535]

    def text(shortest):
        return "".join(chance.choices("aab-", k=chance.randint(shortest, 2)))

    def entry():
        labels = [chance.choice([text(1), "*", f"{text(0)}*{text(0)}"]) for _each in range(chance.randint(0, 3))]
        service = chance.choice(["", f":{chance.choice(ports)}", ":{}-{}".format(*sorted(chance.sample(ports, 2)))])
        return ".".join([*labels, chance.choice("ab"), "c"]) + service + " verify=none" * (chance.random() < 0.05)

    lists = [[entry() for _each in range(size)] for size in (3 ** (seed % 6 + 1), seed)]
    client = policy_of(*lists).for_client(CLIENT)
    hits = 0
    for _each in range(150):
        labels = [text(1) + text(0) for _each in range(chance.randint(0, 5))]
        like_an_entry = parse_name(chance.choice(lists[0]))[0].replace("*", text(0) or "b")
        name = chance.choice([".".join([*labels, chance.choice("ab"), "c"]), like_an_entry, like_an_entry, "c", ""])
        port = chance.choice(ports)
        wanted = [one_by_one(entries, name, port) for entries in lists]
        assert [[*each.matching(name, port)] for each in client.lists] == wanted, (name, port)
        services = [None] + [service for found in wanted for _pattern, service in found]
        deciding = next((each for each in services[1:] if not each.is_verified), services[-1])
        assert client.allows(name, port) == deciding, (name, port)
        hits += deciding is not None
    assert 0 < hits < 150


@pytest.mark.parametrize(
    "shape",
    [
        "bucket{0}.s3.*.amazonaws.com",
        "bucket{0}-*.s3.amazonaws.com",
        "*-bucket{0}.s3.amazonaws.com",
        "*.app{0}.*.example.com",
        "a{1}*.*b{2}.c{3}*{4}.*.example.com",
        "{5}*{6}.*.example.com",  # hundreds of these match one name
        "api.*.example.com:1{1}{2}{3}{4}",
        "api.example.com:1{1}{2}{3}{4}",
    ],
)
def test_no_lookup_visits_the_entries_of_a_long_list(shape):
    entries = [shape.format(each, *f"{each:04}", "a" * (each % 31), "a" * (each // 31 % 31)) for each in range(3000)]
    allows = policy_of(entries).for_client(CLIENT).allows
    pattern, service = parse_name(entries[-1])
    listed, port = pattern.replace("*", "a"), (*service.ports, 443)[0]
    assert allows(listed, port)
    for name in (listed, f"x{listed}", "a." * 100 + listed):
        assert lines_run(allows, name, port) < 250, name

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""router_egress as people type it. tests/terraform/test_egress_input.py gives the same cases to Terraform."""

from __future__ import annotations

import json

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._egress import settings
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.plan import plan

NAMES = {
    " API.Example.COM. ": ["api.example.com"],
    "HTTPS://api.example.com/v1/@me?a=b,c#d": ["api.example.com"],
    "example.com/path": ["example.com"],
    "https://*.example.com.:8443/": ["*.example.com:8443"],
    ".example.com": ["*.example.com", "example.com"],
    "*.B\u00dcCHER.example": ["*.xn--bcher-kva.example"],
    "bu\u0308cher\u3002example": ["xn--bcher-kva.example"],
    "fa\u00df.example": ["xn--fa-hia.example"],
    "1_a.example": ["1_a.example"],
    "GitHub.com.  TCP/22": ["github.com tcp/22"],
    "a.example udp/500-510\t# VPN, IPsec": ["a.example udp/500-510"],
    "*.dkr.ecr.*.amazonaws.com": ["*.dkr.ecr.*.amazonaws.com"],
    "*-app.agent.example.com": ["*-app.agent.example.com"],
    "*.mongodb.net:27015-27017": ["*.mongodb.net:27015-27017"],
    "\uff0a.a.example\uff1a8443": ["*.a.example:8443"],
    "https://a.example/ verify=none": ["a.example verify=none"],
    "# Registries: a.example": [],
    "# first line\na.example": ["a.example"],
}
NETWORKS = {
    "0.0.0.0/0": ("0.0.0.0/0", 0, ""),
    "192.0.2.1:22": ("192.0.2.1/32", 6, "22"),
    "https://192.0.2.1/24": ("192.0.2.1/32", 6, "443"),
    "192.0.2.0/24  UDP/500-510": ("192.0.2.0/24", 17, "500-510"),
    "192.0.2.0/24 tcp/022-22": ("192.0.2.0/24", 6, "22"),
    "192.0.2.1 icmp": ("192.0.2.1/32", 1, ""),
    "192.0.2.1 protocol/47": ("192.0.2.1/32", 47, ""),
}
INVALID = {
    "is not a name or network": ["", None, 443, True, ["a.example"]],
    "misplaced wildcard": ["*", "a*.example", "a.*.example", "*.*.example", "a**.b.example", "\u00fc*.a.example"],
    "cannot resolve": ["*.a.example tcp/22", ".a.example udp/53"],
    "no TCP or UDP port": ["a.example icmp", "a.example tcp", "a.example protocol/47"],
    "Remove verify=none": ["a.example tcp/22 verify=none", "192.0.2.1 verify=none"],
    "from 1 to 65535": ["a.example tcp/", "a.example tcp/22,23", "a.example:1-2-3"],
    "is not a host name": ["a..example", "a" * 64, "{{x}}", 'a";b', "a\u200b.example", "https://", "*.", "*.0.2.1"],
    "space or comma": ["a.example b.example", "a.example,b.example", "a.example\nb.example", "a.example 22"],
    "invalid port": ["a.example:0", "a.example:65536", "a.example:", "192.0.2.1:x", "192.0.2.1 tcp/1,2"],
    "not an HTTP(S) URL": ["ssh://a.example"],
    "IPv6": ["2001:db8::/32"],
    "not an IPv4 address": ["192.0.2", "192.0.2.256", "192.0.2.0/33", "192.0.02.1", "http://192.0.2"],
    "is not a network": ["192.0.2.0/x"],
    "Use 192.0.2.0/24": ["192.0.2.1/24"],
    "unknown protocol": ["192.0.2.1 22", "192.0.2.1 icmp/8", "192.0.2.1 protocol/0"],
    "reversed": ["192.0.2.1 tcp/9-8", "a.example:9-8"],
}
DOUBTFUL = {
    "only up to": ["a.com:80/443", "pool.ntp.org:123/udp", "https://192.0.2.0/24", "github.com/my-org", "a.com#b.com"],
    "read as a host name": ["udp/123", "icmp", "any", "-a.example", "10.0.0.x"],
    "use NAME tcp/": ["github.com:22", "smtp.example:587", "db.example:5432"],
    "allows only TCP": ["pool.ntp.org:123", "192.0.2.1:53"],
    "single address": ["0.0.0.0", "0.0.0.0 tcp/22"],
}
CLEAR = ["https://a.b/", "a.b:993", "a.b tcp/22 # see: a/b", "192.0.2.0/24:22", "192.0.2.1 tcp/53", ".gov", "# a/b"]
EMPTY = [{"mode": "enforce"}, {"mode": "enforce", "allow": None}, {"mode": "enforce", "allow": ["# none"]}]


def enforce(*allow, **more):
    return {"mode": "enforce", "allow": list(allow), **more}


WITH_SECRETS = ["https://me:secret@a.example", "me:secret@a.example", "ftp://a.example/secret", "a.example:x?secret"]
OFF = [None, {}, {"mode": False}, {"mode": "off", "allow": ["a.example"], "groups": None}]
INVALID_STRUCTURES = [
    ("monitor", "Use a map"),
    ({"allow": []}, "mode is missing"),
    ({"mode": True}, "mode is True"),
    ({"mod": "enforce"}, "unknown key 'mod'"),
    (enforce(verify=[]), "verify is []"),
    ({"mode": "off", "allow": "a.example"}, "Use a list"),
    (enforce(groups=["ci"]), "Use a map"),
    (enforce(groups={"ci": {}}), "ci.clients is empty"),
    (enforce(groups={"c i": {"clients": ["10.0.0.1"]}}), "the name 'c i'"),
    (enforce(groups={"ci": {"clients": ["subnet-1"]}}), "ci.clients[0]: 'subnet-1'"),
    (enforce(*(f"n{n}.example" for n in range(10001))), "10001 names, but the limit is 10000"),
    (enforce(*(f"192.0.2.1:{n + 1}" for n in range(1001))), "1001 networks"),
    (enforce(*(f"n{n}.example tcp/22" for n in range(201))), "201 names with a protocol"),
    (enforce(groups={n: {"clients": ["10.0.0.1"]} for n in range(33)}), "33 groups"),
    (enforce(groups={"ci": {"clients": ["10.0.0.1"] * 1001}}), "1001 client networks"),
    (enforce(groups={"ci": {"client": ["10.0.0.1"]}}), "ci has the unknown key 'client'"),
    (enforce(groups={"ci": {"clients": ["10.0.0.1:22"]}}), "not an IPv4 address"),
    (enforce(groups={"ci": {"clients": ["2001:db8::1/64"]}}), "Use 2001:db8::/64"),
    (enforce(groups={"ci": {"clients": ["2001:db8::/129"]}}), "not an IPv6 address"),
    (enforce(groups={"ci": {"clients": ["fe80::1%eth0"]}}), "not an IPv6 address"),
    (enforce(groups={"ci": {"clients": "10.0.0.1"}}), "Use a list"),
    (enforce(groups={"ci": ["a.example"]}), "Use a map"),
]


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


@pytest.mark.parametrize("value", EMPTY)
def test_only_enforcing_an_empty_list_gets_a_warning(value):
    assert ["blocks all clients" in text for text in settings.warnings(value)] == [True]
    assert settings.warnings({**value, "mode": "monitor"}) == []


def test_canonical_entries_keep_their_meaning():
    first = plan(enforce(*NAMES, *NETWORKS), [])
    (allowed,) = first["policy"]["lists"]
    assert plan(enforce(*allowed["names"], *allowed["networks"]), []) == first

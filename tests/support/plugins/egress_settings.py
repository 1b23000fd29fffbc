# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Values of router_egress as people type them. The tests of both tools validate the same ones."""

from __future__ import annotations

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
    "https://a.example:8443/*": ["a.example:8443"],
    "": [],
    " \t\u00a0\r": [],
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
    "is not a name or network": [None, 443, True, ["a.example"]],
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
    "read as a host name": ["icmp", "any", "-a.example", "10.0.0.x"],
    "use NAME tcp/": ["github.com:22", "smtp.example:587", "db.example:5432"],
    "allows only TCP": ["pool.ntp.org:123", "192.0.2.1:53"],
    "single address": ["0.0.0.0", "0.0.0.0 tcp/22"],
}
WITH_PATH = [
    "a.com:80/443", "pool.ntp.org:123/udp", "https://192.0.2.0/24", "github.com/my-org", "a.com#b.com", "udp/123",
    "https://github.com/my-org/", "intranet/wiki", "a.com?b", "*.a.com/b verify=none", "a.com/*/b", "a.com/*.js",
    "https://a.com/b/*", "a.com/*?b",
]  # fmt: skip
CLEAR = [
    "https://a.b/", "a.b:993", "a.b tcp/22 # see: a/b", "192.0.2.0/24:22", "192.0.2.1 tcp/53", ".gov", "# a/b", "",
    "https://a.b/*", "a.b/* # all", "*.a.com/* verify=none", "https://192.0.2.1:8443/*",
]  # fmt: skip
EMPTY = [{"mode": "enforce"}, {"mode": "enforce", "allow": None}, {"mode": "enforce", "allow": ["# none", "", " "]}]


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
    (enforce(ipv6=True), "ipv6 is True"),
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
    (enforce(groups={"ci": {"clients": ["10.0.0.1", ""]}}), "ci.clients[1]: ''"),
    (enforce(groups={"ci": {"clients": "10.0.0.1"}}), "Use a list"),
    (enforce(groups={"ci": ["a.example"]}), "Use a map"),
]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Parse one entry of an egress allow list. No I/O. PRIVATE to the collection.

    api.example.com    *.example.com    .example.com    example.com:8443    https://example.com/path
    192.0.2.0/24       192.0.2.1:5432   192.0.2.0/24 udp/500-510            192.0.2.0/24 icmp

Errors are ValueErrors whose text continues a sentence that starts with the entry.
"""

from __future__ import annotations

import re
import unicodedata
from ipaddress import IPv4Network
from typing import NamedTuple

from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.egress import MAX_NAME_CHARS, WEB_PORTS, is_name

PROTOCOLS = {"icmp": 1, "tcp": 6, "udp": 17}
SCHEME_PORTS = {"http": 80, "https": 443, "ws": 80, "wss": 443}
_URL = re.compile(r"(?:(?P<scheme>[a-z][a-z0-9+.-]*)://)?(?P<authority>[^/?#]*)(?:[/?#].*)?")
_NETWORK = re.compile(r"(?P<cidr>[0-9.]+(?:/[0-9]*)?)(?::(?P<ports>[^ :]*)| (?P<service>.*))?")
_NUMBER = re.compile(r"[0-9]{1,5}")


class Name(NamedTuple):
    """An exact or wildcard host name in ASCII, with its TCP ports."""

    pattern: str
    ports: tuple[int, ...] = WEB_PORTS


class Network(NamedTuple):
    """A destination network. Protocol 0 means any protocol, and empty `ports` (else "N" or "N-M") any port."""

    cidr: IPv4Network
    protocol: int = 0
    ports: str = ""


def parse(entry: object) -> list[Name | Network]:
    """Return what an entry allows."""
    if not isinstance(entry, str) or not entry.strip():
        raise ValueError('is not a name or network. Use a string such as "api.example.com" or "192.0.2.0/24 tcp/22"')
    text = " ".join(unicodedata.normalize("NFKC", entry).lower().replace("\u3002", ".").split())
    if found := _NETWORK.fullmatch(text):
        service = found["service"] if found["ports"] is None else f"tcp/{found['ports']}"
        return [Network(network(found["cidr"]), *_service(service))]
    scheme, host, port = _split_url(text)
    if _NETWORK.fullmatch(host):
        if not scheme:
            raise ValueError("is not a network. Use a form such as 192.0.2.0/24 or 192.0.2.0/24 tcp/22")
        return [Network(network(host), PROTOCOLS["tcp"], str(port or SCHEME_PORTS[scheme]))]
    # As in AWS Network Firewall and Squid, a leading dot means a domain and its subdomains.
    hosts = [host[1:], f"*{host}"] if host.startswith(".") else [host]
    return [Name(_pattern(each), (port,) if port else WEB_PORTS) for each in hosts]


def network(text: object) -> IPv4Network:
    """Parse an IPv4 address or CIDR."""
    try:
        found = IPv4Network(str(text).strip(), strict=False)
    except ValueError:
        raise ValueError("is not an IPv4 address or CIDR. Use a form such as 192.0.2.0/24") from None
    if str(found.network_address) != str(text).strip().partition("/")[0]:
        raise ValueError(f"has host bits set. Use {found}")
    return found


def _split_url(text: str) -> tuple[str, str, int]:
    """Return the scheme (or ""), the host and the port (or 0)."""
    found = _URL.fullmatch(text)
    if found is None or " " in text or "," in found["authority"]:
        raise ValueError("contains a space or comma. Use one entry per name, with an optional port: example.com:8443")
    scheme, authority = found["scheme"] or "", found["authority"]
    if "@" in authority:
        raise ValueError("contains credentials. Use only the host name")
    if scheme and scheme not in SCHEME_PORTS:
        raise ValueError("is not an HTTP(S) URL. Use NAME:PORT for TLS, or a network such as 192.0.2.0/24 tcp/22")
    if authority.count(":") > 1:
        raise ValueError("has more than one colon. Use a name or an IPv4 network: IPv6 does not pass through the NAT")
    host, colon, port = authority.partition(":")
    return scheme, host, _port(port) if colon else 0


def _pattern(host: str) -> str:
    wildcard = "*." if host.startswith("*.") else ""
    name = host[len(wildcard) :].removesuffix(".")
    if "*" in name:
        raise ValueError("has a misplaced wildcard. Use *.example.com for subdomains, or 0.0.0.0/0 for everything")
    name = ".".join(map(_to_ascii, name.split(".")))
    if not is_name(name):
        raise ValueError(
            "is not a host name. Use labels of 1 to 63 letters, digits, hyphens or underscores, "
            f"and at most {MAX_NAME_CHARS} characters"
        )
    return wildcard + name


def _to_ascii(label: str) -> str:
    """Encode an international label. Python's codec "idna" would turn a sharp s into "ss", which is another domain."""
    if label.isascii() or not all(char == "-" or unicodedata.category(char)[0] in "LMN" for char in label):
        return label
    return "xn--" + label.encode("punycode").decode()


def _service(text: str | None) -> tuple[int, str]:
    if text is None:
        return 0, ""
    word, slash, rest = text.partition("/")
    if word == "protocol" and _NUMBER.fullmatch(rest) and 0 < int(rest) < 256:
        return int(rest), ""
    if word not in PROTOCOLS or (slash and word == "icmp"):
        raise ValueError("has an unknown protocol. Use a form such as tcp/22, udp/500-510, icmp or protocol/47")
    ports = [_port(each) for each in rest.split("-", 1)] if slash else []
    if ports != sorted(ports):
        raise ValueError("has a reversed port range. Put the lower port first")
    return PROTOCOLS[word], "-".join(map(str, dict.fromkeys(ports)))


def _port(text: str) -> int:
    if not _NUMBER.fullmatch(text) or not 0 < int(text) < 65536:
        raise ValueError("has an invalid port. Use a number from 1 to 65535")
    return int(text)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Parse and validate OCF parameters and command-line arguments. No I/O. PRIVATE to the collection.

A parser raises ValueError with a phrase such as "not a MAC address". The caller builds the full message from it:
"VALUE is not a MAC address".
"""

from __future__ import annotations

import socket

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from typing import Any


DIGITS_MAX = 18  # no valid number has more digits, and int() raises an error on very long input


def number(text: str) -> int | None:
    """Parse ASCII digits, or return None. isdigit() alone would accept characters that int() rejects."""
    return int(text) if text.isascii() and text.isdigit() and len(text) <= DIGITS_MAX else None


def words(arguments: Sequence[str]) -> list[str]:
    """Return command-line arguments with each `--name=value` split into `--name` and `value`."""
    return [part for each in arguments for part in (each.split("=", 1) if each.startswith("--") else [each])]


def integer(minimum: int, maximum: int) -> Callable[[str], int]:
    def parse(text: str) -> int:
        value = number(text)
        if value is None or not minimum <= value <= maximum:
            raise ValueError(f"not a whole number from {minimum} to {maximum}")
        return value

    return parse


def boolean(text: str) -> bool:
    word = text.lower()
    if word in ("true", "yes", "on", "1"):
        return True
    if word in ("false", "no", "off", "0"):
        return False
    raise ValueError("neither true nor false")


def ipv4(text: str) -> str:
    try:
        return socket.inet_ntoa(socket.inet_pton(socket.AF_INET, text))
    except (OSError, ValueError):
        raise ValueError("not an IPv4 address") from None


def ipv4_subnet(text: str) -> tuple[str, int]:
    """Parse a CIDR block into (network address, prefix length)."""
    address, _unused, rest = text.partition("/")
    length = number(rest)
    if length is None or not 1 <= length <= 30:
        raise ValueError("not an IPv4 subnet such as 10.0.1.0/24")
    if int.from_bytes(socket.inet_aton(ipv4(address)), "big") % (1 << (32 - length)):
        raise ValueError("not an IPv4 subnet: host bits are set")
    return address, length


def mac(text: str) -> str:
    """Normalize a MAC address to lower case with colons."""
    parts = text.lower().replace("-", ":").split(":")
    if len(parts) != 6 or not all(len(part) == 2 and is_hex(part) for part in parts):
        raise ValueError("not a MAC address")
    return ":".join(parts)


def is_hex(text: str) -> bool:
    return bool(text) and all(char in "0123456789abcdef" for char in text)


def aws_id(prefix: str) -> Callable[[str], str]:
    def parse(text: str) -> str:
        rest = text[len(prefix) + 1 :]
        if not text.startswith(f"{prefix}-") or not 8 <= len(rest) <= 17 or not is_hex(rest):
            raise ValueError(f"not an id such as {prefix}-0123456789abcdef0")
        return text

    return parse


def region(text: str) -> str:
    if "-" not in text or not all(char in "abcdefghijklmnopqrstuvwxyz0123456789-" for char in text):
        raise ValueError("not an AWS region such as eu-west-1")
    return text


def command(text: str) -> str:
    """Validate the absolute path of a command."""
    if not text.startswith("/") or any(char.isspace() for char in text):
        raise ValueError("not the absolute path of a command")
    return text


def host_name(text: str) -> str:
    labels = text.split(".")
    letters = "abcdefghijklmnopqrstuvwxyz0123456789-"
    if not all(0 < len(label) <= 63 and all(char in letters for char in label.lower()) for label in labels):
        raise ValueError("not a host name or IPv4 address")
    return text


def port(text: str) -> int:
    return integer(1, 65535)(text)


def http_url(text: str) -> str:
    scheme, _unused, rest = text.partition("://")
    name, colon, number_of_port = rest.partition("/")[0].partition(":")
    try:
        host_name(name)
        if colon:
            port(number_of_port)
    except ValueError:
        scheme = ""
    if scheme not in ("http", "https") or not all("!" <= char <= "~" and char not in '"@?#' for char in rest):
        raise ValueError("not an http(s) URL of a host name or IPv4 address, without user, password and query")
    return text.rstrip("/")


def list_of(parse: Callable[[str], Any]) -> Callable[[str], list[Any]]:
    """Return a parser for comma-separated values."""
    return lambda text: [parse(part.strip()) for part in text.split(",")]


def server(text: str) -> tuple[str, int]:
    """Parse NAME:PORT into (name, port)."""
    name, _unused, number_of_port = text.rpartition(":")
    try:
        return host_name(name), port(number_of_port)
    except ValueError:
        raise ValueError("not a list of NAME:PORT") from None


def word(text: str) -> str:
    if not text.isascii() or not text.replace("-", "").replace("_", "").isalnum():
        raise ValueError("not a name of letters, digits, - and _")
    return text

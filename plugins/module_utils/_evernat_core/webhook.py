# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Build a webhook's request URL and Authorization header from the user's settings. No I/O.

The control node validates the settings with the same code that the NAT instances send with: standard library only,
PRIVATE to the collection.
"""

from __future__ import annotations

import base64
import re
import string
from typing import NamedTuple
from urllib.parse import SplitResult, quote, unquote_to_bytes, urlsplit, urlunsplit

# Invisible characters and typographic quotes around text pasted from a web page or a word processor.
PASTED_CHARACTERS = "\u200b\u200c\u200d\u2060\ufeff\u201c\u201d\u201e\u2018\u2019\u201a"
# Python implements IDNA 2003, which maps a name with a sharp s or a final sigma to another domain than IDNA 2008 does.
AMBIGUOUS_LETTERS = frozenset("\u00df\u03c2")


class InvalidWebhook(Exception):
    """Settings from which no request can be built. The message never contains them, because they are secrets."""


class Webhook(NamedTuple):
    """An ASCII URL without credentials, and the value of the Authorization header, which may be empty."""

    url: str
    authorization: str


def parse(url: str, token: str = "") -> Webhook:
    """Normalize the settings. A token takes precedence over credentials in the URL. Raises InvalidWebhook."""
    url, token = (text.strip().strip(PASTED_CHARACTERS).strip() for text in (url, token))
    if not url.lower().startswith(("http://", "https://")):
        raise InvalidWebhook("monitoring_webhook is not a URL: it must begin with https://")
    if not url.isprintable():
        raise InvalidWebhook("monitoring_webhook contains a line break or an invisible character: remove it")
    if not re.fullmatch(r"[ -~\xa1-\xff]*", token):
        raise InvalidWebhook(
            "monitoring_webhook_token contains a line break or another character that an HTTP header cannot carry:"
            " use one line of ASCII"
        )
    try:
        parts = urlsplit(url)
        server = _server(parts)
    except ValueError:
        raise InvalidWebhook(
            "monitoring_webhook has no valid host name and port: write https://[USER:PASSWORD@]HOST[:PORT]/PATH, with"
            " HOST in ASCII (xn--) and without spaces, and percent-encode any of /?#[] in the password"
        ) from None
    path, query = (quote(text, safe=string.punctuation) for text in (parts.path, parts.query))
    return Webhook(urlunsplit((parts.scheme, server, path, query, "")), f"Bearer {token}" if token else _basic(parts))


def _server(parts: SplitResult) -> str:
    """Return HOST[:PORT] in ASCII. Raises ValueError."""
    name = parts.hostname or ""
    host = f"[{name}]" if ":" in name else name.encode("idna").decode()
    if AMBIGUOUS_LETTERS & set(name) or parts.port == 0 or not re.fullmatch(r"[\w.-]+|\[[0-9a-f:.]+\]", host):
        raise ValueError("invalid host name or port")
    return f"{host}:{parts.port}" if parts.port else host


def _basic(parts: SplitResult) -> str:
    if not (parts.username or parts.password):
        return ""
    credentials = unquote_to_bytes(f"{parts.username}:{parts.password or ''}")
    return f"Basic {base64.b64encode(credentials).decode()}"

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that exactly the user data that cloud-init would discard is refused."""

from __future__ import annotations

import base64
import gzip

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.user_data_check import problem

from tests.support.plugins import user_data_texts
from tests.support.plugins.user_data_texts import BODY, CONFIG, INVALID_YAML, RULE, SCRIPT, SECRET, TEMPLATE


def encoded(text: str, is_compressed: bool = False) -> str:
    return base64.b64encode(gzip.compress(text.encode()) if is_compressed else text.encode()).decode()


def archive(*parts: tuple[str, str]) -> str:
    body = "".join(f"--b\nContent-Type: {kind}\n\n{text}\n" for kind, text in parts)
    return f'Content-Type: multipart/mixed; boundary="b"\nMIME-Version: 1.0\n\n{body}--b--\n'


IN_BASE64 = "\nContent-Transfer-Encoding: base64"
ARCHIVE = archive(("text/cloud-config", BODY), ("text/x-shellscript", SCRIPT))
ACCEPTED = {
    **user_data_texts.ACCEPTED,
    "an archive": ARCHIVE,
    "an archive with CRLF": ARCHIVE.replace("\n", "\r\n"),
    "parts that are known by their header": archive(("text/plain", CONFIG), ("text/x-shellscript", CONFIG)),
    "an empty part": archive(("text/plain", ""), ("text/x-shellscript-per-boot", SCRIPT)),
    "an encoded part": archive((f"text/cloud-config{IN_BASE64}", encoded(f"{BODY}a: ü\n"))),
    "a compressed part": archive((f"application/x-gzip{IN_BASE64}", encoded(CONFIG, True))),
    "a type with its handler": archive(("text/part-handler", "#part-handler"), ("text/own", "data")),
    "a single MIME part": f"Content-Type: text/cloud-config\nMIME-Version: 1.0\n\n{BODY}",
    "base64": encoded(CONFIG),
    "base64 of gzip": encoded(ARCHIVE, True),
}
REFUSED = {
    **user_data_texts.REFUSED,
    "a tab after a colon": (f"{CONFIG}a:\tb\n", "is not valid YAML at line 4"),
    "an impossible date": (f"{CONFIG}a: 2026-13-01\n", "is not valid YAML,"),
    "a blank line before a template": (f"\n{TEMPLATE}{CONFIG}", "Remove everything before that header"),
    "invalid Jinja": (f"{TEMPLATE}{SCRIPT}echo ${{#PATH}}\n", "is not a valid Jinja template at line 4"),
    "an invalid part": (
        archive(("text/x-shellscript", SCRIPT), ("text/cloud-config", INVALID_YAML)),
        "has a part (number 2) that is not valid YAML at line 4",
    ),
    "an invalid compressed part": (
        archive((f"application/gzip{IN_BASE64}", encoded(INVALID_YAML, True))),
        "is not valid YAML",
    ),
    "a part without a header": (archive(("text/plain", BODY)), "does not begin with a header"),
    "a mistyped type": (archive(("text/cloudconfig", CONFIG)), "Give it a type such as text/cloud-config"),
    "an unencoded umlaut": (archive(("text/cloud-config", f"{BODY}a: ü\n")), "in a MIME archive base64"),
    "another boundary": (ARCHIVE.replace('"b"', '"c"'), "whose boundary does not occur"),
    "an archive without its version": (ARCHIVE.replace("MIME-Version: 1.0\n", ""), "needs a MIME-Version header"),
    "a blank line before an archive": (f"\n{ARCHIVE}", "on the first line"),
    "an invalid entry": (f"#cloud-config-archive\n- content: {RULE}\n", "(number 1) that is not a YAML mapping"),
    "base64 of invalid YAML": (encoded(INVALID_YAML), "is not valid YAML"),
    "base64 with a line break": (f"{encoded(CONFIG)}\n", "without base64"),
}


@pytest.mark.parametrize("text", ACCEPTED.values(), ids=ACCEPTED)
def test_what_cloud_init_processes_is_accepted(text: str) -> None:
    assert problem(text) == ""


@pytest.mark.parametrize(("text", "expected"), REFUSED.values(), ids=REFUSED)
def test_what_cloud_init_discards_is_refused_without_a_quotation(text: str, expected: str) -> None:
    message = problem(text)
    assert message.startswith("provision_user_data ")
    assert expected in message
    assert SECRET not in message.lower()


def test_base64_is_refused_where_cloud_init_does_not_decode_it() -> None:
    assert "without base64" in problem(encoded(CONFIG), may_be_base64=False)
    assert problem(CONFIG, may_be_base64=False) == ""

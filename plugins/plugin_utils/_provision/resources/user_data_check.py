# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find user data that cloud-init would discard. No I/O. PRIVATE to the collection.

cloud-init only logs a warning then, so the instance would start without, for example, the user's firewall rules.
The functions follow cloudinit/user_data.py and cloudinit/handlers/ of cloud-init 22.4 and 25.1. Each raises Discarded.
terraform/cloud_init.tf has the check for Terraform.
"""

from __future__ import annotations

import base64
import contextlib
import gzip
import json
import re
import zlib
from collections.abc import Iterator
from email import message_from_string
from email.message import Message
from typing import Any, cast

import jinja2
import yaml

SCRIPT = "text/x-shellscript"
BOOT_HOOK = "text/cloud-boothook"
CONFIG = "text/cloud-config"
CONFIG_ARCHIVE = "text/cloud-config-archive"
CONFIG_PATCH = "text/cloud-config-jsonp"
TEMPLATE = "text/jinja2"
PART_HANDLER = "text/part-handler"
PLAIN = "text/plain"
# A longer header precedes its prefix.
TYPE_BY_HEADER = {
    "#!": SCRIPT,
    "#cloud-boothook": BOOT_HOOK,
    "#cloud-config-archive": CONFIG_ARCHIVE,
    "#cloud-config-jsonp": CONFIG_PATCH,
    "#cloud-config": CONFIG,
    "#include": "text/x-include-url",
    "#part-handler": PART_HANDLER,
    "## template: jinja": TEMPLATE,
}
KNOWN_TYPES = {
    *TYPE_BY_HEADER.values(),
    "text/x-include-once-url",
    "text/x-shellscript-per-boot",
    "text/x-shellscript-per-instance",
    "text/x-shellscript-per-once",
}
TYPES_THAT_A_HEADER_OVERRIDES = (PLAIN, "text/x-not-multipart", SCRIPT)
TYPES_IN_A_TEMPLATE = (SCRIPT, BOOT_HOOK, CONFIG, CONFIG_PATCH)
GZIP_TYPE_PATTERN = re.compile(r"application/(gzip(ped|-compressed)?|x-(compress(ed)?|gunzip|gzip(-compressed)?))")
JINJA_PATTERN = re.compile(r"\{[{%#]")
COMMENT_PATTERN = re.compile(r"#(?!\s*include\b)", flags=re.IGNORECASE)  # an include may have its URL on the same line
BYTE_ORDER_MARK = "\ufeff"
SCHEMA_HINT = "`cloud-init schema --config-file FILE` shows the details."


class Discarded(Exception):
    """cloud-init would discard a text. `fact` continues a sentence about it. Neither argument quotes the text."""

    def __init__(self, fact: str, fix: str) -> None:
        super().__init__(fact, fix)
        self.fact = fact
        self.fix = fix


def problem(text: str, may_be_base64: bool = True) -> str:
    """Return an error if cloud-init would discard the text or a part of it, otherwise "".

    may_be_base64: whether cloud-init would decode the text. Debian 12's does not, and none does in a MIME archive.
    """
    try:
        _check_user_data(_without_base64(text) if may_be_base64 else text)
    except Discarded as error:
        return f"provision_user_data {error.fact}, so cloud-init would ignore it. {error.fix}"
    return ""


def is_mime(text: str) -> bool:
    return "mime-version:" in text[:4096].lower()


def _without_base64(text: str) -> str:
    try:
        return _unpacked(base64.b64decode(text, validate=True))
    except ValueError:
        return text


def _unpacked(data: bytes) -> str:
    with contextlib.suppress(OSError, EOFError, zlib.error):
        data = gzip.decompress(data)
    return data.decode(errors="surrogateescape")


def _check_user_data(text: str) -> None:
    if not is_mime(text):
        _check_content(text, _type_by_header(text))
        return
    message = message_from_string(text)
    if message.is_multipart():
        _check_parts([_read_part(part) for part in message.walk() if not part.is_multipart()])
    else:
        _check_content(*_read_part(message))


def _type_by_header(text: str, default: str = PLAIN) -> str:
    start = text.lstrip().lower()
    return next((kind for header, kind in TYPE_BY_HEADER.items() if start.startswith(header)), default)


def _read_part(part: Message) -> tuple[str, str]:
    """Return the text of a MIME part, and the type as which cloud-init processes it."""
    if part.get_content_maintype() == "multipart":
        raise Discarded(
            "is a MIME archive whose boundary does not occur",
            "Begin each part with a line of two hyphens and the boundary from Content-Type.",
        )
    data = cast(bytes, part.get_payload(decode=True))
    kind = part.get_content_type()
    if GZIP_TYPE_PATTERN.fullmatch(kind):
        text = _unpacked(data)
        return text, _type_by_header(text)
    text = data.decode(errors="surrogateescape")
    if kind in TYPES_THAT_A_HEADER_OVERRIDES:
        return text, _type_by_header(text, kind)
    return text, kind


def _check_parts(parts: list[tuple[str, str]]) -> None:
    has_own_types = any(kind == PART_HANDLER for _text, kind in parts)
    for number, (text, kind) in enumerate(parts, start=1):
        if has_own_types and kind not in KNOWN_TYPES:
            continue
        try:
            _check_content(text, kind)
        except Discarded as error:
            raise Discarded(f"has a part (number {number}) that {error.fact}", error.fix) from None


def _check_content(text: str, kind: str) -> None:
    if kind not in KNOWN_TYPES:
        _check_unknown(text, kind)
    elif re.search("[\ud800-\udfff]", text):
        # Python's MIME parser, which cloud-init uses, also turns unencoded characters up to U+00FF into such bytes.
        raise Discarded(
            "has characters outside ASCII that cloud-init cannot decode",
            "Use UTF-8, and in a MIME archive base64, as `cloud-init devel make-mime` does.",
        )
    elif kind == CONFIG:
        _load_yaml(text, dict, "mapping")
    elif kind == CONFIG_ARCHIVE:
        _check_parts([*_read_entries(_load_yaml(text, list, "list") or [])])
    elif kind == CONFIG_PATCH:
        _check_patch(text)
    elif kind == TEMPLATE:
        _check_template(text)


def _check_unknown(text: str, kind: str) -> None:
    """Accept only a text with which nothing is lost."""
    if all(COMMENT_PATTERN.match(line.lstrip()) for line in text.splitlines() if line.strip()):
        return
    if kind != PLAIN or _type_by_header(text) != PLAIN:
        raise Discarded("has a type that cloud-init does not process", f"Give it a type such as {CONFIG} or {SCRIPT}.")
    if text.startswith(BYTE_ORDER_MARK):
        raise Discarded("begins with a byte order mark", "Save the file as UTF-8 without a BOM.")
    raise Discarded(
        "does not begin with a header such as #cloud-config or #!/bin/sh",
        "Put the header on the first line, before any comment and without a space after #. Pass the text itself,"
        " without base64 or gzip. A MIME archive needs a MIME-Version header instead.",
    )


def _load_yaml(text: str, expected: type, name: str) -> Any:
    """Return a YAML document, or None if it is empty. `name` is YAML's term for the expected type."""
    try:
        document = yaml.safe_load(text)
    except Exception as error:  # PyYAML raises built-in errors too, as for the date 2026-13-01
        mark = getattr(error, "problem_mark", None)
        place = f" at line {mark.line + 1}" if mark else ""
        raise Discarded(f"is not valid YAML{place}", f"Correct it: {SCHEMA_HINT}") from None
    if document is not None and not isinstance(document, expected):
        raise Discarded(f"is not a YAML {name}", f"Correct it: {SCHEMA_HINT}")
    return document


def _read_entries(entries: list[Any]) -> Iterator[tuple[str, str]]:
    """Yield the text and type of each entry of a #cloud-config-archive."""
    for entry in entries:
        fields = entry if isinstance(entry, dict) else {"content": entry}
        content = fields.get("content", "")
        text = content.decode(errors="replace") if isinstance(content, bytes) else content
        if not isinstance(text, str):
            raise Discarded("has an entry whose content is not a string", "Write the content after `content: |`.")
        yield text, str(fields.get("type") or _type_by_header(text, CONFIG)).partition(";")[0].strip().lower()


def _check_patch(text: str) -> None:
    try:
        operations = json.loads(text.lstrip().removeprefix("#cloud-config-jsonp"))
    except ValueError:
        operations = None
    if not isinstance(operations, list):
        raise Discarded("is not a JSON patch", "Write a JSON list of operations after the header.")


def _check_template(text: str) -> None:
    """Check what does not depend on the instance's data, with which cloud-init renders the template."""
    header, _newline, body = text.partition("\n")
    if not re.fullmatch(r"##\s*template:\s*jinja\s*", header, flags=re.IGNORECASE):
        raise Discarded(
            "is a template whose first line is not exactly `## template: jinja`",
            "Remove everything before that header, and the rest of its line.",
        )
    try:
        jinja2.Environment(extensions=["jinja2.ext.do"]).parse(body)
    except jinja2.TemplateSyntaxError as error:
        raise Discarded(
            f"is not a valid Jinja template at line {error.lineno + 1}",
            "Correct it, and put text that only resembles Jinja in a raw block.",
        ) from None
    if JINJA_PATTERN.match(body.lstrip()):
        return
    kind = _type_by_header(body)
    if body.strip() and kind not in TYPES_IN_A_TEMPLATE:
        raise Discarded(
            "is a template without a second header",
            "Put #cloud-config, #!/bin/sh or #cloud-boothook on its second line.",
        )
    if not JINJA_PATTERN.search(body):
        _check_content(f"\n{body}", kind)  # the empty line keeps the line numbers

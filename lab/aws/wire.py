# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Format a response's body as AWS sends it. No I/O."""

from __future__ import annotations

CHUNK_BYTES = 8192
INDENTS = {"ec2": 4, "autoscaling": 2, "cloudformation": 2, "iam": 2, "sns": 2, "sts": 2}  # spaces for each level


def indented(xml: bytes, spaces: int) -> bytes:
    """Put each element of compact XML on its own line. Text stays as it is, and an empty element stays empty."""
    parts, depth, previous = [], 0, b""
    for tag in xml.split(b"<")[1:]:  # each with the text that follows it
        is_end = tag.startswith(b"/")
        depth -= is_end
        if previous.endswith(b">") and not (is_end and _is_start(previous)):
            parts.append(b"\n" + b" " * (spaces * depth))
        parts.append(b"<" + tag)
        depth += _is_start(tag)
        previous = tag
    return b"".join(parts)


def _is_start(tag: bytes) -> bool:
    return not tag.startswith((b"/", b"?")) and not tag.partition(b">")[0].endswith(b"/")


def chunked(body: bytes) -> bytes:
    """Return the body in HTTP's chunked transfer coding."""
    chunks = [body[start : start + CHUNK_BYTES] for start in range(0, len(body), CHUNK_BYTES)]
    return b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in [*chunks, b""])

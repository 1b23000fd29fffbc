# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Normalize and validate the AWS resource IDs in variables and module options. No I/O. PRIVATE to the collection."""

from __future__ import annotations

import re

TYPES_BY_PREFIX = {
    "acl": "a network ACL",
    "ami": "an AMI",
    "eipalloc": "an Elastic IP",
    "eni": "a network interface",
    "i": "an instance",
    "igw": "an internet gateway",
    "nat": "a NAT gateway",
    "rtb": "a route table",
    "sg": "a security group",
    "subnet": "a subnet",
    "vpc": "a VPC",
}
ID = rf"(?:{'|'.join(TYPES_BY_PREFIX)})-(?:[0-9a-f]{{17}}|[0-9a-f]{{8}})"
EXAMPLE_DIGITS = "0123456789abcdef0"
# An ID, alone, in an ARN, or followed by its name as in the AWS console.
PASTED_ID_PATTERN = re.compile(rf"(?:arn:\S+/)?({ID})(?:\s*[\s(|/].*)?", re.IGNORECASE)
# Whitespace, and the invisible characters in text copied from a web page.
INVISIBLE_PATTERN = re.compile(r"[\s\u200b-\u200f\u2060\ufeff]+")


def normalize(text: str) -> str:
    """Extract the ID in its canonical form. Return the trimmed text if it contains no ID."""
    visible = re.sub(INVISIBLE_PATTERN, " ", text).strip()
    match = PASTED_ID_PATTERN.fullmatch(visible) or PASTED_ID_PATTERN.fullmatch(visible.replace(" ", ""))
    return match[1].lower() if match else visible


def problem(name: str, text: str, kind: str) -> str:
    """Return an error message if the variable `name` does not hold an ID of this kind, or an empty string."""
    if text.startswith(f"{kind}-"):
        return ""
    return _wrong_id_message(name, text, kind)


def option_problem(name: str, text: str | None, kind: str) -> str:
    """Return an error message unless the module option `name` is exactly one ID of this kind, or an empty string."""
    if not text:
        return f"{name} is empty. Expected an ID like {kind}-{EXAMPLE_DIGITS}."
    if text.startswith(f"{kind}-") and re.fullmatch(ID, text):
        return ""
    # Quotes show the whitespace that a command's output or a pasted ID may have.
    return _wrong_id_message(name, text if re.fullmatch(ID, text) else repr(text), kind)


def _wrong_id_message(name: str, text: str, kind: str) -> str:
    actual_type = TYPES_BY_PREFIX[text.partition("-")[0]] if re.fullmatch(ID, text) else ""
    reason = (
        f": that is {actual_type}, not {TYPES_BY_PREFIX[kind]}"
        if actual_type
        else f", which is not the ID of {TYPES_BY_PREFIX[kind]}"
    )
    return f"{name} is {text}{reason}. Expected an ID like {kind}-{EXAMPLE_DIGITS}."

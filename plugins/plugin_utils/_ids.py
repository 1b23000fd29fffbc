# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ids of AWS's objects, as people copy them and mix them up. No I/O. PRIVATE to the collection."""

from __future__ import annotations

import re

KINDS = {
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
ID = rf"(?:{'|'.join(KINDS)})-(?:[0-9a-f]{{17}}|[0-9a-f]{{8}})"
# An ARN, or what the console shows: the id with the name behind it.
COPIED = re.compile(rf"(?:arn:\S+/)?({ID})(?:\s*[\s(|/].*)?", re.IGNORECASE)
# Blanks, and what can't be seen in a text that was copied from a web page.
UNSEEN = re.compile(r"[\s\u200b-\u200f\u2060\ufeff]+")


def normalize(text: str) -> str:
    """The id in a text, as AWS writes it; or the text, if there is no id in it."""
    seen = re.sub(UNSEEN, " ", text).strip()
    found = COPIED.fullmatch(seen) or COPIED.fullmatch(seen.replace(" ", ""))
    return found[1].lower() if found else seen


def problem(name: str, text: str, kind: str) -> str:
    """A sentence if the text can't be an id of this kind, or an empty text. name: of the variable that has it."""
    if text.startswith(f"{kind}-"):
        return ""
    other = KINDS[text.partition("-")[0]] if re.fullmatch(ID, text) else ""
    said = f": that is {other}, not {KINDS[kind]}" if other else f", which is not the id of {KINDS[kind]}"
    return f"{name} is {text}{said}. An id is like {kind}-0123456789abcdef0."

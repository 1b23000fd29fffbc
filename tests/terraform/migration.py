# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The migration from a NAT gateway, as docs/migration.md gives it: a root module for each step.

Each documented block follows a comment `<!-- migration: NAME -->`. It is edited into the configuration as a reader
would: a block with the line `# ...` sets arguments, and any other block replaces the one with the same header.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from lab import ROOT

PAGE = ROOT / "docs/migration.md"
SOURCE = "./evernat/terraform"  # of the NAT module in the documented blocks, relative to the root module
ELISION = "  # ...\n"

# The documented blocks that are in effect after each step.
ADDED = ("add",)
SWITCHED = (*ADDED, "switch")
SWITCHED_BACK = (*SWITCHED, "add", "back")
REMOVED = (*SWITCHED, "remove", "keep")
REUSED = (*REMOVED, "reuse")


def documented() -> dict[str, str]:
    """Return the page's HCL by the name of its step."""
    return dict(re.findall(r"^<!-- migration: (\w+) -->\n```hcl\n(.*?)^```$", PAGE.read_text(), re.M | re.S))


def configuration(start: str, steps: tuple[str, ...], nat_arguments: str = "") -> str:
    """Return a root module after some steps.

    start: the root module before the migration. It has `module "vpc"`, and each block ends on a line of its own.
    nat_arguments: further lines for `module "nat"`.
    """
    blocks = {_identity(header, body): (header, body) for header, body in _blocks(start)}
    for step in steps:
        for header, body in _blocks(documented()[step]):
            key = _identity(header, body)
            if ELISION in body:
                body = _with_arguments(blocks[key][1], body.replace(ELISION, ""))
            elif header == 'module "nat"':
                body += f"{nat_arguments}\n"
            blocks[key] = header, body
    return "\n".join(f"{header} {{\n{body}}}\n" for header, body in blocks.values())


def _blocks(text: str) -> Iterator[tuple[str, str]]:
    for found in re.finditer(r"^(\w[^\n]*) \{\n(.*?)^\}$", text, re.M | re.S):
        yield found[1], found[2]


def _identity(header: str, body: str) -> str:
    """Return a key for a block. A moved block and its reverse have the same."""
    return " ".join(sorted(re.findall(r"= (.+)", body))) if header == "moved" else header


def _with_arguments(body: str, arguments: str) -> str:
    for name in re.findall(r"^  (\w+) *=", arguments, re.M):
        body = re.sub(rf"^  {name} *=.*\n", "", body, flags=re.M)
    return body + arguments

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe a snapshot as its differences from a similar one, so that a change to both shows in only one file."""

from __future__ import annotations

import difflib
from collections.abc import Iterator, Sequence

# The base of each variant. A base is stored whole, and its test must come first, which writes it first.
BASES = {
    **dict.fromkeys(("host-settings", "host-alternative", "host-egress"), "host-shared"),
    "host-nat64": "host-zones",
    **{f"playbook-site-{name}": "playbook-site" for name in ("without-hosts", "cutover", "other-host", "leaving-host")},
    **{f"playbook-configure-{name}": "playbook-configure" for name in ("alternative", "tags-cluster")},
    **{f"playbook-configure-tags-{name}": "playbook-configure-zones" for name in ("check", "router")},
    "playbook-switchover-check": "playbook-switchover",
    "playbook-upgrade-check": "playbook-upgrade",
    "playbook-upgrade-terraform": "playbook-upgrade-zones",
    "playbook-trial-terraform-spot": "playbook-trial-terraform",
}
HEADING = "=="  # starts a play or a file
LONGEST_REMOVAL = 3  # lines; the base has the middle of a longer one


def differences(base: str, variant: str) -> str:
    """Return a diff without line numbers. Each hunk starts with the base's last heading and the preceding line."""
    return "".join(f"{line}\n" for line in _hunks(base.splitlines(), variant.splitlines()))


def _hunks(old: Sequence[str], new: Sequence[str]) -> Iterator[str]:
    shown = None
    for kind, start, end, new_start, new_end in difflib.SequenceMatcher(None, old, new, autojunk=False).get_opcodes():
        if kind == "equal":
            continue
        heading = next((line for line in reversed(old[:start]) if line.startswith(HEADING)), "")
        yield "@@" if heading == shown else f"@@ {heading[:80]}".rstrip()
        shown = heading
        yield from (f" {line}".rstrip() for line in old[max(0, start - 1) : start])
        removed = old[start:end]
        if len(removed) > LONGEST_REMOVAL:
            removed = [removed[0], "[...]", removed[-1]]
        yield from (f"-{line}" for line in removed)
        yield from (f"+{line}" for line in new[new_start:new_end])

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The generated parts of problems.md: the table of all kinds, and each kind's fixes."""

from __future__ import annotations

import re

from _evernat_core import problems
from evernat.health import fixes
from evernat.state import managed
from tests.support.docs import markdown

OPERATIONS = {
    problems.MOVE: "move",
    problems.DRAIN: "drain",
    problems.ENI_MOVE: "ENI move",
    problems.ROLLOUT: "rollout",
    problems.VERIFY: "verify",
    problems.WINDOW: "window",
    problems.MEASURE: "measure",
}
TOOLS = {managed.SITE: "Ansible", managed.TERRAFORM: "Terraform", managed.CONFIGURE: "`configure`"}
PLACEHOLDERS = {
    "host": "NODE",
    "resource": "RESOURCE",
    "watcher": "WATCHER",
    "agent": "AGENT",
    "forget": "--refresh",
    "port": "port",
    "ports": "3780",
    "key": "",
}
PROGRAM = r"(?:ansible-playbook|crm_\w+|evernat(?:-router)?|journalctl|rm|systemctl|terraform)"
PROSE = r"(?:on|to|with|shows|lists|if|there)\b"  # words that end a command
# A command with its arguments, or the name of a setting or another identifier.
CODE = re.compile(
    rf"\b{PROGRAM}(?: (?!{PROSE})[^\s,;:]*[^\s,;:.])+|\b[a-z]+(?:_[a-z]+)+\b|/etc/\w+|/var/log/\S+|\w+:[A-Z]\w+"
)


def overview() -> str:
    rows = []
    for name, kind in problems.KINDS.items():
        blocked = [label for operation, label in OPERATIONS.items() if operation in kind.blocks]
        rows.append([f"[`{name}`](#{name})", kind.severity, "yes" if kind.is_ready else "no", ", ".join(blocked)])
    return markdown.table(["Problem", "Level", "Ready", "Blocks"], rows)


def fix(kind: str) -> str:
    """Return the fix that `evernat status` prints, once for each tool if they differ."""
    tools_by_fix: dict[str, list[str]] = {}
    for tool, label in TOOLS.items():
        text = fixes.BY_KIND[tool].get(kind, problems.KINDS[kind].fix)
        tools_by_fix.setdefault(_as_markdown(text), []).append(label)
    if len(tools_by_fix) == 1:
        return f"**Fix:** {next(iter(tools_by_fix))}"
    return "\n".join(f"- **Fix with {' or '.join(tools)}:** {text}" for text, tools in tools_by_fix.items())


def _as_markdown(message: str) -> str:
    text = CODE.sub(r"`\g<0>`", message.format(**PLACEHOLDERS))
    text = re.sub(
        r"docs/(\w+)\.md#([\w-]+)", lambda link: f"[{link[2].replace('-', ' ')}](../{link[1]}.md#{link[2]})", text
    )
    return f"{text}."

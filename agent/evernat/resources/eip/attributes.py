# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pass a switchover's details between its two nodes and `evernat move`, in node attributes (pacemaker/names.py).

Pacemaker itself records no exit reason for `migrate_from`.
"""

from __future__ import annotations

from evernat.util import process
from evernat.util.log import MAX_REASON_CHARS, one_line

TYPE_CHECKING = False
if TYPE_CHECKING:
    from evernat.pacemaker.ocf import Call

COMMAND_SECONDS = 5.0  # timeout for a Pacemaker command


def publish(call: Call, name: str, text: str, node: str | None = None) -> None:
    """Set a private attribute, by default on this node."""
    value = one_line(text).replace('"', "'")[:MAX_REASON_CHARS]
    run(call, [*_command(call, name), *(["--node", node] if node else []), "--private", "--update", value])


def read(call: Call, name: str) -> str:
    """Return an attribute of this node, or ""."""
    from evernat.pacemaker import commands  # the monitor action does not need it

    output = commands.attrd(["--name", full_name(call, name), "--query"], call.deadline)[1]
    return "".join(commands.attribute_values(output).values())


def delete(call: Call, name: str) -> None:
    run(call, [*_command(call, name), "--delete"])


def resource(call: Call) -> str:
    return call.environ.get("OCF_RESOURCE_INSTANCE", "")


def full_name(call: Call, name: str) -> str:
    """Return the name with this resource's suffix, such as remark-nat-a for eip-nat-a."""
    return resource(call).replace("eip", name, 1)


def run(call: Call, command: list[str]) -> None:
    """Run a command, and only log an error: the result is a brief restart, whereas a failed stop blocks failovers."""
    result = process.run(command, min(COMMAND_SECONDS, call.deadline.left()))
    if result.returncode:
        call.log("warning", action=call.action, reason=process.failure_reason(result))


def _command(call: Call, name: str) -> list[str]:
    return ["attrd_updater", "--name", full_name(call, name)]

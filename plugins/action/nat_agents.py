# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Action plugin of `evernat.aws.nat_agents`: install the agent package on a node, for the role cluster.

The role's install.py compares the installed files on the node. The package is uploaded only if that version is missing.
"""

from __future__ import annotations

import shlex
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

PACKED = "library.json"  # install.py prints this name to request the upload


class ActionModule(ActionBase):
    TRANSFERS_FILES = False

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        library, packed = self._task.args["library"], self._task.args["packed"]
        files = self._install(library)
        if PACKED in files and not self._task.check_mode:
            # Pass the content as a secret, or all of it would be logged to the journal.
            wanted = {"files": [{"path": f"{library}/{PACKED}", "secret": packed}]}
            sent = self._execute_module("evernat.aws.host_state", wanted, task_vars=task_vars)
            if sent.get("failed"):
                return {**result, **sent}
            files = [f"{library}/{PACKED}", *self._install(library)]
        return {**result, "changed": bool(files), "files": files}

    def _install(self, library: str) -> list[str]:
        """Run install.py and return the paths that it changed, or would change in check mode."""
        verb = "look" if self._task.check_mode else "write"
        command = shlex.join(["python3", "-I", "-c", self._task.args["program"], library, verb])
        response = self._low_level_execute_command(command)
        if response["rc"]:
            raise AnsibleActionFail(f"The agents were not installed: {response['stderr'] or response['stdout']}")
        # Ignore other terminal output, such as sudo's.
        return [line for line in response["stdout"].splitlines() if line == PACKED or line.startswith("/")]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Action plugin of `evernat.aws.nat_agents`: install the Python package of the Pacemaker resource agents on a node.

The plugin runs the `cluster` role's script install.py on the node, which checks the installed files. The package is
uploaded only if the node does not have this version.
"""

from __future__ import annotations

import shlex
from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

# The agent's source files as one JSON object. install.py prints this name to request the upload.
BUNDLE_FILE = "library.json"
# SSH's terminal mixes the warnings of the login shell and of sudo into the output. They precede this word.
OUTPUT_MARKER = "evernat-output"


class ActionModule(ActionBase):
    TRANSFERS_FILES = False

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        install_dir, bundle = self._task.args["library"], self._task.args["packed"]
        files = self._install(install_dir)
        if BUNDLE_FILE in files and not self._task.check_mode:
            # Pass the content as a secret, or all of it would be logged to the journal.
            upload_args = {"files": [{"path": f"{install_dir}/{BUNDLE_FILE}", "secret": bundle}]}
            upload = self._execute_module("evernat.aws.host_state", upload_args, task_vars=task_vars)
            if upload.get("failed"):
                return {**result, **upload}
            files = [f"{install_dir}/{BUNDLE_FILE}", *self._install(install_dir)]
        return {**result, "changed": bool(files), "files": files}

    def _install(self, install_dir: str) -> list[str]:
        """Run install.py and return the paths that it changed, or would change in check mode."""
        mode = "look" if self._task.check_mode else "write"  # "look" is install.py's dry run
        command = shlex.join(["python3", "-I", "-c", self._task.args["program"], install_dir, mode])
        response = self._low_level_execute_command(f"echo {OUTPUT_MARKER}; {command}")
        output = response["stdout"].rpartition(OUTPUT_MARKER)[2]
        if response["rc"]:
            reason = f"{output} {response['stderr']}".strip()
            raise AnsibleActionFail(f"The agents were not installed: {reason}")
        return [line for line in output.splitlines() if line == BUNDLE_FILE or line.startswith("/")]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Action plugin of `evernat.aws.nat_host_move`: move client traffic to the standby node by running `evernat move`.

The `cluster` role uses it. The command's report is displayed even without -v.
"""

from __future__ import annotations

import json
import shlex
from typing import Any

from ansible.plugins.action import ActionBase


class ActionModule(ActionBase):
    TRANSFERS_FILES = False

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        refusal = self._task.args.get("refusal")  # an error message if the role's own checks rule out a switchover
        if refusal:
            return {**result, "failed": True, "msg": refusal}
        command = [str(word) for word in self._task.args["command"]]
        response = self._low_level_execute_command(
            shlex.join([*command, "--check"] if self._task.check_mode else command)
        )
        # Ignore other terminal output, such as sudo's.
        json_lines = [line for line in response["stdout"].splitlines() if line.startswith("{")]
        if not json_lines:
            return {**result, "failed": True, "msg": f"{response['stdout'].strip()} {response['stderr']}".strip()}
        report = json.loads(json_lines[-1])
        has_moved = bool(report["moves"]) and not report["refused"]
        result.update(changed=has_moved, failed=response["rc"] != 0, msg=report["text"])
        if node := report.get("suggested_from"):  # the text suggests the node's command, not the playbook
            result["msg"] = (
                f"Nothing was moved: each egress IP is on its preferred node. To move the traffic off {node}, "
                f"run the playbook evernat.aws.switchover with -e switchover_from={node}"
            )
        return {**result, "_ansible_verbose_always": True}

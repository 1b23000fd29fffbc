# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Action plugin of `evernat.aws.nat_host_eni`: compare changed ENI settings with EC2 before a node changes.

_eni_changes.py has the decisions. The module of the same name queries EC2 from the node, because the control node may
have no AWS credentials.
"""

from __future__ import annotations

import base64
from typing import Any

from ansible.plugins.action import ActionBase
from ansible_collections.evernat.aws.plugins.filter.agent_files import agent_files
from ansible_collections.evernat.aws.plugins.plugin_utils import _eni_changes

MODULE_NAME = "evernat.aws.nat_host_eni"
ARGUMENT_SPEC = {"router": {"type": "dict", "default": {}}, "cluster": {"type": "dict", "default": {}}}
CIB_PATH = "/var/lib/pacemaker/cib/cib.xml"  # unlike cibadmin, this also works while Pacemaker is stopped


class ActionModule(ActionBase):
    TRANSFERS_FILES = False

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = {**super().run(tmp, task_vars), "changed": False}
        options = self.validate_argument_spec(ARGUMENT_SPEC)[1]
        cluster = options["cluster"]
        applied = _eni_changes.parse(self._read_cib(task_vars))
        changes = _eni_changes.changes(applied, options["router"], cluster)
        if not changes:
            return result
        request = _eni_changes.request(changes, applied, cluster)
        answer = self._execute_module(
            MODULE_NAME, {"request": request, "library": agent_files({})}, task_vars=task_vars
        )
        if "interfaces" in answer:
            problems = _eni_changes.contradictions(changes, answer["interfaces"], request["region"])
        else:
            problems = [_eni_changes.unanswered(changes, answer.get("error") or answer.get("msg", ""))]
        if problems:
            return {**result, "failed": True, "msg": _eni_changes.refusal(problems, applied)}
        return result

    def _read_cib(self, task_vars: dict[str, Any] | None) -> bytes:
        """Return the node's copy of Pacemaker's configuration, or nothing if it has none."""
        read = self._execute_module("ansible.builtin.slurp", {"src": CIB_PATH}, task_vars=task_vars)
        return base64.b64decode(read.get("content", ""))

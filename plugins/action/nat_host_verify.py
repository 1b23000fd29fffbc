# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The module `evernat.aws.nat_host_verify`: the host is asked by the module, and its answers are judged here."""

from __future__ import annotations

import json
from typing import Any

from ansible.plugins.action import ActionBase
from ansible_collections.evernat.aws.plugins.action.role_settings import ActionModule as RoleSettings
from ansible_collections.evernat.aws.plugins.plugin_utils import _host_health


class ActionModule(RoleSettings):
    _requires_connection = True

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = ActionBase.run(self, tmp, task_vars)
        variables = task_vars or {}
        wanted = self.settings(variables, "cluster", (), is_inside=True)
        if wanted.get("failed"):
            return {**result, **wanted}
        known = {**variables, "__cluster_wanted": wanted}
        templar = self._templar.copy_with_new_env(available_variables=known)
        questions = templar.template(known[self._task.args["questions"]])
        agents = {
            each["instance"]: _host_health.dry_run_command(each, questions["ocf"])
            for each in questions.get("agents", ())
        }
        asked = {**questions, "agents": None, "commands": {**questions["commands"], **agents}}
        told = self._execute_module(module_args={"questions": asked}, task_vars=task_vars)
        if "answers" not in told:
            return {**result, **told}
        here = variables["inventory_hostname"]
        others = [host for host in variables["ansible_play_hosts"] if host != here]
        verdict = _host_health.evaluate(questions, told["answers"], others)
        if verdict.findings:
            closing = questions.get("closing", "")
            findings = "\n".join(f"{here}: {finding} {closing}".rstrip() for finding in verdict.findings)
            return {**result, "failed": True, "msg": findings}
        result["warnings"] = [f"{here}: {text}" for text in verdict.unverified]
        said = told["answers"].get("status", {}).get("stdout", "")
        fine = [f"{here}: {text}" for text in verdict.passed]
        names, known = [node["name"] for node in wanted.get("nodes", ())], variables["hostvars"]
        is_told = said and names and all(name in known for name in names)
        stands = {"summary": _host_health.summary(json.loads(said), [known[name] for name in names])} if is_told else {}
        return {**result, "changed": False, "stdout": said, "fine": fine, **stands}

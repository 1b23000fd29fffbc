# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The module `evernat.aws.nat_pair_parts`: it works on the controller alone, with the variables of the host."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible.plugins.action import ActionBase
from ansible_collections.evernat.aws.plugins.action.role_settings import ActionModule as RoleSettings
from ansible_collections.evernat.aws.plugins.action.role_settings import Validated, failure
from ansible_collections.evernat.aws.plugins.plugin_utils import _regions, _typos
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.checks import existing


class ActionModule(RoleSettings):
    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = ActionBase.run(self, tmp, task_vars)
        self.validate_argument_spec({})
        parts, problems, result["warnings"] = self.derive_variables(task_vars or {})
        return {**result, **(failure(problems) if problems else {"changed": False, "variables": parts})}

    def derive_variables(self, variables: Mapping[str, Any]) -> Validated:
        """The variables that follow for the host's roles, and all that is wrong with those that are there."""
        host, inventory = variables["inventory_hostname"], variables["groups"].get("evernat_hosts", [])
        judged = self.validate_role(variables, "cluster", ("router", "monitoring"), is_inside=False)
        settings = existing.normalize(judged.settings)
        region = _regions.problem(
            "cluster_region", settings.get("region", ""), _regions.known_regions(), _regions.has_endpoint
        )
        told = [region, *existing.problems(settings, host, inventory)]
        problems = [*judged.problems, *_typos.additional_problems(judged.problems, told)]
        if problems:
            return Validated({}, problems, judged.warnings)
        parts = existing.variables(settings, host)
        return Validated(parts, self.host_problems({**variables, **parts}), judged.warnings)

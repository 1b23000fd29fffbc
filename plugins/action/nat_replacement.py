# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The module `evernat.aws.nat_replacement`, for the pair that the variables of the role provision describe."""

from __future__ import annotations

import functools
from collections.abc import Sequence
from typing import Any

from ansible.plugins.action import ActionBase
from ansible_collections.evernat.aws.plugins.action.role_settings import ActionModule as RoleSettings
from ansible_collections.evernat.aws.plugins.action.role_settings import failure
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Refused
from ansible_collections.evernat.aws.plugins.plugin_utils._aws_action import AwsAction
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.plan import replacement

SECONDS = 1800.0
IMAGE = "make an image"
WAIT = "EC2 copies the hosts' disks, which takes some minutes. Their clients don't notice."


class ActionModule(RoleSettings, AwsAction):
    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = ActionBase.run(self, tmp, task_vars)
        variables = task_vars or {}
        self.options({})
        judged = self.pair_settings(variables)
        if judged.problems:
            return {**result, **failure(judged.problems)}
        wanted, is_check = judged.settings, self._task.check_mode
        hosts = variables.get("hostvars", {})
        names = [name for name in (f"{wanted['name']}-{each['name']}" for each in wanted["hosts"]) if name in hosts]
        revisions = {name: hosts[name].get("evernat_revision", {}).get("revision", "") for name in names}
        say = functools.partial(self._say, wanted["name"])
        try:
            done = self.request(
                wanted["region"], lambda apis: replacement.run(wanted, revisions, apis, is_check, say), SECONDS
            )
        except Refused as refused:
            return {**result, **failure([str(refused)])}
        return {**result, **done}

    def _say(self, pair: str, steps: Sequence[str]) -> None:
        """Before it begins: an image takes EC2 some minutes."""
        is_check = self._task.check_mode
        for place, text in enumerate(steps, 1):
            self._display.display(f"{pair}: {'would' if is_check else f'{place}/{len(steps)}'} {text}")
        if not is_check and any(text.startswith(IMAGE) for text in steps):
            self._display.display(f"{pair}: {WAIT}")

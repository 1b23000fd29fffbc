# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Action plugin of `evernat.aws.nat_replacement`: set up Auto Scaling to replace failed NAT instances.

It reads the settings of the cluster ("pair") from the variables of the `provision` role.
plugin_utils/_pair/plan/replacement.py decides which AWS calls to make.
"""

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

TIMEOUT_SECONDS = 1800.0
# Identifies the slow step that creates an AMI. It must match that step's text in _pair/resources/autoscaling.py.
IMAGE_STEP_PREFIX = "make an image"
WAIT_MESSAGE = "EC2 is copying the instances' disks, which takes a few minutes. Clients are not affected."


class ActionModule(RoleSettings, AwsAction):
    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = ActionBase.run(self, tmp, task_vars)
        variables = task_vars or {}
        self.options({})
        validated = self.pair_settings(variables)
        if validated.problems:
            return {**result, **failure(validated.problems)}
        settings, check_mode = validated.settings, self._task.check_mode
        hostvars = variables.get("hostvars", {})
        names = [
            name for name in (f"{settings['name']}-{each['name']}" for each in settings["hosts"]) if name in hostvars
        ]
        # A revision is the hash of a node's configuration. If it has changed, the node needs a new AMI.
        revisions = {name: hostvars[name].get("evernat_revision", {}).get("revision", "") for name in names}
        announce = functools.partial(self._announce, settings["name"])
        try:
            outcome = self.request(
                settings["region"],
                lambda apis: replacement.run(settings, revisions, apis, check_mode, announce),
                TIMEOUT_SECONDS,
            )
        except Refused as refused:
            return {**result, **failure([str(refused)])}
        return {**result, **outcome}

    def _announce(self, pair: str, steps: Sequence[str]) -> None:
        """Display the steps before they run, because EC2 takes several minutes to create an image."""
        is_check = self._task.check_mode
        for number, text in enumerate(steps, 1):
            self._display.display(f"{pair}: {'would' if is_check else f'{number}/{len(steps)}'} {text}")
        if not is_check and any(text.startswith(IMAGE_STEP_PREFIX) for text in steps):
            self._display.display(f"{pair}: {WAIT_MESSAGE}")

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Action plugin of `evernat.aws.nat_host_firewall`: check a node's firewall before the role `router` changes it."""

from __future__ import annotations

import shlex
from typing import Any

from ansible.plugins.action import ActionBase
from ansible_collections.evernat.aws.plugins.plugin_utils import _router_probe
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.settings import unset_problem

ARGUMENT_SPEC = {
    "argv": {"type": "list", "elements": "str", "required": True},
    "stdin": {"default": ""},
    "may_refuse": {"type": "bool", "default": True},
    "find": {"type": "list", "elements": "str", "required": True},
    "list_clients": {"required": True},
    "services": {"type": "list", "elements": "dict", "default": []},
    "address": {"default": ""},
    "policy_files": {"type": "list", "elements": "str", "default": []},
}
ENFORCING_PATTERN = '"mode": *"enforce"'
UNTESTED_MESSAGE = "Your rules in FORWARD could not be tested: {0}"


class ActionModule(ActionBase):
    TRANSFERS_FILES = False

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        options = self.validate_argument_spec(ARGUMENT_SPEC)[1]
        result.update(changed=False, found=self._existing(options["find"]), is_blocked=False)
        listing = self._low_level_execute_command(options["list_clients"])["stdout"]
        result.update(test_networks=_router_probe.parse(listing, options["services"]), address=options["address"])
        if self._enforces(options["policy_files"]):
            node = (task_vars or {})["inventory_hostname"]
            return {**result, "failed": True, "msg": unset_problem([node], "its egress filter is in enforce mode")}
        if self._task.check_mode:  # the test needs temporary rules
            return result
        command = {"argv": options["argv"], "stdin": options["stdin"]}
        test = self._execute_module("ansible.builtin.command", command, task_vars=task_vars)
        if test.get("rc") == 0:
            return result
        message = test.get("stdout") or UNTESTED_MESSAGE.format(test.get("stderr") or test.get("msg"))
        return {**result, "is_blocked": True, "failed": options["may_refuse"], "msg": message}

    def _enforces(self, policy_files: list[str]) -> bool:
        if not policy_files:
            return False
        search = self._low_level_execute_command(shlex.join(["grep", "-qs", ENFORCING_PATTERN, *policy_files]))
        return bool(search["rc"] == 0)

    def _existing(self, paths: list[str]) -> list[str]:
        listing = self._low_level_execute_command(shlex.join(["ls", "-d", *paths]) + " 2>/dev/null")
        return [path for path in paths if path in listing["stdout"].split()]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Action plugin of `evernat.aws.host_state`: install missing packages with apt, then run the module."""

from __future__ import annotations

from typing import Any

from ansible.plugins.action import ActionBase

MODULE_NAME = "evernat.aws.host_state"
# policy_rc_d keeps apt from starting services: Debian would start Corosync as a single-node cluster.
APT_OPTIONS = {
    "install_recommends": False,
    "policy_rc_d": 101,
    "update_cache": True,
    "cache_valid_time": 3600,
    "lock_timeout": 300,
}


class ActionModule(ActionBase):
    TRANSFERS_FILES = False

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        arguments = self._task.args
        module_result = self._execute_module(MODULE_NAME, arguments, task_vars=task_vars)
        missing_packages = module_result.get("missing")
        if missing_packages:
            apt_result = self._install(missing_packages, task_vars)
            if apt_result.get("failed"):
                return {**result, **apt_result}
            module_result = self._execute_module(MODULE_NAME, {**arguments, "packages": []}, task_vars=task_vars)
            module_result.update(changed=True, missing=missing_packages)
        return {**result, **module_result}

    def _install(self, packages: list[str], task_vars: dict[str, Any] | None) -> dict[str, Any]:
        """Install packages. A failed update of the lists does not matter if the other apt sources have them."""
        options = {**APT_OPTIONS, "name": packages}
        first: dict[str, Any] = self._execute_module("ansible.builtin.apt", options, task_vars=task_vars)
        if not first.get("failed"):
            return first
        options.update(update_cache=False, cache_valid_time=0)
        second: dict[str, Any] = self._execute_module("ansible.builtin.apt", options, task_vars=task_vars)
        if second.get("failed"):
            return first
        self._display.warning(f"apt has installed {', '.join(packages)} despite an error: {first.get('msg')}")
        return second

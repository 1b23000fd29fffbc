# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Action plugin of `evernat.aws.nat_host_ready`: wait for SSH and cloud-init on a new instance.

It runs only shell commands, so the instance does not need Python.
"""

from __future__ import annotations

import re
import time
from typing import Any

from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase

# Attaching an ENI starts cloud-init's hotplug hook, which runs `netplan apply`. If a package installation reloads
# systemd at that moment, networkd finds no configuration for the primary link and takes the instance offline.
HOTPLUG_WAIT_SCRIPT = (
    'timeout 60 sh -c "while systemctl show --property=ActiveState cloud-init-hotplugd.service'
    ' | grep -qx ActiveState=activating; do sleep 0.2; done"'
)
# SSH is up before the user data has run, and the user data may configure apt. Stop waiting ten minutes after boot,
# because the user data may have started a process that never exits.
CLOUD_INIT_WAIT_SCRIPT = f"""left=$((600 - $(ps -o etimes= -p 1)))
! command -v cloud-init >/dev/null || [ "$left" -le 0 ] || timeout "$left" cloud-init status --wait
code=$?
{HOTPLUG_WAIT_SCRIPT}
exit $code"""
TIMEOUT_CODE = 124  # exit code of `timeout`
SUCCESS_CODES = (0, 2)  # cloud-init exits with 2 if it only had warnings
ARGUMENT_SPEC = {"timeout": {"type": "int", "default": 300}}
UNREACHABLE_HINT = (
    "Does the host's security group allow SSH from the control node (provision_admin_cidrs)? Does"
    " ~/.ssh/known_hosts have another host's key for that address (ssh-keygen -R {address})?"
)
# OpenSSH has no code for these errors.
REFUSED_KEY_PATTERN = re.compile(r"Permission denied \(|Too many authentication failures")
REFUSED_KEY_HINT = (
    "The host answers, but refuses your SSH key. Pass the key of the cluster's key pair with --private-key, and check"
    " the user (provision_ssh_user). If your SSH agent has many keys, add --ssh-common-args='-o IdentitiesOnly=yes'."
)


class ActionModule(ActionBase):
    TRANSFERS_FILES = False

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        timeout = self.validate_argument_spec(ARGUMENT_SPEC)[1]["timeout"]
        variables = task_vars or {}
        name = variables["inventory_hostname"]
        address = variables.get("ansible_host", name)
        began = time.monotonic()
        exit_code, last_error = self._wait_for_cloud_init(began + timeout)
        if exit_code is None:
            is_refused = REFUSED_KEY_PATTERN.search(last_error)
            causes = REFUSED_KEY_HINT if is_refused else UNREACHABLE_HINT.format(address=address)
            text = f"{name} could not be reached at {address} within {timeout} s. {causes} Last error: {last_error}"
            return {**result, "failed": True, "msg": text}
        if exit_code not in SUCCESS_CODES:
            outcome = "has not finished ten minutes after boot" if exit_code == TIMEOUT_CODE else "ended with an error"
            hint = "If the run fails on this host, check /var/log/cloud-init-output.log."
            result["warnings"] = [f"{name}: cloud-init {outcome}. {hint}"]
        return {**result, "changed": False, "elapsed": round(time.monotonic() - began)}

    def _wait_for_cloud_init(self, end: float) -> tuple[int | None, str]:
        """Return the exit code of the wait, or None and the last error if the host is still unreachable at `end`."""
        while True:
            try:
                return int(self._low_level_execute_command(CLOUD_INIT_WAIT_SCRIPT)["rc"]), ""
            except AnsibleError as error:
                if time.monotonic() >= end:
                    return None, str(error)
            time.sleep(1)
            self._connection.reset()

#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_host_packages
version_added: 0.7.0
short_description: (internal) Find, download or install the pending updates of a NAT instance
description:
  - Does for the playbook C(evernat.aws.upgrade) what the maintenance window does on its own.
  - Waits for apt's locks, repairs an unfinished installation, and never removes a package that the cluster needs.
  - Warns about an apt source that fails, and fails if that leaves the instance without security updates.
  - In check mode, it uses the existing package lists.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
options:
  step:
    description: What to do before the pending work is listed. V(refresh) and V(install) refresh the package lists.
    type: str
    choices: [list, refresh, download, install]
    required: true
extends_documentation_fragment: evernat.aws._attributes.host
"""

EXAMPLES = r"""
- name: Check for upgrades
  evernat.aws.nat_host_packages:
    step: refresh
  register: pending
"""

RETURN = r"""
packages:
  description: The packages that an upgrade would install or remove.
  returned: success
  type: list
  elements: str
unfinished:
  description: The packages whose installation is not finished.
  returned: success
  type: list
  elements: str
restarts:
  description: The systemd units whose restart was deferred.
  returned: success
  type: list
  elements: str
reboot_reasons:
  description: Why the instance needs a reboot.
  returned: success
  type: list
  elements: str
shortfall:
  description: Why some updates cannot be installed, or an empty string.
  returned: success
  type: str
log:
  description: The output of apt and dpkg.
  returned: always
  type: str
"""

from ansible.module_utils.basic import AnsibleModule
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core import apt_sources, upgrades
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.apt import Apt, PackageError

ARGUMENT_SPEC = {"step": {"type": "str", "required": True, "choices": ["list", "refresh", "download", "install"]}}


def refresh(module: AnsibleModule, apt: Apt) -> None:
    sources = apt_sources.refresh(apt)
    if sources.is_security_down:
        raise PackageError(sources.shortfall)
    if sources.error:
        module.warn(f"An apt source has failed, so its updates are left out: {sources.error}")
    if sources.shortfall:
        module.warn(f"This node {sources.shortfall}.")


def install(module: AnsibleModule, apt: Apt) -> tuple[bool, upgrades.Work]:
    """Return whether packages have changed or would, and the work that remains."""
    before = upgrades.find(apt)
    has_work = bool(before.packages or before.unfinished)
    if not has_work or module.check_mode:
        return has_work, before
    shortfall = upgrades.install(apt)
    after = upgrades.find(apt)
    if after.packages:
        raise PackageError(shortfall or "still has pending updates")
    return True, after


def run_step(module: AnsibleModule, apt: Apt) -> tuple[bool, upgrades.Work]:
    """Return the same as `install`. Raises PackageError."""
    step = module.params["step"]
    if step in ("refresh", "install") and not module.check_mode:
        refresh(module, apt)
    if step == "install":
        return install(module, apt)
    if step == "download" and not module.check_mode and (missing := upgrades.download(apt)):
        raise PackageError(missing)
    return False, upgrades.find(apt)


def main() -> None:
    module = AnsibleModule(argument_spec=ARGUMENT_SPEC, supports_check_mode=True)
    log: list[str] = []
    apt = Apt(log.append)
    try:
        is_changed, work = run_step(module, apt)
    except PackageError as error:
        message = f"This node {str(error).rstrip('.')}. Fix the cause, and run the playbook again."
        module.fail_json(msg=message, log="".join(log))
    module.exit_json(changed=is_changed, log="".join(log), **work._asdict())


if __name__ == "__main__":
    main()

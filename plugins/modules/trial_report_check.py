#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: trial_report_check
version_added: 0.9.0
short_description: (internal) Check that the report of a failover trial can be saved
description:
  - The playbook C(evernat.aws.trial) runs this module on the control node, before it injects any fault.
  - It fails unless each file can be created or replaced. A missing directory passes if it can be created.
  - It leaves nothing behind.
  - PRIVATE to the collection. It may change in any release.
author:
  - evernat.aws contributors (!UNKNOWN)
options:
  files:
    description: The absolute paths of the report's files.
    type: list
    elements: str
    required: true
extends_documentation_fragment: evernat.aws._attributes.host
"""

EXAMPLES = r"""
- name: Check that the report can be saved
  evernat.aws.trial_report_check:
    files: [/home/user/trial-nat.json, /home/user/trial-nat.svg]
"""

RETURN = r"""
msg:
  description: Why the report cannot be saved, and how to fix that.
  type: str
  returned: failure
"""

import errno
import os
import stat
import tempfile
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule


def check(file: Path) -> None:
    """Raise OSError unless the file can be created or replaced."""
    folder = next(parent for parent in file.parents if exists(parent))
    # Permissions do not show a read-only mount, a full disk or a network file system's rules.
    with tempfile.TemporaryFile(dir=folder, buffering=0) as probe:
        probe.write(b"evernat")
    if not exists(file):
        return
    if file.is_dir():
        raise OSError(errno.EISDIR, f"{file.name} is a directory")
    is_shared = folder.stat().st_mode & stat.S_ISVTX  # like /tmp, where only owners may replace a file
    if is_shared and os.geteuid() not in (0, file.lstat().st_uid, folder.stat().st_uid):
        raise OSError(errno.EPERM, f"{file.name} belongs to another user")


def exists(path: Path) -> bool:
    """Return whether the path exists. Unlike Path.exists(), raise OSError if it is invalid or inaccessible."""
    try:
        path.lstat()
    except FileNotFoundError:
        return False
    return True


def main() -> None:
    module = AnsibleModule(
        argument_spec={"files": {"type": "list", "elements": "str", "required": True}},
        supports_check_mode=True,
    )
    for file in map(Path, module.params["files"]):
        try:
            check(file)
        except OSError as error:
            module.fail_json(
                msg=f"The trial has not started, because it cannot save its report in {file.parent}: "
                f"{error.strerror}. Set trial_folder to a directory that you can write to."
            )
    module.exit_json(changed=False)


if __name__ == "__main__":
    main()

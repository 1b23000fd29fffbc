# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.trial_program`: package the test client or server of a failover trial."""

from __future__ import annotations

import base64
import io
import zipfile
from collections.abc import Callable
from pathlib import Path

DOCUMENTATION = r"""
name: trial_program
short_description: (internal) Package the test client or server of a failover trial
version_added: 0.2.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - The playbook C(evernat.aws.trial) runs these programs to measure downtime while it injects faults.
  - Returns a base64-encoded zip file that Python can run the program from. It fits into an instance's user data.
  - PRIVATE to the collection. It may change in any release.
options:
  _input:
    description: The program to package.
    type: str
    choices: [client, server]
    required: true
"""

EXAMPLES = r"""
- name: Show the size of the packaged client
  ansible.builtin.debug:
    msg: "{{ 'client' | evernat.aws.trial_program | length }} characters"
"""

RETURN = r"""
_value:
  description: A zip file in base64, in lines of 76 characters.
  type: str
"""

TRAFFIC_PACKAGE_DIR = Path(__file__).resolve().parent.parent / "module_utils" / "_traffic"
SHARED_MODULES = ("__init__", "protocol")
OWN_MODULES = {"client": ("client", "excerpts"), "server": ("server",)}


def trial_program(name: str) -> str:
    """Return the program as a base64-encoded zip file.

    The result is reproducible, because it becomes user data, and different user data would require a new instance.
    """
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
        for module in (*SHARED_MODULES, *OWN_MODULES[name]):
            source = (TRAFFIC_PACKAGE_DIR / f"{module}.py").read_text()
            archive.writestr(zipfile.ZipInfo(f"traffic/{module}.py"), source, zipfile.ZIP_DEFLATED)
    return base64.encodebytes(packed.getvalue()).decode()


class FilterModule:
    """The entry point for ansible-core."""

    def filters(self) -> dict[str, Callable[..., str]]:
        """Return this file's filters by name."""
        return {"trial_program": trial_program}

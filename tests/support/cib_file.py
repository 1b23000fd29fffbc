# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Apply the role's CIB script to a file, with Debian's Pacemaker tools."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from tests.support import local_playbook

EMPTY_CIB = """<cib crm_feature_set="3.15.0" validate-with="pacemaker-3.8" admin_epoch="0" epoch="0" num_updates="0">
<configuration><crm_config/><nodes>{nodes}</nodes><resources/><constraints/></configuration><status/></cib>"""


def render(folder: Path, variables: Mapping[str, Any], *options: str) -> str:
    """Return the script that nat-b would run, with its temporary files in the folder."""
    write = {"ansible.builtin.template": {"src": "cib.sh.j2", "dest": f"{folder}/cib.sh"}}
    tasks = [local_playbook.entry_point("cluster", "check_settings"), write]
    local_playbook.run(folder, variables, tasks, *options)
    return (folder / "cib.sh").read_text().replace("/run/evernat-cib", f"{folder}/cib")


class CibFile:
    """A cluster's configuration, which begins with only its nodes."""

    def __init__(self, environment: dict[str, str], file: Path, names: Sequence[str]) -> None:
        self.environment = {**environment, "CIB_file": str(file)}
        self.file = file
        nodes = "".join(f'<node id="{number}" uname="{name}"/>' for number, name in enumerate(names, 1))
        file.write_text(EMPTY_CIB.format(nodes=nodes))

    def run(self, *argv: str, text: str = "", codes: tuple[int, ...] = (0,)) -> str:
        done = subprocess.run(argv, input=text, env=self.environment, capture_output=True, text=True, timeout=60)
        assert done.returncode in codes, done.stdout + done.stderr
        return done.stdout

    def apply(self, script: str) -> bool:
        """Return whether the script changed the CIB."""
        patch = self.run("sh", "-c", script, codes=(0, 1))
        if patch:
            self.run("cibadmin", "--patch", "--xml-pipe", text=patch)
        return bool(patch)

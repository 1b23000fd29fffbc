# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Save the logs of a lab, because they would disappear with it."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

from lab.hosts.errors import HostError
from lab.lab import OUT, Lab


def save_logs(lab: Lab, subfolder: str = "") -> Path:
    """Write the AWS calls, and the logs of the instances that still exist, below lab/out/. Return the folder."""
    folder = OUT / lab.settings.name / subfolder
    folder.mkdir(parents=True, exist_ok=True)
    calls = [f"{call}\n" for call in lab.aws.calls.since() if call.service != "imds"]
    (folder / "calls.log").write_text("".join(calls))
    for host in list(lab.hosts.values()):
        try:
            (folder / f"{host.key}.log").write_text(host.journal("--output=short-precise"))
            for log in host.disk.glob("var/log/pacemaker/pacemaker.log"):
                shutil.copyfile(log, folder / f"{host.key}-pacemaker.log")
        except (HostError, OSError, subprocess.TimeoutExpired) as error:  # it may be launching or terminating
            (folder / f"{host.key}-error.log").write_text(f"The logs cannot be read: {error}\n")
    return folder

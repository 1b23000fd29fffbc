# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Search the logs of a lab, and save them, because they would disappear with it."""

from __future__ import annotations

import re
import shutil
import subprocess
from pathlib import Path

from lab.hosts.errors import HostError
from lab.lab import OUT, Lab

# The error codes of the nodes' HTTP client, and what bucket.py reports for a dead connection to S3.
CONNECTION_ERROR = re.compile(r"ConnectionError|BadAnswer|S3 failed: .*(Broken pipe|reset by peer|closed connection)")


def connection_errors(lab: Lab) -> list[str]:
    """Return the lines about failed connections to AWS in the journals of the instances that still exist."""
    lines = [line for host in list(lab.hosts.values()) for line in host.journal().splitlines()]
    assert any("evernat" in line for line in lines), "the journals are empty"
    return [line for line in lines if CONNECTION_ERROR.search(line)]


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

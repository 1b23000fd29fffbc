# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that lab/up can always be repeated, as Molecule needs it."""

import os
import signal
import subprocess
import sys

from lab import ROOT, up
from lab.hosts.wait import wait_until
from lab.lab import RUN
from tests.support.e2e.names import lab_name


def test_a_detached_lab_can_be_started_and_ended_in_any_state():
    name = lab_name("up")

    def command(option):
        argv = [sys.executable, "-m", "lab.up", "--name", name, option]
        return subprocess.run(argv, cwd=ROOT, check=True, capture_output=True, text=True, timeout=1800).stdout

    def kill():
        os.kill(up.running_pid(name), signal.SIGKILL)
        wait_until("the lab has died", lambda: not up.running_pid(name), 60, str)

    try:
        command("--detach")
        assert "running already" in command("--detach")
        kill()
        assert "running already" not in command("--detach")
        listing = [RUN / name / "bin/ansible-galaxy", "collection", "list"]
        environment = {**os.environ, "ANSIBLE_HOME": "/nonexistent"}
        assert "evernat.aws" in subprocess.check_output(
            listing, env=environment, stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT, text=True, timeout=300
        )
        kill()
    finally:
        command("--down")
    assert [*RUN.glob(f"{name}*")] == []
    command("--down")

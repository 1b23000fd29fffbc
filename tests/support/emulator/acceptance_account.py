# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An emulated account in which the acceptance command can be stopped at any AWS call."""

from __future__ import annotations

import contextlib
import functools
import os
import signal
import sys
from pathlib import Path

from lab import ROOT
from lab.aws import Aws, AwsSettings, Hooks, access
from tests.support.acceptance import User, inventory, user_credentials
from tests.support.emulator.emulated_site import Egress

QUESTIONS = "Ask about unconfirmed AWS behavior"


def kill_tree(pid):
    """Kill a process that a test has started and its descendants, as when the machine is lost."""
    with contextlib.suppress(ProcessLookupError, FileNotFoundError):
        os.kill(pid, signal.SIGSTOP)
        for children in Path(f"/proc/{pid}/task").glob("*/children"):
            for child in children.read_text().split():
                kill_tree(int(child))
        os.kill(pid, signal.SIGKILL)


class AcceptanceAccount(Hooks):
    def __init__(self, tool):
        self.tool, self._trigger = tool, None

    def call_ended(self, call):
        if self._trigger and (call.action, call.outcome) == (self._trigger[0], "ok"):
            (_action, act), self._trigger = self._trigger, None
            act()

    def inventory(self):
        return inventory(self.client)

    def run_until(self, stage, action, act=lambda process: kill_tree(process.pid)):
        """Run the command, and act once AWS has carried out this action in this stage, but has not responded yet."""

        def on_line(process, line):
            if line.rstrip().endswith(f"] {stage}"):
                self._trigger = action, lambda: act(process)

        options = ["--ssh-from", "192.0.2.50", *(["--skip-questions"] if stage != QUESTIONS else [])]
        code = self.user.test(self.tool, *options, on_line=on_line)
        assert f"] {stage}" in self.user.output
        assert self._trigger is None, f"{action} was not called"
        return code

    def assert_cleanup_after_a_kill(self, stage, action):
        before = self.inventory()
        assert self.run_until(stage, action) == -signal.SIGKILL
        text, data = self.user.report()
        assert [each["name"] for each in data["stages"] if each["result"] == "running"] == [stage]
        assert "Resources may remain" in text
        assert self.inventory() != before

        assert self.user.run(*self.user.cleanup_arguments()) == 0
        assert self.inventory() == before


@contextlib.contextmanager
def acceptance_account(tool, folder):
    account, egress = AcceptanceAccount(tool), Egress()
    settings = AwsSettings(nat_gateway_delay=2, image_delay=2, terminating_delay=1, api_delay=0.01)
    with Aws(settings, account) as aws, egress, contextlib.ExitStack() as stack:
        endpoint = "http://{}:{}".format(*aws.listen("127.0.0.1", 0))
        account.aws, account.client = aws, functools.cache(lambda name: access.client(name, endpoint, settings.region))
        (folder / "bin").mkdir()
        for program in ("ssh", "ansible-playbook"):
            script = f'#!/bin/sh\nexec {sys.executable} -m tests.support.emulator.nodeless {program} "$@"\n'
            (folder / "bin" / program).write_text(script)
            (folder / "bin" / program).chmod(0o755)
        environment = {
            **access.environment(endpoint, settings.region),
            **user_credentials(account.client, tool),
            "PATH": f"{folder / 'bin'}:{os.environ['PATH']}",
            "PYTHONPATH": str(ROOT),
            "HOME": str(folder),
            "LC_ALL": "C.UTF-8",
            "EGRESS_URL": f"http://127.0.0.1:{egress.server_port}",
        }
        account.user = User(folder, environment)
        if tool == "terraform":
            stack.enter_context(account.user.with_opentofu(endpoint, settings.region))
        yield account

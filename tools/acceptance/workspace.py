# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run Ansible, Terraform and SSH in a temporary directory, isolated from the user's own configuration."""

from __future__ import annotations

import contextlib
import json
import locale
import os
import re
import shlex
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import IO, Any

from tools.acceptance.account import Failure

CLONE = Path(__file__).resolve().parents[2]
# An inventory or a state of the user's would direct the commands at a real cluster.
DROPPED_VARIABLES = ("ANSIBLE_", "TF_CLI_ARGS", "TF_DATA_DIR", "TF_VAR_", "TF_WORKSPACE", "TF_CLOUD_")
# Ansible refuses a locale that is not installed or not UTF-8, and SSH would pass the user's on to the nodes.
LOCALE_VARIABLES = ("LANG", "LC_")
LOCALES = ("C.UTF-8", "en_US.UTF-8")  # older macOS lacks the first
DEFAULT_COLLECTIONS = "~/.ansible/collections:/usr/share/ansible/collections"
COMMAND_SECONDS, SSH_SECONDS, PROGRESS_SECONDS, END_SECONDS = 5400.0, 60.0, 20.0, 30.0
PROGRESS_LINE = re.compile(r"TASK \[(?:\S+ : )?(.+)\] \**$|module\.nat\.(\S+: (?:Still )?\w+ing)\.\.\.")
ERROR_LINE = re.compile(r"^(?:fatal:|failed:|Error:) .*$(?!\n\.\.\.ignoring)", re.MULTILINE)
MAX_ERROR_LINES, MAX_ERROR_LENGTH = 4, 1500


class Workspace:
    """A directory with an SSH key, the clone's collection and an ansible.cfg."""

    def __init__(self, folder: Path, region: str, show: Callable[[str], None]) -> None:
        self.folder, self._show = folder, show
        self.key, self.known_hosts = folder / "key", folder / "known_hosts"
        self._ssh_options = ["-o", f"UserKnownHostsFile={self.known_hosts}", "-o", "IdentitiesOnly=yes"]
        (folder / "ansible.cfg").touch()
        collections = os.environ.get("ANSIBLE_COLLECTIONS_PATH", DEFAULT_COLLECTIONS)
        dropped = DROPPED_VARIABLES + LOCALE_VARIABLES
        self._environment = {
            **{name: value for name, value in os.environ.items() if not name.startswith(dropped)},
            "LC_ALL": _installed_locale(),
            "AWS_REGION": region,
            "AWS_DEFAULT_REGION": region,
            "ANSIBLE_CONFIG": str(folder / "ansible.cfg"),
            "ANSIBLE_INVENTORY": str(folder / "empty.yml"),
            "ANSIBLE_COLLECTIONS_PATH": f"{folder / 'collections'}:{collections}",
            "ANSIBLE_PRIVATE_KEY_FILE": str(self.key),
            "ANSIBLE_SSH_ARGS": f"-o ControlMaster=auto -o ControlPersist=60s {shlex.join(self._ssh_options)}",
            "ANSIBLE_PIPELINING": "true",
            "ANSIBLE_NOCOLOR": "true",
            "TF_CLI_ARGS": "-no-color",
            "TF_INPUT": "false",
        }

    def prepare(self) -> None:
        self.write("empty.yml", {"all": {}})
        self.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "acceptance", "-f", str(self.key))
        self.run("ansible-galaxy", "collection", "install", "--force", str(CLONE))

    def write(self, name: str, data: Mapping[str, Any]) -> None:
        (self.folder / name).write_text(json.dumps(data, indent=2))

    def playbook(self, name: str, *arguments: str, **variables: Any) -> str:
        return self.run("ansible-playbook", f"evernat.aws.{name}", *arguments, "-e", json.dumps(variables))

    def ssh(self, address: str, command: str) -> str:
        options = ["-o", "BatchMode=yes", "-o", "ConnectTimeout=10", "-o", "StrictHostKeyChecking=accept-new"]
        options += ["-o", "LogLevel=ERROR", *self._ssh_options]
        return self.run("ssh", *options, "-i", str(self.key), f"admin@{address}", command, seconds=SSH_SECONDS)

    def run(self, *argv: str, seconds: float = COMMAND_SECONDS) -> str:
        """Run a program, show its progress, and return its stdout. Raise Failure unless it succeeds in time."""
        lines: list[str] = []  # of both streams
        results: list[str] = []
        deadline = time.monotonic() + seconds
        # In its own session, the program and its children end only through _end(), before the cleanup begins.
        process = subprocess.Popen(
            argv, cwd=self.folder, env=self._environment, encoding="utf-8", errors="replace", start_new_session=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
        )  # fmt: skip

        readers = [
            threading.Thread(target=_read, args=(process.stdout, lines, results), daemon=True),
            threading.Thread(target=_read, args=(process.stderr, lines), daemon=True),
        ]
        try:
            for reader in readers:
                reader.start()
            while not _has_ended(process, PROGRESS_SECONDS) and time.monotonic() < deadline:
                if step := current_step(lines):
                    self._show(step)
        finally:
            status = process.poll()
            if status is None:
                _end(process)
        for reader in readers:
            reader.join(END_SECONDS)
        output = "".join(lines)
        if status != 0:
            ending = f"did not end within {seconds:.0f} s" if status is None else f"ended with exit code {status}"
            command = " ".join(word for word in argv[:2] if not word.startswith("-"))
            raise Failure("\n".join([f"`{command}` {ending}.", *error_lines(output)]), output)
        return "".join(results)


def current_step(lines: list[str]) -> str:
    """Return the last Ansible task or Terraform operation in a program's output."""
    matches = filter(None, map(PROGRESS_LINE.match, reversed(lines)))
    return next((match[1] or match[2] for match in matches), "")


def error_lines(output: str) -> list[str]:
    """Return the first errors of Ansible or Terraform, which may have caused the others, or else the last lines."""
    lines = ERROR_LINE.findall(output)[:MAX_ERROR_LINES] or output.strip().splitlines()[-MAX_ERROR_LINES:]
    return [line[:MAX_ERROR_LENGTH] for line in lines]


def _installed_locale() -> str:
    current = locale.setlocale(locale.LC_CTYPE)
    for name in LOCALES:
        with contextlib.suppress(locale.Error):
            locale.setlocale(locale.LC_CTYPE, name)
            locale.setlocale(locale.LC_CTYPE, current)
            return name
    return LOCALES[0]


def _read(stream: IO[str], *targets: list[str]) -> None:
    for line in stream:
        for target in targets:
            target.append(line)


def _has_ended(process: subprocess.Popen[str], seconds: float) -> bool:
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(seconds)
    return process.poll() is not None


def _end(process: subprocess.Popen[str]) -> None:
    for number in (signal.SIGINT, signal.SIGKILL):
        with contextlib.suppress(ProcessLookupError, PermissionError):  # macOS raises the latter for a zombie
            os.killpg(process.pid, number)
        _has_ended(process, END_SECONDS)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start a lab for trying out playbooks: an account with a VPC, a client, an internet and the installed collection.

Runs until Ctrl-C, or with --detach until --down. Prints how to run a command as the operator of that account.
At its end, the lab saves the instances' journals and the AWS calls in lab/out/NAME/TIME.
"""

from __future__ import annotations

import argparse
import contextlib
import fcntl
import os
import shlex
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path

from lab.hosts.errors import HostError
from lab.hosts.wait import wait_until
from lab.lab import OUT, RUN, Lab, LabError, LabSettings, lock, purge
from lab.logs import save_logs
from lab.pair import Pair
from lab.profiles import PROFILES, Profile
from lab.vpc.fabric import SERVER_ADDRESSES

UP_LIMIT = DOWN_LIMIT = 900.0  # seconds, enough for a busy machine
COMMANDS = ("ansible", "ansible-galaxy", "ansible-inventory", "ansible-playbook")
SAVED = "The instances' journals and the AWS calls are in"


def operator_script(lab: Lab) -> str:
    """Runs a command where the operator is, with his credentials: ansible-playbook, aws, ssh."""
    variables = {name: value for name, value in lab.operator.environment.items() if name != "PATH"}
    variables["AWS_DEFAULT_REGION"] = lab.aws.settings.region  # the only one that aws and boto3 ask for
    variables["ANSIBLE_HOME"] = str(lab.operator.collections.parent)  # the caller's has no collection
    settings = " ".join(shlex.quote(f"{name}={value}") for name, value in variables.items())
    commands = Path(sys.executable).parent
    return f'#!/bin/sh\nPATH={commands}:$PATH\nexec ip netns exec {lab.operator_netns} env {settings} "$@"\n'


def write_commands(lab: Lab) -> Path:
    """Write the operator's script, and Ansible's commands as he has them; returns the script's path."""
    script = lab.state / "operator"
    folder = lab.state / "bin"
    folder.mkdir()
    # What creates or removes the lab must not run in it: its end is the end of all that does.
    outside = (
        f'case "$*" in */create.yml | */destroy.yml) exec {Path(sys.executable).parent}/ansible-playbook "$@" ;; esac\n'
    )
    files = {folder / name: f'#!/bin/sh\n{outside}exec {script} {name} "$@"\n' for name in COMMANDS}
    for path, text in {**files, script: operator_script(lab)}.items():
        path.touch(mode=0o700)  # it holds credentials, if only of the lab
        path.write_text(text)
    return script


def stay(settings: LabSettings, profile: Profile) -> None:
    """Make a lab, say how to use it, and remove it when this process is told to end."""
    ended = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_unused: ended.set())
    with Lab(settings) as lab:
        lab.aws.settings.adopt(profile)
        pair = Pair(lab)
        pair.install()
        if settings.zones == 1:
            pair.set_variables({"provision_failover": "elastic_ip"})  # as in the example
        operator = write_commands(lab)
        client = lab.fabric.namespace(lab.account.zones[0].client)
        print(f"The account is there. As its operator, for example:\n"
              f"  {operator} ansible-playbook evernat.aws.site -e @{lab.pair_file}\n"
              f"What its client reaches of the internet:\n"
              f"  ip netns exec {client} ping {SERVER_ADDRESSES[0]}\n"
              f"Ctrl-C removes everything.", flush=True)  # fmt: skip
        ended.wait()
        folder = save_logs(lab, time.strftime("%Y-%m-%dT%H-%M-%S"))
        print(f"{SAVED} {folder}.", flush=True)


def running_pid(name: str) -> int | None:
    """Return the process that has the lab's lock. A killed one has left only its files."""
    try:
        with (RUN / f"{name}.lock").open() as file:
            try:
                fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
            except BlockingIOError:
                return int(file.read() or 0) or None
    except FileNotFoundError:
        pass
    return None


def detach(name: str, arguments: list[str]) -> None:
    """Start a lab that outlives this command, unless it is running. Raise LabError if it does not become ready."""

    def is_ready_or_gone() -> bool:
        return not running_pid(name) or (RUN / name / "operator").exists()

    wait_until(f"the lab {name} is ready or gone", is_ready_or_gone, UP_LIMIT, lambda: f"pid {running_pid(name)}")
    if running_pid(name):
        print(f"The lab {name} is running already.")
        return
    OUT.mkdir(parents=True, exist_ok=True)
    log = OUT / f"{name}-up.log"
    with log.open("w") as sink:
        process = subprocess.Popen(
            [sys.executable, "-m", "lab.up", *arguments],
            stdin=subprocess.DEVNULL, stdout=sink, stderr=sink, start_new_session=True,
        )  # fmt: skip

    def is_there() -> bool:
        if process.poll() is not None:
            raise LabError(f"the lab {name} ended with {process.returncode}: {log.read_text()[-2000:]}")
        return (RUN / name / "operator").exists() and "Ctrl-C" in log.read_text()

    wait_until(f"the lab {name} is there", is_there, UP_LIMIT, lambda: log.read_text()[-500:], interval=0.2)
    print(f"The lab is running. Its files are in {RUN / name}.")


def down(name: str) -> None:
    """End a lab, and wait until nothing of it is left. It may be starting, ending, killed or absent."""
    if pid := running_pid(name):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGTERM)
        wait_until(f"the lab {name} is gone", lambda: not running_pid(name), DOWN_LIMIT, lambda: f"pid {pid}")
        print(f"{SAVED} the newest folder of {OUT / name}.")
    with lock(name):  # another lab of this name may have started meanwhile
        purge(name)
        (RUN / f"{name}.lock").unlink()


def main() -> None:
    parser = argparse.ArgumentParser(prog="lab/up", description=__doc__)
    parser.add_argument(
        "--name", default="lab", help="tells labs apart that run at the same time; default: %(default)s"
    )
    parser.add_argument("--release", choices=("trixie", "bookworm"), default="trixie", help="the hosts' Debian")
    parser.add_argument(
        "--zones", type=int, choices=(1, 2, 3), default=1, help="availability zones with subnets and a client"
    )
    parser.add_argument("--profile", choices=PROFILES, default="default", help="how AWS behaves; see lab/profiles.py")
    parser.add_argument("--detach", action="store_true", help="return when the lab is there; --down ends it")
    parser.add_argument("--down", action="store_true", help="end a lab that was detached")
    options = parser.parse_args()
    try:
        if options.down:
            down(options.name)
        elif options.detach:
            zones, profile = f"--zones={options.zones}", f"--profile={options.profile}"
            detach(options.name, ["--name", options.name, "--release", options.release, zones, profile])
        else:
            stay(
                LabSettings(name=options.name, release=options.release, zones=options.zones), PROFILES[options.profile]
            )
    except (LabError, HostError) as error:
        sys.exit(f"lab/up: {error}")


if __name__ == "__main__":
    main()

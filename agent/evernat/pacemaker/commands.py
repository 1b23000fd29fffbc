# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pacemaker, asked by its commands."""

from __future__ import annotations

import os

from evernat.util import process
from evernat.util.process import NOT_RUN, TIMED_OUT

TYPE_CHECKING = False
if TYPE_CHECKING:
    import subprocess
    from collections.abc import Sequence

    from evernat.util.deadline import Deadline

ATTRD_SECONDS = 5.0
HINT_SECONDS = 0.5  # the answer takes some 20 ms
MONITOR = ["crm_mon", "-1", "--output-as=xml"]
CIB = ["cibadmin", "--query"]
OWN_NAME = ["crm_node", "--name"]
SIMULATE = ["crm_simulate", "--run", "--output-as=xml", "--xml-pipe"]
XML_ALONE = ("cibadmin", "crm_simulate")  # what they say beside it is of no use
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"  # who is not root has no sbin in his own
SHADOWS = "/run"  # where crm_simulate has a file while it works; its own folder is on the disk
NONE_THERE = 105  # of cibadmin: nothing has such a path


def begin(argv: list[str], takes_input: bool = False) -> subprocess.Popen[str] | None:
    """Start a command that may be killed at any time; None if it is not installed. Several can run side by side."""
    import subprocess

    try:
        return subprocess.Popen(
            argv,
            stdin=subprocess.PIPE if takes_input else subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL if argv[0] in XML_ALONE else subprocess.STDOUT,
            encoding="utf-8",
            errors="replace",
            env=_environment(),
        )
    except OSError:
        return None


def end(child: subprocess.Popen[str] | None, deadline: Deadline, given: str | None = None) -> tuple[int, str]:
    """Exit code and output of a command that was begun. given: its input."""
    import subprocess

    if child is None:
        return NOT_RUN, "it is not installed"
    try:
        output, _unused = child.communicate(given, timeout=max(0.1, deadline.left()))
    except subprocess.TimeoutExpired:
        child.kill()
        child.communicate()
        return TIMED_OUT, f"no answer within {deadline.spent():.0f} s"
    return child.returncode, output


def _environment() -> dict[str, str]:
    own = {"LC_ALL": "C", "PATH": f"{os.environ.get('PATH', '')}:{PATH}"}
    return {**os.environ, **own, **({"CIB_shadow_dir": SHADOWS} if os.access(SHADOWS, os.W_OK) else {})}


def attrd(arguments: Sequence[str], deadline: Deadline) -> tuple[bool, str]:
    """Run `attrd_updater`, for ATTRD_SECONDS at most. Returns whether it ended well, and what it printed."""
    done = process.run(["attrd_updater", *arguments], min(ATTRD_SECONDS, deadline.left()))
    return done.returncode == 0, done.stdout


def attributes_in_cib(host: str, deadline: Deadline) -> dict[str, str] | None:
    """A host's transient attributes, as Pacemaker's scheduler sees them; None if that cannot be told."""
    path = f"//node_state[@uname='{host}']/transient_attributes"
    code, output = end(begin([*CIB, "--xpath", path]), deadline.part(ATTRD_SECONDS))
    if code not in (0, NONE_THERE):
        return None
    pairs = output.split("<nvpair ")[1:]
    return {_read(pair, "name"): _read(pair, "value") for pair in pairs}


def _read(tag: str, attribute: str) -> str:
    """A monitor has no time to load an XML parser."""
    return tag.partition(f' {attribute}="')[2].partition('"')[0]


def is_idle() -> bool:
    """Whether Pacemaker has nothing to do at the moment: so says the host that decides."""
    who = process.run(["crmadmin", "-D"], ATTRD_SECONDS).stdout.split()
    return bool(who) and "S_IDLE" in process.run(["crmadmin", "-S", who[-1]], ATTRD_SECONDS).stdout


def is_alone(timeout: float) -> bool:
    """Whether this host is the only member of its cluster partition; False if that cannot be told."""
    return _members(min(timeout, ATTRD_SECONDS)) == 1


def has_lost_a_host(timeout: float) -> bool:
    """Whether a host of the cluster is not in this one's partition; False if that cannot be told."""
    done = process.run(["crm_node", "-l"], min(timeout, ATTRD_SECONDS))
    return any(line.endswith(" lost") for line in done.stdout.splitlines())


def sees_others() -> bool:
    """Whether another host is in this one's partition; False if that cannot be told at once."""
    return _members(HINT_SECONDS) > 1


def _members(timeout: float) -> int:
    """How many hosts are in this one's partition; 0 if that cannot be told."""
    done = process.run(["crm_node", "-p"], timeout)
    return len(done.stdout.split()) if done.returncode == 0 else 0

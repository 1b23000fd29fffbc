# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run Pacemaker's command-line tools with timeouts."""

from __future__ import annotations

import os

from evernat.util import process
from evernat.util.process import NOT_RUN, TIMED_OUT

TYPE_CHECKING = False
if TYPE_CHECKING:
    import subprocess
    from collections.abc import Sequence

    from evernat.util.deadline import Deadline

ATTRD_SECONDS = 5.0  # timeout for attrd_updater and other short queries
MEMBERSHIP_SECONDS = 0.5  # timeout for an optional membership query, which takes about 20 ms
CRM_MON_COMMAND = ["crm_mon", "-1", "--output-as=xml"]
CIB = ["cibadmin", "--query"]  # prints the Cluster Information Base (CIB)
NODE_NAME_COMMAND = ["crm_node", "--name"]
SIMULATE_COMMAND = ["crm_simulate", "--run", "--output-as=xml", "--xml-pipe"]
STDOUT_ONLY = ("cibadmin", "crm_simulate")  # the stderr of these commands is of no use and is discarded
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"  # a non-root user's PATH lacks the sbin directories
SHADOW_DIR = "/run"  # for crm_simulate's temporary CIB; the default directory is on disk
SHADOW_BYTES = 1 << 20  # more than that CIB needs
NO_MATCH_EXIT_CODE = 105  # the exit code of a query that matches nothing


def begin(argv: list[str], takes_input: bool = False) -> subprocess.Popen[str] | None:
    """Start a command that is safe to kill, without waiting for it. Return None if it is not installed."""
    import subprocess

    try:
        return subprocess.Popen(
            argv,
            stdin=subprocess.PIPE if takes_input else subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL if argv[0] in STDOUT_ONLY else subprocess.STDOUT,
            encoding="utf-8",
            errors="replace",
            env=_environment(),
        )
    except OSError:
        return None


def wait(child: subprocess.Popen[str] | None, deadline: Deadline) -> bool:
    """Return whether a command started by `begin` has exited by the deadline. If not, it keeps running until `end`."""
    import subprocess

    try:
        if child is not None:
            child.communicate(timeout=deadline.left())
    except subprocess.TimeoutExpired:
        return False
    return True


def end(child: subprocess.Popen[str] | None, deadline: Deadline, given: str | None = None) -> tuple[int, str]:
    """Send `given` to the stdin of a command started by `begin`, and return its exit code and output."""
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
    return {**os.environ, **own, **({"CIB_shadow_dir": SHADOW_DIR} if os.access(SHADOW_DIR, os.W_OK) else {})}


def is_shadow_dir_full() -> bool:
    """Return whether crm_simulate lacks the space or the inode for its temporary file."""
    usage = os.statvfs(SHADOW_DIR)
    return usage.f_bavail * usage.f_frsize < SHADOW_BYTES or (usage.f_files > 0 and usage.f_favail == 0)


def attrd(arguments: Sequence[str], deadline: Deadline) -> tuple[bool, str]:
    """Run `attrd_updater` for at most ATTRD_SECONDS. Return whether it succeeded, and its output."""
    done = process.run(["attrd_updater", *arguments], min(ATTRD_SECONDS, deadline.left()))
    return done.returncode == 0, done.stdout


def attribute_values(output: str) -> dict[str, str]:
    """Return each node's value from the output of `attrd_updater --query`."""
    return {_read(line, "host"): _read(line, "value") for line in output.splitlines() if ' value="' in line}


def lacks_default(name: str, deadline: Deadline) -> bool:
    """Return True if the CIB has no resource default with this name; False if the query fails."""
    query = ["crm_attribute", "--type", "rsc_defaults", "--name", name, "--query"]
    return process.run(query, min(ATTRD_SECONDS, deadline.left())).returncode == NO_MATCH_EXIT_CODE


def attributes_in_cib(host: str, deadline: Deadline) -> dict[str, str] | None:
    """Return a node's transient attributes from the CIB, which the scheduler uses, or None if the query fails."""
    path = f"//node_state[@uname='{host}']/transient_attributes"
    code, output = end(begin([*CIB, "--xpath", path]), deadline.part(ATTRD_SECONDS))
    if code not in (0, NO_MATCH_EXIT_CODE):
        return None
    pairs = output.split("<nvpair ")[1:]
    return {_read(pair, "name"): _read(pair, "value") for pair in pairs}


def _read(tag: str, attribute: str) -> str:
    """Extract an attribute from an XML tag. Importing an XML parser would be too slow for a monitor action."""
    return tag.partition(f' {attribute}="')[2].partition('"')[0]


def is_idle() -> bool:
    """Return True if the designated controller (DC) reports that Pacemaker is idle."""
    who = process.run(["crmadmin", "-D"], ATTRD_SECONDS).stdout.split()
    return bool(who) and "S_IDLE" in process.run(["crmadmin", "-S", who[-1]], ATTRD_SECONDS).stdout


def is_alone(timeout: float) -> bool:
    """Return True if this node is the only member of its partition; False if the query fails."""
    return _members(min(timeout, ATTRD_SECONDS)) == 1


def has_lost_a_host(timeout: float) -> bool:
    """Return True if any cluster node is outside this node's partition; False if the query fails."""
    return bool(lost_nodes(timeout))


def lost_nodes(timeout: float) -> set[str]:
    """Return the names of the nodes outside this node's partition; none if the query fails."""
    done = process.run(["crm_node", "-l"], min(timeout, ATTRD_SECONDS))
    return {line.split(" ")[-2] for line in done.stdout.splitlines() if line.endswith(" lost")}


def sees_others() -> bool:
    """Return True if another node is in this node's partition; False if the query fails or is slow."""
    return _members(MEMBERSHIP_SECONDS) > 1


def _members(timeout: float) -> int:
    """Return the number of nodes in this node's partition, or 0 if the query fails."""
    done = process.run(["crm_node", "-p"], timeout)
    return len(done.stdout.split()) if done.returncode == 0 else 0

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The host's data path as a whole: rules and kernel switches that a command (parameter data_path) checks and applies.

The command knows what is right, and takes a tenth of a second and a dozen children to say so. So it is asked only
where the kernel is not as it was at the command's last good answer: a fingerprint of it costs a millisecond.
"""

from __future__ import annotations

import contextlib
import os
import time

from evernat.kernel import netlink
from evernat.kernel.netlink import Netlink
from evernat.util import parsers, process
from evernat.util.deadline import Deadline

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence


FILE = "/run/evernat-{}.path"
FAST_PATH = "/etc/evernat/fast-path.rules"  # there while known connections are to skip the rules
CHECK_SECONDS, APPLY_SECONDS = 5.0, 8.0
REPEATED, REPEATED_SECONDS = 3, 900.0  # so many repairs within such a time: something here keeps breaking it
IPV4 = "/proc/sys/net/ipv4"
LINK_SWITCHES = ("forwarding", "rp_filter", "send_redirects")
CONNTRACK = "/proc/sys/net/netfilter"
COUNTER = "nf_conntrack_count"  # the only one there that is no setting


class PathError(Exception):
    """The command, or the kernel, did not tell: nothing is known about the data path."""


class CheckState:
    """What is remembered from one monitor to the next, in /run: lost with it at a boot, and nothing depends on it.

    good: the fingerprint at the command's last good answer. repairs: when something was repaired (whole seconds of the
    monotonic clock).
    """

    def __init__(self, good: str, repairs: Sequence[int]) -> None:
        self.good = good
        self.repairs = list(repairs)

    def repeated(self, now: float) -> int:
        """The number of recent repairs where it is no accident any more, else 0."""
        recent = [at for at in self.repairs if 0 <= now - at <= REPEATED_SECONDS]
        return len(recent) if len(recent) >= REPEATED else 0


class DataPath:
    """The data path of this host. command: None where there is none."""

    def __init__(self, command: str | None, service_id: str | None) -> None:
        self.command = command
        self.file = FILE.format(service_id)  # where the memory is kept

    def is_unchanged(self) -> bool:
        """Whether there is no need to ask the command: the kernel is as at its last good answer. Raises PathError."""
        return not self.command or fingerprint() == self.load_state().good

    def missing(self, deadline: Deadline) -> list[str]:
        """What the command finds missing; empty if all is as it should be. Raises PathError."""
        before = fingerprint()  # a change that comes while the command looks counts as not looked at
        done = process.run([str(self.command), "check"], min(CHECK_SECONDS, deadline.left()))
        if done.returncode == 1 and done.stdout:
            return done.stdout.splitlines()
        if done.returncode != 0:
            raise PathError(process.failure_reason(done))
        self.save_state(CheckState(before, self.load_state().repairs))
        return []

    def apply(self, deadline: Deadline) -> None:
        """Have the command put it right. Raises PathError."""
        done = process.run([str(self.command), "apply"], min(APPLY_SECONDS, deadline.left()))
        if done.returncode != 0:
            raise PathError(process.failure_reason(done))

    def query(self, verb: str) -> list[str]:
        """What the command answers to another question; nothing where it knows none, as an earlier release's."""
        return self.answer(verb) or []

    def answer(self, verb: str) -> list[str] | None:
        """Return the command's output, which may be empty, or None if there is no command or it fails."""
        if not self.command:
            return None
        done = process.run([self.command, verb], CHECK_SECONDS)
        return done.stdout.splitlines() if done.returncode == 0 else None

    def record_repair(self) -> None:
        memory = self.load_state()
        memory.repairs.append(int(time.monotonic()))
        self.save_state(memory)

    def forget_repairs(self) -> None:
        """The operator has seen them: a probe is what `crm_resource --cleanup` has run."""
        memory = self.load_state()
        if memory.repairs:
            self.save_state(CheckState(memory.good, []))

    def repair_warnings(self) -> list[str]:
        """What the operator is to be told of repairs that do not last."""
        if not self.load_state().repeated(time.monotonic()):
            return []  # the text has no number: Pacemaker keeps the first reason while the code stays the same
        often = f"repaired {REPEATED} times or more within {REPEATED_SECONDS / 60:.0f} min"
        return [f"{often}: another tool on this host keeps changing it; the log shows what was repaired (repaired=)"]

    def load_state(self) -> CheckState:
        """An empty one if there is none, or none that can be read."""
        try:
            with open(self.file) as file:
                repairs, _unused, good = file.read().partition("\n")
        except (OSError, ValueError):
            return CheckState("", [])
        moments = [parsers.number(word) for word in repairs.split()]
        return CheckState(good, [at for at in moments if at is not None])

    def save_state(self, memory: CheckState) -> None:
        """Without a place to write to, each monitor asks the command again."""
        now = time.monotonic()
        repairs = " ".join(str(at) for at in memory.repairs if 0 <= now - at <= REPEATED_SECONDS)
        with contextlib.suppress(OSError):
            file = os.open(self.file, os.O_WRONLY | os.O_CREAT | os.O_TRUNC | os.O_CLOEXEC, 0o600)
            try:
                os.write(file, f"{repairs}\n{memory.good}".encode())
            finally:
                os.close(file)


def fingerprint() -> str:
    """All that the command judges, as the kernel tells it in a moment. Raises PathError.

    The ruleset by its generation, which each change of it raises; routing rules and switches by their values; links by
    their index, because what hangs on one goes with it. Network namespaces that share /run are told apart.
    """
    try:
        with Netlink() as kernel:
            rules = [
                f"rule {each.priority} {each.table} {each.source} {each.link} {each.mark}" for each in kernel.rules()
            ]
            links = [f"link {link.index}" for link in kernel.links()]
        place = [f"net {os.stat('/proc/self/ns/net').st_ino}", f"nft {netlink.ruleset_generation()}"]
        return "\n".join([*place, *links, *rules, *_switches()])
    except OSError as error:
        raise PathError(f"the kernel's state could not be read: {error}") from error


def _switches() -> Iterator[str]:
    folders = sorted(os.listdir(f"{IPV4}/conf"))
    paths = [f"{IPV4}/ip_forward", *(f"{IPV4}/conf/{link}/{name}" for link in folders for name in LINK_SWITCHES)]
    with contextlib.suppress(FileNotFoundError):  # connections are tracked only where a rule asks for it
        paths += [f"{CONNTRACK}/{name}" for name in sorted(os.listdir(CONNTRACK)) if _is_setting(name)]
    for path in paths:
        with contextlib.suppress(OSError), open(path, "rb") as file:  # a link may just be going
            yield f"{path} {file.read().decode().strip()}"


def _is_setting(name: str) -> bool:
    return name.startswith("nf_conntrack_") and name != COUNTER

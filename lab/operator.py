# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The control node: build and install the collection as a user would, and run playbooks in a dedicated namespace."""

from __future__ import annotations

import contextlib
import itertools
import os
import re
import shutil
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path

from lab import ROOT

SHOWN = Path("/etc/netns")
BUNDLE = Path(sys.prefix) / "bundle"  # where lab/bootstrap.sh put amazon.aws's tarball
PLAYBOOK_SECONDS = 1800.0  # then it is killed (rc -9): five times what the longest one takes on two idle cores
RECAP = re.compile(
    r"^(?P<host>\S+)\s+: ok=(?P<ok>\d+)\s+changed=(?P<changed>\d+)\s+unreachable=(?P<unreachable>\d+)"
    r"\s+failed=(?P<failed>\d+)",
    re.MULTILINE,
)


class PlaybookFailed(Exception):
    """A playbook ended with an error. `run` is what it printed."""

    def __init__(self, name: str, run: PlaybookRun) -> None:
        ended = f"{name} ended with rc {run.rc} after {run.seconds:.0f} s"
        super().__init__(f"{ended}. Its last lines:\n{run.tail()}\nAll of it: {run.log}")
        self.run = run


def changed_in(output: str) -> int:
    """The sum of `changed=` over all hosts of the recaps that a playbook has printed."""
    return sum(int(match["changed"]) for match in RECAP.finditer(output))


@dataclass(frozen=True)
class PlaybookRun:
    """What one `ansible-playbook` printed, where, and how it ended."""

    rc: int
    output: str
    log: Path
    seconds: float

    @property
    def changed(self) -> int:
        return changed_in(self.output)

    def changed_tasks(self) -> list[str]:
        """The names of the tasks that said `changed`."""
        names: list[str] = []
        task = ""
        for line in self.output.splitlines():
            if line.startswith("TASK ["):
                task = line[6 : line.rindex("]")]
            elif line.startswith("changed:") and task not in names:
                names.append(task)
        return names

    def tail(self, lines: int = 30) -> str:
        return "\n".join(self.output.splitlines()[-lines:])


def amazon_tarball(bundle: Path = BUNDLE) -> Path:
    """Return the tarball of amazon.aws. Raise LookupError outside the virtualenv of lab/bootstrap.sh."""
    for tarball in bundle.glob("amazon-aws-*.tar.gz"):
        return tarball
    raise LookupError("This needs the tarball of amazon.aws, which ./tests/run provides. Run: ./tests/run FILE")


def install_collection(target: Path, bundle: Path, source: Path = ROOT) -> None:
    """Build the collection's tarball and install it, with amazon.aws's, into `target`: no network is needed.

    `bundle` is the folder that holds amazon.aws's tarball. What was in `target` goes.
    """
    shutil.rmtree(target, ignore_errors=True)
    work = target / "build"
    work.mkdir(parents=True)
    _galaxy(target, "build", "--output-path", str(work), str(source))
    install_tarballs(target, [amazon_tarball(bundle), *work.glob("evernat-aws-*.tar.gz")])


def install_tarballs(target: Path, tarballs: list[Path]) -> None:
    """Install collections into `target` from their tarballs alone."""
    _galaxy(target, "install", "--offline", "-p", str(target), *map(str, tarballs))


def _galaxy(target: Path, *arguments: str) -> None:
    argv = [str(Path(sys.executable).parent / "ansible-galaxy"), "collection", *arguments]
    environment = {**os.environ, "ANSIBLE_HOME": str(target / "home"), "ANSIBLE_COLLECTIONS_PATH": str(target)}
    subprocess.run(argv, check=True, capture_output=True, text=True, env=environment, timeout=120)


class Operator:
    """Runs commands in the operator's namespace with the operator's credentials.

    `prefix` is what puts a command there, e.g. ["ip", "netns", "exec", NAME]; `environment` holds the AWS_ variables.
    `work` is the operator's home. With a `private_key` it is a folder for Ansible's files alone.
    """

    def __init__(
        self, prefix: list[str], environment: Mapping[str, str], work: Path, private_key: Path | None, logs: Path
    ) -> None:
        self._prefix = prefix
        self._work = work
        self._logs = logs  # outlive the lab: a failed run is read there
        self._numbers = itertools.count(1)
        self.known_hosts = work / ".ssh" / "known_hosts"
        if private_key is None:
            self.collections = work / ".ansible" / "collections"
            places = {"HOME": str(work)}
        else:
            self.collections = work / "collections"
            places = _ansible_folders(work, self.collections, private_key)
        self.environment = {
            **{name: os.environ[name] for name in ("PATH", "LANG", "HOME", "VIRTUAL_ENV") if name in os.environ},
            **places,
            "ANSIBLE_LOCALHOST_WARNING": "False",
            "ANSIBLE_INVENTORY_UNPARSED_WARNING": "False",
            "ANSIBLE_DEPRECATION_WARNINGS": "False",
            "ANSIBLE_NOCOLOR": "True",
            "ANSIBLE_PIPELINING": "True",
            "LC_ALL": "C.UTF-8",
            **environment,
        }

    def run(self, argv: list[str], timeout: float, check: bool = True) -> subprocess.CompletedProcess[str]:
        """Run one command to its end, in the home."""
        return subprocess.run(
            [*self._prefix, *argv],
            check=check, capture_output=True, text=True, timeout=timeout, env=self.environment, cwd=self._work,
        )  # fmt: skip

    def playbook(
        self,
        name: str,
        *arguments: str,
        timeout: float = PLAYBOOK_SECONDS,
        check: bool = True,
        on_line: Callable[[str], None] = lambda line: None,
    ) -> PlaybookRun:
        """Run `ansible-playbook NAME ARGUMENTS`; each line goes to `on_line` as it comes. Raises PlaybookFailed.

        What `on_line` raises kills it.
        """
        self._logs.mkdir(parents=True, exist_ok=True)
        log = self._logs / f"{next(self._numbers)}-{name.rsplit('.', 1)[-1]}.log"
        argv = [*self._prefix, str(Path(sys.executable).parent / "ansible-playbook"), name, *arguments]
        lines: list[str] = []
        started = time.monotonic()
        with (
            log.open("w", buffering=1) as sink,
            subprocess.Popen(
                argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                env=self.environment, cwd=self._work,
            ) as process,
        ):  # fmt: skip
            watchdog = threading.Timer(timeout, process.kill)
            watchdog.start()
            try:
                assert process.stdout is not None
                for line in process.stdout:
                    lines.append(line)
                    sink.write(line)
                    on_line(line.rstrip())
            except BaseException:
                process.kill()
                raise
            finally:
                watchdog.cancel()
        run = PlaybookRun(process.returncode, "".join(lines), log, time.monotonic() - started)
        if check and run.rc != 0:
            raise PlaybookFailed(name, run)
        return run


def _ansible_folders(work: Path, collections: Path, private_key: Path) -> dict[str, str]:
    """The variables by which Ansible keeps out of the home of whoever runs this."""
    return {
        "ANSIBLE_HOME": str(work / "ansible"),
        "ANSIBLE_COLLECTIONS_PATH": str(collections),
        "ANSIBLE_LOCAL_TEMP": str(work / "tmp"),
        "ANSIBLE_SSH_CONTROL_PATH_DIR": str(work / "ssh"),
        "ANSIBLE_PRIVATE_KEY_FILE": str(private_key),
    }


def furnish(netns: str, home: Path, names: Mapping[str, str]) -> None:
    """Give who comes by `ip netns exec` a home of his own, and an answer for these names of hosts (name: address).

    That command puts the files of /etc/netns/NETNS in the place of the machine's. ssh looks for its keys in the home
    that /etc/passwd names.
    """
    shown = SHOWN / netns
    shown.mkdir(parents=True)
    hosts = "".join(f"{address} {name}\n" for name, address in names.items())
    (shown / "hosts").write_text(f"127.0.0.1 localhost\n{hosts}")
    users = Path("/etc/passwd").read_text()
    (shown / "passwd").write_text(re.sub(r"^(root:.*):[^:]*:([^:]*)$", rf"\1:{home}:\2", users, flags=re.MULTILINE))
    # Who logs in for the first time is asked whether he knows the host, and says yes. Nobody is here to be asked.
    (home / ".ssh" / "config").write_text("StrictHostKeyChecking accept-new\n")


def set_resolver(netns: str, address: str) -> None:
    """Set the name server of the programs that `ip netns exec` starts in a namespace."""
    (SHOWN / netns).mkdir(parents=True)
    (SHOWN / netns / "resolv.conf").write_text(f"nameserver {address}\n")


def unfurnish(prefix: str) -> None:
    """Remove the files of `furnish` and `set_resolver` for the namespaces with this prefix."""
    for shown in SHOWN.glob(f"{prefix}*"):
        shutil.rmtree(shown)
    with contextlib.suppress(OSError):  # there was none before, or it is in use
        SHOWN.rmdir()

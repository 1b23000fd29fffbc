# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Render a playbook run as text: each executed task with its hosts, keywords, arguments and messages."""

from __future__ import annotations

import itertools
import json
import os
import re
import shlex
import signal
import subprocess
import sys
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml

from lab import ROOT
from lab.hosts.wait import wait_until
from tests.support.import_paths import amazon_aws

SECONDS = 1500.0  # for a minute of CPU time: on a busy machine, the suites without hosts get a small share
# Arguments that host-*.txt covers, and parts of a trial's report that are tested elsewhere or contain the date.
LEFT_OUT = {
    "host_state": ("files", "services", "packages"),
    "nat_cluster": ("patch",),
    "copy": ("faults", "harm", "traffic", "measured"),
}
# Unusual settings in a user's ansible.cfg. Each play must override those that affect it.
OF_ANSIBLE_CFG = {
    "STRATEGY": "free",
    "TASK_TIMEOUT": "3600",
    "TRANSPORT": "local",
    "BECOME": "True",
    "BECOME_USER": "deploy",
    "BECOME_METHOD": "su",
}
# The user's home directory: two keys, and an ssh command with the scene's settings.
HOME = {
    ".ssh/id_ed25519.pub": "ssh-ed25519 AAAAC3 user\n",
    ".ssh/id_rsa.pub": "ssh-rsa AAAAB3 user\n",
    "bin/ssh": "#!/bin/sh\n[ $1 = -G ] && echo $SCENE_SSH_CONFIG\n",
}
PROGRAMS = {
    path.read_text().rstrip("\n"): f"({path.relative_to(ROOT)})"
    for pattern in ("cluster/files/*.py", "router/files/check_forward.py", "trial/files/hang.sh")
    for path in ROOT.glob(f"roles/{pattern}")
}
LIBRARY, ARCHIVE = re.compile("lib/evernat-[0-9a-f]{12}"), re.compile(r"UEsDB[\w+/=\s]+(?=\n +END)")


@contextmanager
def playing(work: Path, names: Iterable[str]) -> Iterator[Callable[[str], list[Any]]]:
    """Play the scenes in order in a background process, so that tests can check one while the next runs.

    Yield a function that returns a scene's notes, followed by its errors and exit code.
    """
    command = _command("player", str(work), *names)
    # The working directory appears in the output, so it must be the same on every machine. Nothing is written there.
    player = subprocess.Popen(command, cwd="/usr", env=_environment(work), start_new_session=True)

    def played(name: str) -> list[Any]:
        code = work / f"{name}.code"
        wait_until(
            f"{name} is played", lambda: code.exists() or player.poll() is not None, SECONDS, lambda: "it is not"
        )
        return [*_notes(work, name), _end(work, name)]

    try:
        yield played
    finally:
        if player.poll() is None:
            os.killpg(player.pid, signal.SIGKILL)
        player.wait()


def printed_by(program: str, work: Path) -> str:
    return subprocess.check_output(_command(program), timeout=SECONDS, env=_environment(work), text=True)


def _command(program: str, *arguments: str) -> list[str]:
    return [sys.executable, "-m", f"{__package__}.{program}", *arguments]


def _environment(work: Path) -> dict[str, str]:
    """Return an environment in which Ansible finds the collection, and none of the current user's settings."""
    collections = work / "ansible_collections"
    (collections / "evernat").mkdir(parents=True)
    (collections / "evernat" / "aws").symlink_to(ROOT)
    (collections / "amazon").symlink_to(amazon_aws().parent)
    for name, text in HOME.items():
        (work / name).parent.mkdir(exist_ok=True)
        (work / name).write_text(text)
    (work / "bin" / "ssh").chmod(0o755)
    places = (work, ROOT)
    return {
        "PATH": f"{work}/bin{os.pathsep}{os.environ['PATH']}",
        "HOME": str(work),
        "LC_ALL": "C.UTF-8",
        "ANSIBLE_HOME": str(work / "home"),
        "ANSIBLE_COLLECTIONS_PATH": str(work),
        "ANSIBLE_NOCOLOR": "True",
        **{f"ANSIBLE_{name}": value for name, value in OF_ANSIBLE_CFG.items()},
        "PYTHONPATH": os.pathsep.join(map(str, places)),
        "PYTHONWARNINGS": "ignore",
    }


def _notes(work: Path, name: str) -> list[Any]:
    file = work / f"{name}.notes"
    return [json.loads(line) for line in file.read_text().splitlines()] if file.exists() else []


def _end(work: Path, name: str) -> str:
    errors = re.findall(r"^(?:\[ERROR\]|fatal|Traceback).*", (work / f"{name}.log").read_text(), re.MULTILINE)
    return "\n".join([*errors, f"It ended with {(work / f'{name}.code').read_text()}."])


def as_text(notes: list[Any]) -> str:
    return "\n".join([*_plays(notes[:-1]), "", notes[-1]])


def _plays(notes: Iterable[Mapping[str, Any]]) -> Iterator[str]:
    known: set[str] = set()
    for play, of_play in itertools.groupby(notes, lambda note: note["play"]):
        tasks = list(of_play)
        ((usual, _count),) = Counter(map(_how, tasks)).most_common(1)
        yield f"\n== {play} ({usual})"
        for (task, how, told), alike in itertools.groupby(tasks, lambda note: (note["task"], _how(note), _told(note))):
            hosts = [note["host"] for note in alike]
            times = len(hosts) // len(set(hosts))
            more = [*([how] if how != usual else []), *([f"{times} times"] if times > 1 else [])]
            yield f"{', '.join(dict.fromkeys(hosts))}: {task}" + (f" ({'; '.join(more)})" if more else "")
            if told:
                yield "    as above" if told in known and told.count("\n") > 2 else told
            known.add(told)


def _how(note: Mapping[str, Any]) -> str:
    how = [name.replace("_", " ") if value is True else f"{name} {value}" for name, value in note["how"].items()]
    on = [f"on {note['on']}"] if note["on"] != note["host"] else []
    return "; ".join(filter(None, [*on, note["by"], "check mode" * note["is_check"], *how]))


def _told(note: Mapping[str, Any]) -> str:
    """Format a note. Replace the node's name with HOST, so that equal notes of several nodes match."""
    lines = []
    for asked in note["asked"]:
        ((name, arguments),) = asked.items()
        lines += as_yaml({name: _shown(name, arguments)} if name else _shown(name, arguments), "    ")
    lines += as_yaml({"says": note["said"]}, "    ") if note["said"] else []
    text = LIBRARY.sub("lib/evernat-HASH", ARCHIVE.sub("(packed)", "\n".join(lines)))
    return text.replace(note["host"], "HOST") if "-" in note["host"] else text  # other names denote a cluster


def _shown(name: str, arguments: Any) -> Any:
    if name == "copy" and isinstance(arguments, str) and arguments.startswith(("{", "<svg")):
        return _shown(name, json.loads(arguments)) if arguments[0] == "{" else "(a picture)"
    if isinstance(arguments, str):
        for text, path in PROGRAMS.items():
            arguments = arguments.replace(text, path).replace(shlex.quote(text)[1:-1], path)
        return arguments
    if isinstance(arguments, list):
        return [_shown(name, each) for each in arguments]
    if isinstance(arguments, dict):
        return {key: _shown(name, each) for key, each in arguments.items() if key not in LEFT_OUT.get(name, ())}
    return arguments


class Dumper(yaml.SafeDumper):
    """A YAML dumper that writes multiline strings as blocks."""


Dumper.add_representer(
    str,
    lambda dumper, text: dumper.represent_scalar("tag:yaml.org,2002:str", text, style="|" if "\n" in text else None),
)


def as_yaml(told: Any, indent: str = "") -> list[str]:
    text = yaml.dump(
        told, Dumper=Dumper, width=140, default_flow_style=None, sort_keys=True, allow_unicode=True
    ).replace("\n...\n", "\n")
    return [f"{indent}{line}".rstrip() for line in text.splitlines()]

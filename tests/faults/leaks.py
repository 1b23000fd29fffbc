# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Scan journals, command lines and world-readable files for leaked cluster secrets."""

from __future__ import annotations

import base64
import contextlib
import stat
import time
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

from lab import journal
from lab.aws.settings import OPERATOR_SECRET_KEY
from lab.hosts.host import Host
from lab.lab import LabError
from tests.faults.history import History
from tests.faults.scene import Scene

FOLDERS = ("etc", "run", "var")
AUTHKEY = "etc/corosync/authkey"
LARGEST = 1 << 20  # bytes that are read from each file
SHORTEST = 8  # bytes; a shorter secret would match by chance
PART = 64  # characters that suffice to identify a key


def known(scene: Scene) -> dict[str, bytes]:
    """Return the secrets by description, in each encoding in which they could be printed."""
    found = {"the operator's secret key": OPERATOR_SECRET_KEY.encode()}
    for instance in scene.everyone:
        credentials = scene.lab.aws.credentials(instance)
        for name in ("SecretAccessKey", "Token"):
            found[f"the {name} of {instance}"] = credentials[name].encode()
        key = (scene.lab.hosts[instance].disk / AUTHKEY).read_bytes()
        found[f"the ring's key on {instance}"] = key
        found[f"the ring's key on {instance}, in base64"] = base64.b64encode(key)[:PART]
        found[f"the ring's key on {instance}, in hex"] = key.hex()[:PART].encode()
    short = [name for name, secret in found.items() if len(secret) < SHORTEST]
    if short:
        raise LabError(f"{', '.join(short)}: too short to be looked for")
    return found


def search(scene: Scene, history: History, since: float) -> None:
    """Add a `secret` event for each leak, and a `searched` event whose counts prove that the scan ran."""
    secrets = known(scene)
    counts = {"lines": 0, "commands": 0, "files": 0}
    for instance in scene.everyone:
        for what, where, text in _texts(scene.lab.hosts[instance], since):
            counts[what] += text.count(b"\n") if what == "lines" else 1
            for name in secrets_in(text, secrets):
                history.add("secret", time.monotonic(), what=name, where=f"{where} of {instance}")
    history.add("searched", time.monotonic(), secrets=len(secrets), **counts)


def secrets_in(text: bytes, secrets: Mapping[str, bytes]) -> list[str]:
    """Return the names of the secrets that a text contains."""
    return [name for name, secret in secrets.items() if secret in text]


def _texts(host: Host, began: float) -> Iterator[tuple[str, str, bytes]]:
    """Yield the kind, location and content of everything that other users can read on a node."""
    yield "lines", "the journal", host.journal("--output=short", journal.since(began)).encode()
    for command in host.commands().values():
        yield "commands", f"the command line of {command[0]}", " ".join(command).encode()
    if host.is_on():
        root = Path(f"/proc/{host.init_pid()}/root")
        for path in readable_files([root / name for name in FOLDERS]):
            yield "files", f"the file /{path.relative_to(root)}, that anybody may read,", _beginning(path)


def readable_files(folders: Iterable[Path]) -> Iterator[Path]:
    """Yield the world-readable files in world-accessible directories, skipping files that disappear."""
    for folder in folders:
        with contextlib.suppress(OSError):
            if folder.stat().st_mode & stat.S_IXOTH:
                yield from _readable_in(folder)


def _readable_in(folder: Path) -> Iterator[Path]:
    for entry in list(folder.iterdir()):
        with contextlib.suppress(OSError):
            mode = entry.lstat().st_mode
            if stat.S_ISDIR(mode):
                yield from readable_files([entry])
            elif stat.S_ISREG(mode) and mode & stat.S_IROTH:
                yield entry


def _beginning(path: Path) -> bytes:
    try:
        with path.open("rb") as file:
            return file.read(LARGEST)
    except OSError:  # gone meanwhile
        return b""

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""install.py LIBRARY look|write: makes the agents what LIBRARY/library.json has, and names what was not so.

Names in it are relative to LIBRARY, or absolute for programs. `library.json` itself is named if it has to be sent.

A monitor may start at any moment and must not load one file of the old version and one of the new: each version has a
folder of its own, and a link is switched. What runs then goes on with the old one, until the next exchange.
"""

from __future__ import annotations

import compileall
import hashlib
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

library, writes = Path(sys.argv[1]), sys.argv[2] == "write"
packed, link = library / "library.json", library.with_name("evernat-current")
os.umask(0o022)


def put(path: Path, text: str, mode: int) -> None:
    if path.is_file() and path.read_text("utf-8") == text and path.stat().st_mode & 0o777 == mode:
        return
    print(path)
    if writes:
        path.parent.mkdir(parents=True, exist_ok=True)
        new = path.with_name(f"{path.name}.new")
        new.write_text(text, "utf-8")
        new.chmod(mode)
        new.replace(path)


def remove_old() -> None:
    """All but what runs now. Up to release 0.1.0 the link was `evernat`: its starters look for each module there."""
    kept = {link.name, library.name, os.readlink(link) if link.is_symlink() else ""}
    watcher, first = library.parents[1] / "resource.d/evernat/watch", library.with_name("evernat")
    if first.is_symlink() and watcher.exists() and link.name not in watcher.read_text("utf-8"):
        kept |= {first.name, os.readlink(first)}
    for path in library.parent.glob("evernat*"):
        if path.name not in kept:
            print(path)
            path.unlink() if path.is_symlink() else shutil.rmtree(path)


def switch() -> None:
    new = link.with_name("evernat-new")
    new.unlink(missing_ok=True)
    new.symlink_to(library.name)
    new.replace(link)


sent = packed.read_bytes() if packed.exists() else b""
if not library.name.endswith(hashlib.sha256(sent).hexdigest()[:12]):
    print(packed.name)
    if writes:
        library.mkdir(parents=True, exist_ok=True)
    sys.exit()
files = json.loads(sent)
for name in files:
    if not name.startswith("/"):
        put(library / name, files[name], 0o644)
if writes:
    # Otherwise the first takeover would do it: no monitor loads the modules that move the interface.
    if not any(library.glob("evernat/resources/__pycache__/start.*")):
        compileall.compile_dir(library, quiet=1)
    for agent in ("eip", "eni"):  # Pacemaker asks for the meta-data before each start
        if not (library / f"{agent}.xml").exists():
            told = subprocess.check_output(["python3", "-I", "-S", library, agent, "meta-data"], text=True)
            put(library / f"{agent}.xml", told, 0o644)
if not link.is_symlink() or os.readlink(link) != library.name:
    print(link)
    if writes:
        remove_old()
        switch()
for name in files:
    if name.startswith("/"):
        put(Path(name), files[name], 0o755)

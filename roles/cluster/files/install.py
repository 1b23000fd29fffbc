# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Install a version of the evernat package and its launchers on a node. The nat_agents action runs this script.

Usage: install.py LIBRARY look|write

LIBRARY is the directory for this version. The mode `write` installs the files, and `look` is a dry run.

The files come from LIBRARY/library.json, which maps paths to contents. Paths are relative to LIBRARY, except those of
the launchers, the executables that start the package. The script prints the path of each file that differs. It prints
`library.json` if that file must be uploaded first.

A Pacemaker monitor can start at any time and must not mix files of two versions. So each version has its own directory,
and a symlink is switched atomically. The previous directory stays for running processes until the next upgrade.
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
bundle_path, link = library / "library.json", library.with_name("evernat-current")
os.umask(0o022)


def install_file(path: Path, text: str, mode: int) -> None:
    """Print the path if the file's content or mode differs, and replace the file unless this is a dry run."""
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
    """Remove all versions except the running one and the new one.

    Up to release 0.1.0 the symlink was named `evernat`. It stays while that release's launchers import through it.
    """
    kept = {link.name, library.name, os.readlink(link) if link.is_symlink() else ""}
    watcher, first = library.parents[1] / "resource.d/evernat/watch", library.with_name("evernat")
    if first.is_symlink() and watcher.exists() and link.name not in watcher.read_text("utf-8"):
        kept |= {first.name, os.readlink(first)}
    for path in library.parent.glob("evernat*"):
        if path.name not in kept:
            print(path)
            path.unlink() if path.is_symlink() else shutil.rmtree(path)


def switch() -> None:
    """Point the symlink to the new version atomically."""
    new = link.with_name("evernat-new")
    new.unlink(missing_ok=True)
    new.symlink_to(library.name)
    new.replace(link)


bundle = bundle_path.read_bytes() if bundle_path.exists() else b""
if not library.name.endswith(hashlib.sha256(bundle).hexdigest()[:12]):
    print(bundle_path.name)
    if writes:
        library.mkdir(parents=True, exist_ok=True)
    sys.exit()
files = json.loads(bundle)
for name in files:
    if not name.startswith("/"):
        install_file(library / name, files[name], 0o644)
if writes:
    # Precompile, or the first failover would have to: a monitor never imports the modules that move the ENI.
    if not any(library.glob("evernat/resources/__pycache__/start.*")):
        compileall.compile_dir(library, quiet=1)
    for agent in ("eip", "eni"):  # Pacemaker requests the metadata before each start, so cache it
        if not (library / f"{agent}.xml").exists():
            metadata = subprocess.check_output(["python3", "-I", "-S", library, agent, "meta-data"], text=True)
            install_file(library / f"{agent}.xml", metadata, 0o644)
if not link.is_symlink() or os.readlink(link) != library.name:
    print(link)
    if writes:
        remove_old()
        switch()
for name in files:
    if name.startswith("/"):
        install_file(Path(name), files[name], 0o755)

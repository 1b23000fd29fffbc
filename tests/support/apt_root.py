# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian's apt and dpkg, confined to a temporary directory."""

from __future__ import annotations

import hashlib
import os
import shutil
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

SECURITY = "Origin: Debian\nLabel: Debian-Security\nSuite: stable-security\n"
DIRECTORIES = (
    "etc/apt/apt.conf.d",
    "etc/apt/preferences.d",
    "etc/apt/sources.list.d",
    "var/cache/apt/archives/partial",
    "var/lib/apt/lists/partial",
    "var/lib/dpkg/info",
    "var/lib/dpkg/updates",
    "var/log/apt",
)
HOLD_LOCK = "import fcntl, sys; f = open(sys.argv[1], 'w'); fcntl.lockf(f, fcntl.LOCK_EX); print(flush=True); input()"


def _run(*argv):
    return subprocess.run(argv, check=True, capture_output=True, text=True, timeout=60).stdout


def _write_script(path, text):
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


class Mirror:
    """Repositories in subdirectories, one for each source."""

    def __init__(self, folder):
        self.folder = folder

    def build(self, name, version, fields="", megabytes=0, **scripts):
        tree = self.folder / "build" / f"{name}_{version}"
        (tree / "DEBIAN").mkdir(parents=True)
        control = f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: test\n{fields}Description: a\n"
        (tree / "DEBIAN/control").write_text(control)
        (tree / name).write_bytes(bytes(megabytes << 20))
        for script, text in scripts.items():
            _write_script(tree / "DEBIAN" / script, text)
        _run("dpkg-deb", "-Zgzip", "--build", tree)
        return Path(f"{tree}.deb")

    def offer(self, source, *packages, release=SECURITY):
        repository = self.folder / source
        repository.mkdir(parents=True, exist_ok=True)
        index = ""
        for package in packages:
            data = Path(shutil.copy(package, repository)).read_bytes()
            index += _run("dpkg-deb", "--field", package)
            index += f"Filename: ./{package.name}\nSize: {len(data)}\nSHA256: {hashlib.sha256(data).hexdigest()}\n\n"
        (repository / "Packages").write_text(index)
        digest = hashlib.sha256(index.encode()).hexdigest()
        (repository / "Release").write_text(f"{release}SHA256:\n {digest} {len(index)} Packages\n")


class AptRoot:
    """One node's packages. With `environment`, apt and dpkg work in `root`, and `evernat` prints the file `reboot`."""

    def __init__(self, folder, mirror):
        self.folder = folder
        self.root = folder / "root"
        self._mirror = mirror
        for name in (*DIRECTORIES, "../bin"):
            (self.root / name).mkdir(parents=True)
        (self.root / "var/lib/dpkg/status").touch()
        options = f"--root={self.root} --log={folder}/dpkg.log --force-script-chrootless,not-root,bad-path"
        _write_script(folder / "bin/dpkg", f'exec /usr/bin/dpkg {options} "$@"')
        _write_script(folder / "bin/evernat", f'[ "$*" != "updates boot" ] || cat {folder}/reboot 2>/dev/null')
        settings = {
            "Dir": f"{self.root}/",
            "Dir::State::status": self.root / "var/lib/dpkg/status",
            "Dir::Bin::dpkg": folder / "bin/dpkg",
            "APT::Sandbox::User": "",
            "Acquire::Retries": 0,
        }
        (folder / "apt.conf").write_text("".join(f'{name} "{value}";\n' for name, value in settings.items()))
        self.environment = {"APT_CONFIG": str(folder / "apt.conf"), "PATH": f"{folder}/bin:{os.environ['PATH']}"}

    def add_source(self, name):
        line = f"deb [trusted=yes] copy:{self._mirror.folder / name} ./\n"
        (self.root / f"etc/apt/sources.list.d/{name}.list").write_text(line)

    def dpkg(self, *arguments):
        _run(self.folder / "bin/dpkg", *arguments)

    def state(self, name):
        return _run("dpkg-query", f"--admindir={self.root}/var/lib/dpkg", "-Wf", "${Version} ${db:Status-Status}", name)

    @contextmanager
    def locked(self, path):
        argv = [sys.executable, "-c", HOLD_LOCK, self.root / path]
        with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
            try:
                holder.stdout.readline()
                yield holder
            finally:
                holder.kill()

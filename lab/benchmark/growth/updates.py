# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The search for pending updates, which `upgrade` and `evernat patch` share, with the real apt in a folder."""

from __future__ import annotations

import argparse
import sys
from collections.abc import Iterator
from pathlib import Path

from lab.benchmark.growth.rows import Row, output_of, timed

PACKAGES = (400, 4000, 40_000)  # installed
PENDING_SHARE = 10  # one in this many has an update
FOLDERS = (
    "etc/apt/apt.conf.d",
    "etc/apt/preferences.d",
    "var/cache/apt",
    "var/lib/apt/lists",
    "var/lib/dpkg",
    "mirror",
)
FIND = """
import sys
sys.path.insert(0, "plugins/module_utils")
from _evernat_core import apt, upgrades
sys.exit(len(upgrades.find(apt.Apt(print)).packages) != int(sys.argv[1]))
"""


def measure(options: argparse.Namespace, folder: Path) -> Iterator[Row]:
    for count in PACKAGES:
        confined = ["env", f"APT_CONFIG={_create_root(folder / str(count), count)}"]
        output_of(*confined, "apt-get", "update")
        pending = count // PENDING_SHARE
        command = (sys.executable, "-I", "-S", "-c", FIND, str(pending))
        samples = [timed(*command, within=confined) for _run in range(options.runs)]
        yield Row("`upgrade` and `evernat patch`, one search", f"{count:,} packages, {pending:,} updates", samples)


def _create_root(root: Path, count: int) -> Path:
    """Create dpkg's database and a repository without the packages' files. Return apt's configuration file."""
    for name in FOLDERS:
        (root / name).mkdir(parents=True)
    status = root / "var/lib/dpkg/status"
    status.write_text("".join(_entry(each, 1, "Status: install ok installed") for each in range(count)))
    updates = (_entry(each, 2, f"Filename: ./p{each}.deb\nSize: 1") for each in range(0, count, PENDING_SHARE))
    (root / "mirror/Packages").write_text("".join(updates))
    (root / "etc/apt/sources.list").write_text(f"deb [trusted=yes] copy:{root}/mirror ./\n")
    (root / "apt.conf").write_text(f'Dir "{root}/";\nDir::State::status "{status}";\nAPT::Sandbox::User "";\n')
    return root / "apt.conf"


def _entry(number: int, version: int, fields: str) -> str:
    depends = f"Depends: p{number // 2}\n" if number else ""
    common = "Architecture: all\nMaintainer: nobody\nDescription: none"
    return f"Package: p{number}\nVersion: {version}\n{common}\n{depends}{fields}\n\n"

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test install.py, which replaces the agent package on a node while its programs are running."""

from __future__ import annotations

import hashlib
import json
import os
import subprocess
import sys
from pathlib import Path

from tests.support.node.fixtures import LIBRARY

PROGRAM = LIBRARY.parent / "roles/cluster/files/install.py"


class Release:
    """A library, and one program outside of it."""

    def __init__(self, root: Path, number: int) -> None:
        self.program = root / "resource.d/evernat/eni"
        files = {
            "__main__.py": f"print('<agent {number}/>')",
            "evernat/resources/start.py": "",
            str(self.program): f"#{number}",
        }
        self.packed = json.dumps(files)
        self.folder = root / "lib" / f"evernat-{hashlib.sha256(self.packed.encode()).hexdigest()[:12]}"

    def run(self, verb: str) -> list[str]:
        """The names of what was not as it should be."""
        argv = [sys.executable, str(PROGRAM), str(self.folder), verb]
        told = subprocess.run(argv, check=True, stdout=subprocess.PIPE, text=True, timeout=300).stdout
        return [os.path.basename(line) for line in told.splitlines()]

    def send(self) -> Release:
        assert self.run("write") == ["library.json"]
        (self.folder / "library.json").write_text(self.packed)
        return self


def test_a_check_and_a_second_write_change_nothing(tmp_path: Path) -> None:
    release = Release(tmp_path, 1)
    assert release.run("look") == ["library.json"]
    assert not list(tmp_path.iterdir())
    assert release.send().run("look") == ["__main__.py", "start.py", "evernat-current", "eni"]
    assert [path.name for path in tmp_path.rglob("*") if not path.is_dir()] == ["library.json"]
    assert release.run("write") == ["__main__.py", "start.py", "eip.xml", "eni.xml", "evernat-current", "eni"]
    assert release.run("write") == []
    assert (release.folder / "eni.xml").read_text() == "<agent 1/>\n"
    assert list(release.folder.glob("evernat/resources/__pycache__/start.*"))
    assert [path.stat().st_mode & 0o777 for path in (release.folder / "__main__.py", release.program)] == [0o644, 0o755]
    release.program.chmod(0o644)
    (release.folder / "evernat/resources/start.py").write_text("# by hand")
    assert (release.run("write"), release.run("look")) == (["start.py", "eni"], [])


def test_the_release_before_stays_for_what_still_runs(tmp_path: Path) -> None:
    releases = [Release(tmp_path, number) for number in (1, 2, 3)]
    for release in releases:
        release.send().run("write")
    assert [release.folder.exists() for release in releases] == [False, True, True]
    assert os.readlink(tmp_path / "lib/evernat-current") == releases[2].folder.name

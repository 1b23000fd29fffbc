# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lay out the agents of an earlier release as its role installed them."""

from __future__ import annotations

import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from lab.released import unpack


def install_released(commit: str, into: Path) -> Path:
    """Install a release's library, the symlink to it and the launchers. Return the launchers' directory."""
    library = into / f"lib/evernat-{commit}"
    with tempfile.TemporaryDirectory() as folder:
        unpack(commit, Path(folder))
        files = Path(folder) / "roles/cluster/files/ocf"
        shutil.copytree(files / "resource.d/evernat", into / "resource.d/evernat", dirs_exist_ok=True)
        if Path(folder, "agent").exists():
            shutil.copytree(Path(folder, "agent"), library)
            shutil.copytree(Path(folder, "plugins/module_utils/_evernat_core"), library / "_evernat_core")
        else:
            shutil.copytree(files / "lib/evernat", library)
            for where in (library, library / "module_utils"):  # the first releases had a flat layout
                where.mkdir(exist_ok=True)
                for module in Path(folder).glob("plugins/module_utils/_*.py"):
                    shutil.copy(module, where)
    subprocess.run([sys.executable, "-m", "compileall", "-q", library], check=True)
    starters = into / "resource.d/evernat"
    link = "evernat-current" if "evernat-current" in (starters / "watch").read_text() else "evernat"
    (into / "lib" / link).symlink_to(library.name)
    return starters

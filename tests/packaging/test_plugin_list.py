# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `ansible-doc -l` tells the public plugins from the internal ones."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from ansible.constants import DOCUMENTABLE_PLUGINS

from lab import ROOT
from tests.support.import_paths import amazon_aws

PUBLIC = {"eni_move", "nat_pair_info", "nat_sourcedest"}
FOLDERS = {kind: ROOT / "plugins" / ("modules" if kind == "module" else kind) for kind in DOCUMENTABLE_PLUGINS}


def listed(kind: str, collections: Path) -> dict[str, str]:
    """Return the description of each plugin, as an 80-column terminal truncates it."""
    command = [str(Path(sys.executable).parent / "ansible-doc"), "-l", "-t", kind, "evernat.aws"]
    environment = {**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(collections), "ANSIBLE_NOCOLOR": "1"}
    done = subprocess.run(
        command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=True
    )
    rows = (line.partition(" ") for line in done.stdout.splitlines() if line)
    return {name.removeprefix("evernat.aws."): description.strip() for name, _space, description in rows}


def test_every_plugin_but_the_public_modules_is_listed_as_internal(tmp_path: Path) -> None:
    for namespace, source in (("evernat", ROOT), ("amazon", amazon_aws())):
        (tmp_path / "ansible_collections" / namespace).mkdir(parents=True)
        (tmp_path / "ansible_collections" / namespace / "aws").symlink_to(source)
    unmarked = set()
    for kind, folder in FOLDERS.items():
        if folder.is_dir():
            descriptions = listed(kind, tmp_path)
            assert {path.stem for path in folder.glob("*.py")} <= descriptions.keys()
            unmarked |= {name for name, text in descriptions.items() if not text.startswith("(internal")}
    assert unmarked == PUBLIC


def test_every_action_plugin_is_listed_through_a_module() -> None:
    actions = {path.name for path in (ROOT / "plugins/action").glob("*.py")}
    assert actions <= {path.name for path in FOLDERS["module"].glob("*.py")}

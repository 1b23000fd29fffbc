# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the plugins of the node roles load without amazon.aws, which Terraform's instances do not have."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

from lab import ROOT

NODE_ROLES = ("router", "cluster", "monitoring")


def test_the_node_roles_need_no_other_collection(tmp_path: Path) -> None:
    tasks = "".join(file.read_text() for role in NODE_ROLES for file in (ROOT / "roles" / role).rglob("*.yml"))
    actions = [ROOT / f"plugins/action/{name}.py" for name in {*re.findall(r"evernat\.aws\.(\w+):", tasks)}]
    files = [*filter(Path.exists, actions), *ROOT.glob("plugins/filter/*.py")]
    assert ROOT / "plugins/action/role_settings.py" in files
    collection = tmp_path / "ansible_collections/evernat/aws"
    collection.parent.mkdir(parents=True)
    collection.symlink_to(ROOT)
    imports = [f"import ansible_collections.evernat.aws.plugins.{file.parent.name}.{file.stem}" for file in files]
    script = "\n".join(["import sys", "sys.modules['ansible_collections.amazon'] = None", *imports])
    done = subprocess.run([sys.executable, "-Bc", script], cwd=tmp_path, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stderr

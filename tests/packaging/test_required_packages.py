# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that no update may remove a package that the router and cluster roles install."""

from __future__ import annotations

import re
from fnmatch import fnmatchcase
from pathlib import Path

from _evernat_core.upgrades import REQUIRED_PACKAGES

SNAPSHOTS = Path(__file__).parents[1] / "snapshots"


def test_each_installed_package_is_required():
    rendered = "".join(path.read_text() for path in SNAPSHOTS.glob("host-*"))
    lists = re.findall(r"^\+?packages: (.*)", rendered, re.MULTILINE)
    names = {name for each in lists for name in re.findall(r"'([^']+)'", each) if not name.startswith("prometheus-")}
    assert {"pacemaker", "tayga"} <= names
    assert [name for name in names if not any(fnmatchcase(name, each) for each in REQUIRED_PACKAGES)] == []

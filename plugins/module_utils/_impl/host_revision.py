# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""What the module nat_host_revision compares. This module util is PRIVATE to the collection."""

from __future__ import annotations

import hashlib
import json
import os
from collections.abc import Iterable, Iterator
from pathlib import Path
from xml.etree import ElementTree

OURS = "evernat"  # in the paths of the files that the roles write
TREES = ("/etc", "/usr/local", "/usr/lib/ocf/resource.d")
# What they write under other names, and which services start at boot.
FURTHER = (
    "/etc/corosync",
    "/etc/conntrackd",
    "/etc/systemd",
    "/usr/sbin/policy-rc.d",
    "/usr/lib/ocf/lib/evernat-current",
)

# Pacemaker's own properties, and what operators and agents write while the cluster runs.
RUNNING_PROPERTIES = {
    "cluster-infrastructure",
    "cluster-name",
    "dc-version",
    "have-watchdog",
    "last-lrm-refresh",
    "maintenance-mode",
}
MOVED_BY_HAND = "cli-"  # how crm_resource begins the ids of its constraints
LAST_HOLDER = "holder"


def revision(packages: Iterable[str], paths: Iterable[str], cib: str) -> str:
    """A short hash of all that matters in an image of this host.

    packages: a line each. paths: what files() returns. cib: what `cibadmin --query` prints.
    """
    said = [sorted(packages), {path: _digest(path) for path in paths}, settings(cib)]
    return hashlib.sha256(json.dumps(said, sort_keys=True).encode()).hexdigest()[:12]


def files(root: Path = Path("/")) -> list[str]:
    """The paths of all files and links that the roles have made, below `root`."""
    found = {path for tree in TREES for path in _all(root / tree[1:]) if OURS in str(path.relative_to(root))}
    return sorted(map(str, found.union(*(_all(root / path[1:]) for path in FURTHER))))


def settings(cib: str) -> str:
    """Pacemaker's configuration without what changes while the cluster runs."""
    configuration = ElementTree.fromstring(cib).find("configuration")
    if configuration is None:
        raise ValueError("Pacemaker's settings have no configuration")
    _remove_passing(configuration)
    for section in list(configuration):
        if section.tag == "nodes" or len(section) == 0:
            configuration.remove(section)
    return ElementTree.canonicalize(ElementTree.tostring(configuration, encoding="unicode"), strip_text=True)


def _remove_passing(element: ElementTree.Element) -> None:
    """Remove what changes by itself, and each group of which nothing else is left."""
    for child in list(element):
        had_children = len(child) > 0
        _remove_passing(child)
        if _changes_by_itself(child) or (had_children and len(child) == 0):
            element.remove(child)


def _changes_by_itself(element: ElementTree.Element) -> bool:
    if element.tag == "nvpair":
        name = element.get("name", "")
        return name in RUNNING_PROPERTIES or name.startswith(LAST_HOLDER)
    return element.get("id", "").startswith(MOVED_BY_HAND)


def _all(path: Path) -> Iterator[Path]:
    """The files and links at or below a path. Python's caches are no settings."""
    if path.is_symlink() or path.is_file():
        yield path
    elif path.is_dir() and path.name != "__pycache__":
        for child in path.iterdir():
            yield from _all(child)


def _digest(path: str) -> str:
    """Of a link, where it leads. Otherwise the permissions and a hash of the content."""
    if os.path.islink(path):
        return os.readlink(path)
    with open(path, "rb") as file:
        return f"{os.fstat(file.fileno()).st_mode:o} {hashlib.sha256(file.read()).hexdigest()}"

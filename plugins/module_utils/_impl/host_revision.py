# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Hash a node's packages, configuration files and Pacemaker configuration, for the nat_host_revision module.

A changed hash (the "revision") means that the machine image used to replace the node is out of date.

PRIVATE to the collection.
"""

from __future__ import annotations

import hashlib
import json
import os
from collections.abc import Iterable, Iterator
from pathlib import Path
from xml.etree import ElementTree

PATH_MARKER = "evernat"  # a file in SEARCHED_DIRECTORIES is hashed if its path contains this word
SEARCHED_DIRECTORIES = ("/etc", "/usr/local", "/usr/lib/ocf/resource.d")
# Files that the Ansible roles write under other names, and the systemd links that enable services at boot.
EXTRA_PATHS = (
    "/etc/corosync",
    "/etc/conntrackd",
    "/etc/systemd",
    "/usr/sbin/policy-rc.d",
    "/usr/lib/ocf/lib/evernat-current",
)

# Cluster properties that Pacemaker, operators or agents set at run time. They are excluded from the hash.
RUNTIME_PROPERTIES = {
    "cluster-infrastructure",
    "cluster-name",
    "dc-version",
    "have-watchdog",
    "last-lrm-refresh",
    "maintenance-mode",
}
MANUAL_CONSTRAINT_PREFIX = "cli-"  # starts the ID of each constraint that crm_resource creates
LAST_HOLDER_PROPERTY_PREFIX = "holder"  # starts the names of the properties that record the last active node


def revision(packages: Iterable[str], paths: Iterable[str], cib: str) -> str:
    """Return a short hash of everything that matters in an image of this node.

    packages: one line per package.
    paths: the configuration files to hash, as `files()` lists them.
    cib: the output of `cibadmin --query`.
    """
    state = [sorted(packages), {path: _digest(path) for path in paths}, settings(cib)]
    return hashlib.sha256(json.dumps(state, sort_keys=True).encode()).hexdigest()[:12]


def files(root: Path = Path("/")) -> list[str]:
    """Return the paths of all files and links under `root` that the roles manage."""
    found = {
        path
        for tree in SEARCHED_DIRECTORIES
        for path in _walk(root / tree[1:])
        if PATH_MARKER in str(path.relative_to(root))
    }
    return sorted(map(str, found.union(*(_walk(root / path[1:]) for path in EXTRA_PATHS))))


def settings(cib: str) -> str:
    """Return Pacemaker's configuration as canonical XML, without run-time state."""
    configuration = ElementTree.fromstring(cib).find("configuration")
    if configuration is None:
        raise ValueError("Pacemaker's settings have no configuration")
    _remove_runtime_state(configuration)
    for section in list(configuration):
        if section.tag == "nodes" or len(section) == 0:
            configuration.remove(section)
    return ElementTree.canonicalize(ElementTree.tostring(configuration, encoding="unicode"), strip_text=True)


def _remove_runtime_state(element: ElementTree.Element) -> None:
    """Remove run-time state recursively, and any element that becomes empty as a result."""
    for child in list(element):
        had_children = len(child) > 0
        _remove_runtime_state(child)
        if _is_runtime_state(child) or (had_children and len(child) == 0):
            element.remove(child)


def _is_runtime_state(element: ElementTree.Element) -> bool:
    if element.tag == "nvpair":
        name = element.get("name", "")
        return name in RUNTIME_PROPERTIES or name.startswith(LAST_HOLDER_PROPERTY_PREFIX)
    return element.get("id", "").startswith(MANUAL_CONSTRAINT_PREFIX)


def _walk(path: Path) -> Iterator[Path]:
    """Yield the files and links at or under a path, except for Python's bytecode caches."""
    if path.is_symlink() or path.is_file():
        yield path
    elif path.is_dir() and path.name != "__pycache__":
        for child in path.iterdir():
            yield from _walk(child)


def _digest(path: str) -> str:
    """Return a link's target, or a file's mode and content hash."""
    if os.path.islink(path):
        return os.readlink(path)
    with open(path, "rb") as file:
        return f"{os.fstat(file.fileno()).st_mode:o} {hashlib.sha256(file.read()).hexdigest()}"

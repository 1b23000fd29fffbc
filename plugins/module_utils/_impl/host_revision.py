# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Hash a node's packages, configuration files and Pacemaker configuration, for the nat_host_revision module.

A changed hash (the "revision") means that the machine image used to replace the node is out of date.

PRIVATE to the collection.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import re
from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase
from pathlib import Path
from xml.etree import ElementTree

# Where the roles and administrators put configuration and programs. /opt is left out, because agents keep logs there.
HASHED_PATHS = (
    "etc",
    "usr/local",
    "usr/lib/ocf/resource.d",
    "usr/lib/ocf/lib/evernat-current",
    "usr/sbin/policy-rc.d",
    "var/spool/cron/crontabs",
)
KEY_FILES = (".ssh/authorized_keys", ".ssh/authorized_keys2")  # in each home directory
# Glob patterns for files that change without an administrator.
VOLATILE_PATTERNS = (
    # Written at boot, at shutdown or by DHCP.
    "etc/.updated",
    "etc/adjtime",
    "etc/machine-id",
    "etc/motd",
    "etc/resolv.conf",
    # Written by cloud-init for each new instance.
    "etc/netplan/50-cloud-init.yaml",
    "etc/network/interfaces.d/50-cloud-init*",
    "etc/systemd/network/10-cloud-init-*",
    "etc/udev/rules.d/70-persistent-net.rules",
    # Derived from other files.
    "etc/.git/*",
    "etc/console-setup/cached_*",
    "etc/ld.so.cache",
    "etc/ssl/certs/ca-certificates.crt",
    # Backups (such as shadow-), locks, editor files and logs.
    "etc/*-",
    "*.lock",
    "*.pid",
    "*.swp",
    "*.log",
    "*.log.[0-9]*",
)
# cloud-init rewrites these files for each new instance, with other comments, spacing, modes or repeated lines.
REWRITTEN_FILES = (*KEY_FILES, "etc/fstab", "etc/hosts", "etc/sudoers.d/90-cloud-init-users")
IGNORED_LINE_PREFIXES = (b"#", b"127.0.1.1 ")  # comments, and cloud-init's entry for the instance's name
CHUNK_BYTES = 1 << 20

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
    digests = {}
    for path in paths:
        with contextlib.suppress(FileNotFoundError):  # another program's temporary file
            digests[path] = _digest(path)
    state = [sorted(packages), digests, settings(cib)]
    return hashlib.sha256(json.dumps(state, sort_keys=True).encode()).hexdigest()[:12]


def files(root: Path = Path("/")) -> list[str]:
    """Return the paths of the files and links under `root` that make up the node's configuration."""
    found = {
        path
        for tree in HASHED_PATHS
        for path in _walk(root / tree)
        if not any(fnmatchcase(str(path.relative_to(root)), pattern) for pattern in VOLATILE_PATTERNS)
    }
    accounts = (line.split(":") for line in _text(root / "etc/passwd").splitlines())
    keys = (root / home.lstrip("/") / name for fields in accounts for home in fields[5:6] for name in KEY_FILES)
    return sorted(map(str, found.union(path for path in keys if _text(path).strip())))


def system(root: Path = Path("/")) -> str:
    """Return the operating system as provision_system names it, such as debian-13."""
    release = dict(re.findall(r'^(\w+)="?([^"\n]*)', _text(root / "etc/os-release"), re.MULTILINE))
    return "-".join(release[key] for key in ("ID", "VERSION_ID") if key in release)


def _text(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace") if os.path.isfile(path) else ""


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
    """Return a link's target, or a file's mode, owner and content hash."""
    if path.endswith(REWRITTEN_FILES):
        lines = {b" ".join(line.split()) for line in Path(path).read_bytes().splitlines()}
        effective = sorted(line for line in lines if line and not line.startswith(IGNORED_LINE_PREFIXES))
        return hashlib.sha256(b"\n".join(effective)).hexdigest()
    if os.path.islink(path):
        return os.readlink(path)
    content, status = hashlib.sha256(), os.stat(path)
    with open(path, "rb") as file:
        while chunk := file.read(CHUNK_BYTES):
            content.update(chunk)
    return f"{status.st_mode:o} {status.st_uid}:{status.st_gid} {content.hexdigest()}"

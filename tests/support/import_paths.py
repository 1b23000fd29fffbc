# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make the product importable from a plain checkout, under the names that it has when it is installed."""

from __future__ import annotations

import importlib
import importlib.util
import os
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COLLECTION = "ansible_collections.evernat.aws"
SHARED_CORE = f"{COLLECTION}.plugins.module_utils._evernat_core"


def amazon_aws() -> Path:
    """Return the directory of the collection amazon.aws. Raise LookupError if it is not installed."""
    configured = os.environ.get("ANSIBLE_COLLECTIONS_PATH") or "~/.ansible/collections:/usr/share/ansible/collections"
    # The first is that of lab/bootstrap.sh. The PyPI package `ansible` installs the collection on sys.path.
    for folder in (Path(sys.prefix) / "collections", *configured.split(os.pathsep), *sys.path):
        path = Path(folder).expanduser()
        found = (path if path.name == "ansible_collections" else path / "ansible_collections") / "amazon" / "aws"
        if found.is_dir():
            return found.resolve()
    raise LookupError(
        "The tests need the collection amazon.aws. Run: pip install -r test-requirements.txt"
        " (or set ANSIBLE_COLLECTIONS_PATH)"
    )


def link_collections() -> tempfile.TemporaryDirectory[str] | None:
    """Put this checkout and amazon.aws on sys.path as collections, unless ansible-test has done so.

    Return the temporary directory with the links, which the caller must remove.
    """
    if _is_importable():
        return None
    amazon = amazon_aws()
    tree = tempfile.TemporaryDirectory(prefix="evernat-collections-")
    for namespace, source in (("evernat", ROOT), ("amazon", amazon)):
        link = Path(tree.name) / "ansible_collections" / namespace / "aws"
        link.parent.mkdir(parents=True)
        link.symlink_to(source)
    sys.path.insert(0, tree.name)
    return tree


def add_node_programs() -> None:
    """Make the node library and the Terraform module's instance programs importable, as they are on a node."""
    sys.path.insert(0, str(ROOT / "agent"))
    sys.path.append(str(ROOT / "terraform/host"))
    importlib.import_module("apply")  # it adds the paths that the package rollout needs
    # A node imports the shared core as a top-level package. Both names must refer to the same classes.
    sys.modules["_evernat_core"] = importlib.import_module(SHARED_CORE)
    for file in (ROOT / "plugins/module_utils/_evernat_core").glob("[!_]*.py"):
        sys.modules[f"_evernat_core.{file.stem}"] = importlib.import_module(f"{SHARED_CORE}.{file.stem}")


def _is_importable() -> bool:
    """Return whether the collection's name refers to this checkout."""
    if "ansible_collections" not in sys.modules:
        return False
    try:
        spec = importlib.util.find_spec(COLLECTION)
    except ModuleNotFoundError:
        return False
    return spec is not None and ROOT in [Path(each).resolve() for each in spec.submodule_search_locations]

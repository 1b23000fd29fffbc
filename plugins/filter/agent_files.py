# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Filter `evernat.aws.agent_files`: collect the source files of the program that runs on the NAT instances."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

DOCUMENTATION = r"""
name: agent_files
short_description: (internal) Collect the source files of the program that runs on the NAT instances
version_added: 0.4.0
author:
  - evernat.aws contributors (!UNKNOWN)
description:
  - Reads the package C(evernat), and the package C(_evernat_core) that it shares with the Ansible modules.
  - PRIVATE to the collection. It may change in any release.
options:
  _input:
    description: The content of other files to install, by absolute path.
    type: dict
    required: true
"""

EXAMPLES = r"""
- name: List the files
  ansible.builtin.debug:
    msg: "{{ {} | evernat.aws.agent_files | list }}"
"""

RETURN = r"""
_value:
  description:
    A mapping from path to file content. The source files come first, with paths relative to their installation
    directory. The files of the input follow.
  type: dict
"""

COLLECTION_ROOT = Path(__file__).resolve().parents[2]
SOURCE_GLOBS = (
    (COLLECTION_ROOT / "agent", "**/*.py"),
    (COLLECTION_ROOT / "plugins" / "module_utils", "_evernat_core/*.py"),
)


def agent_files(others: Mapping[str, str]) -> dict[str, str]:
    """Return the source files and `others`. The order is fixed, because their hash identifies the installed version."""
    sources = {
        file.relative_to(directory).as_posix(): file.read_text("utf-8")
        for directory, pattern in SOURCE_GLOBS
        for file in sorted(directory.glob(pattern))
        if not any(part.startswith(".") for part in file.relative_to(directory).parts)  # such as macOS's ._main.py
    }
    # A launcher with Windows line endings does not start.
    return {**sources, **{path: text.replace("\r\n", "\n") for path, text in others.items()}}


class FilterModule:
    """The entry point for ansible-core."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        """Return this file's filters by name."""
        return {"agent_files": agent_files}

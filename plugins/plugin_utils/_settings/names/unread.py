# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find variables in group_vars or host_vars that Ansible does not read. No I/O. PRIVATE to the collection.

Ansible reads these folders beside the inventory and beside the file of the current play. For our playbooks, that file
is in the collection, so the folders in the user's project have no effect.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ansible.errors import AnsibleError
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names import common
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names.misnamed import PREFIX
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Problem, unusable
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.values import templates


class Folder(NamedTuple):
    """The effect that a folder's group_vars and host_vars would have on one inventory host."""

    path: str
    is_node: bool  # whether that host is a node, or stands for the cluster
    names: Collection[str]  # the variables that the folder has for the host
    ours: Collection[str]  # those that it has for the collection's own groups and hosts
    now: Mapping[str, Any]  # the host's variables, not rendered
    if_read: Mapping[str, Any]


def check(folders: Sequence[Folder], names: Collection[str]) -> tuple[list[Problem], list[str]]:
    """Return a problem for each of the variables `names` that a folder would change, or a warning for a common name."""
    problems = []
    warnings = []
    for folder in folders:
        for name in sorted(_lost(folder, folders, names)):
            fact = (
                f"{name} is in the group_vars or host_vars of {folder.path}, which Ansible does not read for a"
                " collection's playbook"
            )
            if name in common.NAMES and not any(name in each.ours for each in folders):
                warnings.append(f"{fact}, so it has no effect on the NAT. If it is your own, nothing needs to change.")
            else:
                problems.append(
                    unusable(name, f"{fact}. Move these folders beside your inventory, and pass that with -i.")
                )
    return list(dict.fromkeys(problems)), list(dict.fromkeys(warnings))


def _lost(folder: Folder, folders: Sequence[Folder], names: Collection[str]) -> Iterator[str]:
    """Yield the variables whose value the folder would change, including the user's own that ours refer to."""
    in_effect = [folder.now[name] for name in names if name in folder.now and _is_reader(folder, name)]
    used = templates.used_variables(in_effect, folder.now) - common.NAMES
    for name in (name for name in folder.names if (name in names or name in used) and _would_change(folder, name)):
        is_judged_elsewhere = any(name in each.names and _is_reader(each, name) for each in folders)
        if name not in names or _is_reader(folder, name) or not is_judged_elsewhere:
            yield name


def _is_reader(folder: Folder, name: str) -> bool:
    """Return whether the folder's host is the one whose value of this role variable counts."""
    return folder.is_node != name.startswith(PREFIX)


def _would_change(folder: Folder, name: str) -> bool:
    if name not in folder.now:
        return True
    try:
        return bool(folder.now[name] != folder.if_read.get(name))
    except AnsibleError:  # the value needs another vault password
        return True

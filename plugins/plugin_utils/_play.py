# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Find the keywords of a user's play with which a role cannot work, and the user's playbooks.

PRIVATE to the collection.
"""

from __future__ import annotations

import os
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Any

from ansible import context

PLAYBOOKS_DIR = Path(__file__).resolve().parents[2] / "playbooks"
# These let a host run ahead of the others. Mitogen's variants have the same names with a prefix.
UNSYNCHRONIZED_STRATEGIES = ("free", "host_pinned")


def is_imported() -> bool:
    """Return whether the command line names a playbook of the user's, which may do other work besides ours."""
    return not all(map(_is_ours, context.CLIARGS.get("args", ())))


def project_folders() -> list[str]:
    """Return the folder of each playbook on the command line. For one of ours, that is the working directory."""
    playbooks = context.CLIARGS.get("args", ())
    folders = (os.getcwd() if _is_ours(each) else os.path.dirname(os.path.abspath(each)) for each in playbooks)
    return list(dict.fromkeys(folders))


def _is_ours(playbook: str) -> bool:
    if os.path.isfile(playbook):
        return Path(playbook).resolve().parent == PLAYBOOKS_DIR
    return playbook.startswith("evernat.aws.")


def strategy_of(task: Any, templar: Any) -> str:
    """Return the strategy of a task's play, which may be the default from ansible.cfg."""
    return str(templar.template(task.get_play().strategy))


def strategy_problems(role: str, strategy: str) -> list[str]:
    """Return an error unless all hosts finish a task before any begins the next."""
    if not strategy.endswith(UNSYNCHRONIZED_STRATEGIES):
        return []
    return [f"The role {role} does not work with the strategy {strategy}. Set `strategy: linear` in this play."]


def node_problems(role: str, strategy: str, nodes: Sequence[str], variables: Mapping[str, Any]) -> list[str]:
    """Return an error if the play would run the nodes of one cluster at different times."""
    selected = [node for node in nodes if node in variables.get("ansible_play_hosts_all", ())]
    if len(selected) < 2:
        return []
    batch: Collection[str] = variables["ansible_play_batch"]
    # A node that has failed is in neither list.
    elsewhere = [node for node in selected if node in variables["ansible_play_hosts"] and node not in batch]
    if elsewhere:
        return [
            f"The role {role} needs the nodes of a cluster together, but `serial` puts {' and '.join(elsewhere)} into"
            " another batch. Remove `serial` from this play."
        ]
    return strategy_problems(role, strategy)

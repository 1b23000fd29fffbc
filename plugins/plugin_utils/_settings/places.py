# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Ask Ansible's inventory where the user's variables are set. Nothing is rendered. PRIVATE to the collection."""

from __future__ import annotations

import contextlib
import copy
import itertools
import os
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple, TypeAlias

from ansible.errors import AnsibleError
from ansible.inventory.group import Group
from ansible.inventory.host import Host
from ansible.parsing.dataloader import DataLoader
from ansible.vars.plugins import get_vars_from_path
from ansible_collections.evernat.aws.plugins.plugin_utils import _play
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import Settings
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names.misplaced import Scope
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names.unread import Folder
from ansible_collections.evernat.aws.plugins.plugin_utils._ssh.inventory import (
    Node,
    new_group,
    node_groups,
    variables_set_for,
)

Entity: TypeAlias = Host | Group


class Context(NamedTuple):
    """What reading the settings needs from an action plugin."""

    task: Any
    templar: Any


def scopes(context: Context, variables: Mapping[str, Any], wanted: Settings) -> list[Scope]:
    """Return the variables of each node of the cluster with the settings `wanted`, also before its launch."""
    cluster_host = _inventory(context.task).get_host(variables["inventory_hostname"])
    return [_scope(context.task, node, cluster_host) for node in _nodes(context, wanted)]


def is_shared(task: Any, host_name: str, variable: str) -> bool:
    """Return whether a node only inherits the variable from a group that is not the collection's, such as `all`."""
    host = _inventory(task).hosts.get(host_name)
    return host is not None and variable in _shared_names(task, host)


def filters(task: Any, variable: str) -> list[Any]:
    """Return each value that `variable` has for a group of the inventory, or for the nodes of any cluster."""
    inventory = _inventory(task)
    clusters = inventory.get_groups_dict().get("evernat_pairs", ())
    names = {*inventory.groups, *(name for cluster in clusters for name in node_groups(cluster))}
    found = (variables_set_for(task, [inventory.groups.get(name) or new_group(name)]) for name in sorted(names))
    return [each[variable] for each in found if variable in each]


def unread_folders(context: Context, host_name: str, wanted: Settings | None = None) -> list[Folder]:
    """Return the group_vars and host_vars that a user may expect Ansible to read for one of our playbooks.

    Each folder is evaluated for the inventory host. With `wanted`, it is also evaluated for that cluster's nodes.
    """
    paths = [
        path for path in _play.project_folders() if _has_variables(path) and not _has_inventory(context.task, path)
    ]
    if not paths:
        return []
    hosts = [_inventory(context.task).get_host(host_name), *(_nodes(context, wanted) if wanted else ())]
    folders = []
    for path, host in itertools.product(paths, hosts):
        with contextlib.suppress(AnsibleError):  # another project's files may need a vars plugin that fails here
            folders.append(_folder(context.task, path, host))
    return folders


class _PartialLoader(DataLoader):
    """A loader that skips each file that it cannot read. Another project's file may need another vault password."""

    def load_from_file(self, *arguments: Any, **options: Any) -> Any:
        try:
            content = super().load_from_file(*arguments, **options)
        except AnsibleError:
            return None
        return content if isinstance(content, Mapping) else None


def _folder(task: Any, path: str, host: Host) -> Folder:
    """Let Ansible apply its own precedence, as if the current playbook were in the folder."""
    loader = _PartialLoader()
    loader.set_basedir(path)
    loader.set_vault_secrets(task.get_loader()._vault.secrets)
    manager = task.get_variable_manager()
    moved = copy.copy(manager)
    moved._loader = loader
    entities = _with_groups(host, task)
    return Folder(
        path=path,
        is_node=_is_member(host, "evernat_hosts"),
        names={*get_vars_from_path(loader, path, entities, "task")},
        ours={*get_vars_from_path(loader, path, _own(entities), "task")},
        now=manager.get_vars(play=task.get_play(), host=host, task=task),
        if_read=moved.get_vars(play=task.get_play(), host=host, task=task),
    )


def _has_variables(path: str) -> bool:
    return any(os.path.isdir(os.path.join(path, name)) for name in ("group_vars", "host_vars"))


def _has_inventory(task: Any, path: str) -> bool:
    """Return whether the folder is an inventory source or contains one, so that Ansible reads its variables."""
    sources = [Path(source).absolute() for source in _inventory(task)._sources if os.path.exists(source)]
    return any((source if source.is_dir() else source.parent).samefile(path) for source in sources)


def _inventory(task: Any) -> Any:
    return task.get_variable_manager()._inventory


def _nodes(context: Context, wanted: Settings) -> list[Host]:
    names = [f"{wanted['name']}-{host['name']}" for host in wanted["hosts"] if host.get("state") != "absent"]
    return [Node(context.task, context.templar, name, node_groups(wanted["name"])).host for name in names]


def _scope(task: Any, node: Host, cluster_host: Host) -> Scope:
    """Compare the node with the inventory host that stands for its cluster, on which the current task runs."""
    manager = task.get_variable_manager()
    groups = [group.name for group in node.get_groups()]
    shared = {"all", *({*groups} & {group.name for group in cluster_host.get_groups()})}
    is_node = "evernat_hosts" in shared  # a user's play may run the role on a node
    return Scope(
        name=node.name,
        groups=groups,
        variables=dict(manager.get_vars(play=task.get_play(), host=node, task=task)),
        node_only={*variables_set_for(task, _apart_from(node, shared))},
        cluster_only=set() if is_node else {*variables_set_for(task, _apart_from(cluster_host, shared))},
        ours={*variables_set_for(task, _own(_with_groups(cluster_host, task)))},
        extra={*manager.extra_vars},
        shared=_shared_names(task, node),
    )


def _shared_names(task: Any, node: Host) -> set[str]:
    entities = _with_groups(node, task)
    ours = {*variables_set_for(task, _own(entities)), *task.get_variable_manager().extra_vars}
    return variables_set_for(task, entities).keys() - ours - {*task.get_vars(), *task.get_play().vars}


def _with_groups(host: Host, task: Any) -> list[Entity]:
    """Return a host and all of its groups. The implicit localhost is in no group, but gets the variables of `all`."""
    return [host, _inventory(task).groups["all"], *(group for group in host.get_groups() if group.name != "all")]


def _apart_from(host: Host, group_names: Iterable[str]) -> list[Entity]:
    return [host, *(group for group in host.get_groups() if group.name not in group_names)]


def _own(entities: Sequence[Entity]) -> list[Entity]:
    """Return the groups and hosts that exist only for this collection."""
    return [each for each in entities if _is_own(each)]


def _is_own(entity: Entity) -> bool:
    if isinstance(entity, Group):
        return bool(entity.name.startswith("evernat_"))
    return _is_member(entity, "evernat_pairs") or _is_member(entity, "evernat_hosts")


def _is_member(host: Host, group_name: str) -> bool:
    return any(group.name == group_name for group in host.get_groups())

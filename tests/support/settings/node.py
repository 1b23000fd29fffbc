# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate and render a node's settings in this process, as the playbook `configure` does for both tools."""

from __future__ import annotations

import functools
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ansible.template import Templar

from tests.support.snapshots.expressions import as_template, complete_result, walk_tasks  # sets up the plugin loader

# isort: split
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import existing, reader, specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import texts

from lab import ROOT
from tests.support.plugins.role_variables import LOADER, context, inside, loaded
from tests.support.snapshots.world import FACTS, NO_CLUSTER

HOST = "nat-a"
ROLES = ("router", "cluster", "monitoring")
CIB_TEMPLATES = ("properties.xml", "resources.xml", "constraints.xml")
# The task files that write to a node, with the condition under which the role includes each.
TASKS = {
    "router": {
        "start_egress.yml": "__router_has_egress",
        "start_nat64.yml": "__router_has_nat64",
        "data_path.yml": "",
    },
    "cluster": {"configure/timers.yml": "", "configure/corosync.yml": "", "configure/resources.yml": ""},
    "monitoring": {"setup.yml": ""},
}
Variables = Mapping[str, Any]


class Refused(Exception):
    """The validation's message."""


@dataclass(frozen=True)
class Node:
    """A node's variables, and the validated ones of each role."""

    variables: Variables
    wanted: Mapping[str, Variables]


def validated(inventory: Variables, given: Variables) -> Node:
    """Run all checks of `configure`. `given` overrides the inventory and what is derived from it. Raises Refused."""
    nodes = [node["name"] for node in inventory["cluster_nodes"]]
    magic = {"inventory_hostname": HOST, "groups": {"evernat_hosts": nodes}, "ansible_play_hosts": nodes}
    typed = {**inventory, **given, **magic}
    derived, problems, _warnings = existing.read(context(), typed)
    if problems:
        raise Refused("\n".join(texts(problems)))
    facts = {name.removeprefix("ansible_"): value for name, value in FACTS.items()}
    variables = {**inventory, **derived, **given, **magic, "ansible_facts": facts}
    for role in ROLES:
        variables = inside(role, variables, HOST)
    settings, problems, _warnings = reader.read(context(), variables, ROLES, complete=ROLES)
    if problems:
        raise Refused("\n".join(texts(problems)))
    return Node(variables, {role: specs.without_secrets(role, settings[role]) for role in ROLES})


def rendered(node: Node, role: str) -> dict[str, Any]:
    """Return the content of each file that a role writes, by path, the parts of the CIB, and the tasks' arguments."""
    state = complete_result({"stdout": NO_CLUSTER, "files": []})
    results = {"__cluster_initial_state": state, "__cluster_state": state, "__router_egress_before": {"found": []}}
    variables = {
        **node.variables,
        **results,
        **{f"__{each}_wanted": wanted for each, wanted in node.wanted.items()},
        "hostvars": dict.fromkeys(node.variables["ansible_play_hosts"], results),
        "ansible_check_mode": False,
        "role_path": str(specs.ROLES_DIR / role),
        "ansible_search_path": [str(specs.ROLES_DIR / role)],
    }
    templar = Templar(LOADER, variables=variables)
    cib = {
        name: templar.template(as_template(f"lookup('ansible.builtin.template', '{name}.j2')"))
        for name in (CIB_TEMPLATES if role == "cluster" else ())
    }
    return {**cib, **dict(_of_tasks(role, variables))}


def _of_tasks(role: str, variables: Variables) -> Iterator[tuple[str, Any]]:
    for file, condition in TASKS[role].items():
        if condition and not Templar(LOADER, variables=variables).template(variables[condition]):
            continue
        for task in _tasks(role, file):
            raw = task.get("evernat.aws.host_state") or task.get("evernat.aws.nat_cluster")
            if raw:
                without_cib = {name: value for name, value in raw.items() if name != "patch"}
                arguments = Templar(LOADER, variables={**task.get("vars", {}), **variables}).template(without_cib)
                yield from _files(arguments.pop("files", ()))
                yield task["name"], arguments


def _files(files: Any) -> Iterator[tuple[str, str]]:
    for file in files:
        if file.get("when", True) and file.get("state", "file") == "file":
            yield file["path"], file.get("content", file.get("secret"))


@functools.cache
def _tasks(role: str, file: str) -> list[Any]:
    return list(walk_tasks(loaded(ROOT / "roles" / role / "tasks" / file)))

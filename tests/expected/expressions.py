# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluate and print the role expressions for the cases in what-if-roles.yml: the branches that no scene covers.

A case has these keys:

role   the role whose variables are loaded. The node is nat-a of an example inventory
zones  true selects the multi-AZ inventory
with   additional variables. A command result needs only `stdout`
peer   variables that have different values on nat-b
shows  items to print: a variable; a template (only the lines that the case changes); or `FILE: NAME` of a task or play
       (its conditions, loop, mappings, boolean variables and the arguments that contain a branch)
"""

from __future__ import annotations

import difflib
import functools
import json
import re
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import yaml
from ansible.errors import AnsibleUndefinedVariable, AnsibleValueOmittedError
from ansible.plugins.loader import init_plugin_loader
from ansible.template import Templar, trust_as_template

init_plugin_loader()  # before anybody imports the collection
sys.path.insert(0, str(Path(__file__).parents[1] / "unit" / "plugins" / "action"))

from ansible_collections.evernat.aws.plugins.plugin_utils._pair.checks import existing  # noqa: E402
from inventories import PAIR, ROOT  # noqa: E402
from role_variables import LOADER, inside, loaded, module  # noqa: E402
from world import FACTS  # noqa: E402

Raw = Mapping[str, Any]
CONDITIONS = ("when", "until", "failed_when", "changed_when", "that")
BRANCH = re.compile(r"\{\{.*(\bif\b|\bor\b|\bdefault\()", re.DOTALL)


def variables(role: str, has_zones: bool, more: Raw, peer: Raw) -> dict[str, Any]:
    magic = {
        "ansible_play_hosts": ["nat-a", "nat-b"],
        "ansible_check_mode": False,
        "ansible_facts": {name.removeprefix("ansible_"): value for name, value in FACTS.items()},
        "ansible_search_path": [str(ROOT / "roles" / role)],
    }
    told = _of_host(has_zones) if role in ("router", "cluster", "monitoring") else PAIR
    found = inside(role, {**told, **magic, **_with_lines(more)}, "nat-a")
    settings = module().validate_role(found, role, (), is_inside=True)
    assert not settings.problems, settings.problems
    hostvars = {"nat-a": _with_lines(more), "nat-b": _with_lines({**more, **peer})}
    return {"hostvars": hostvars, f"__{role}_wanted": settings.settings, **found, **_with_lines(more)}


@functools.cache
def _of_host(has_zones: bool) -> Raw:
    inventory = ROOT / "playbooks" / "inventory" / f"existing{'-zones' * has_zones}.yml"
    given = yaml.safe_load(inventory.read_text())["evernat_hosts"]["vars"]
    told = existing.variables({name.removeprefix("cluster_"): value for name, value in given.items()}, "nat-a")
    return {**{name: value for name, value in given.items() if not name.startswith("ansible_")}, **told}


def _with_lines(given: Raw) -> dict[str, Any]:
    def whole(value: Any) -> Any:
        if not (isinstance(value, dict) and "stdout" in value):
            return value
        text = value["stdout"] if isinstance(value["stdout"], str) else json.dumps(value["stdout"])
        return {**value, "stdout": text, "stdout_lines": text.splitlines()}

    return {name: whole(value) for name, value in given.items()}


def value_of(expression: Any, known: Raw) -> Any:
    try:
        return Templar(LOADER, variables=dict(known)).template(expression)
    except AnsibleValueOmittedError:
        return "(omitted)"
    except AnsibleUndefinedVariable:
        return "(undefined)"


def shown(case: Raw) -> Iterator[str]:
    role, has_zones = case["role"], case.get("zones", False)
    known = variables(role, has_zones, case.get("with", {}), case.get("peer", {}))
    for each in case["shows"]:
        if isinstance(each, dict):
            ((file, name),) = each.items()
            yield name
            yield from (f"    {line}" for line in _of_task(_task(role, file, name), known))
        elif each.endswith(".j2"):
            yield each
            lines = (_rendered(each, of) for of in (variables(role, has_zones, {}, {}), known))
            yield from (
                f"    {line}" for line in [*difflib.unified_diff(*lines, n=0, lineterm="")][2:] if line[0] != "@"
            )
        else:
            yield f"{each}: {json.dumps(value_of(known[each], known))}"


def _rendered(template: str, known: Raw) -> list[str]:
    return value_of(
        trust_as_template(f"{{{{ lookup('ansible.builtin.template', '{template}') }}}}"), known
    ).splitlines()


def _task(role: str, file: str, name: str) -> Raw:
    def all_in(tasks: Any) -> Iterator[Raw]:
        for task in tasks:
            yield task
            yield from (each for part in ("tasks", "block", "rescue", "always") for each in all_in(task.get(part, ())))

    folder = ROOT if file.startswith("playbooks/") else ROOT / "roles" / role / "tasks"
    return next(each for each in all_in(loaded(folder / file)) if each["name"] == name)


def _of_task(task: Raw, around: Raw) -> Iterator[str]:
    known = {**task.get("vars", {}), **around}
    switches = {name: value_of(value, known) for name, value in task.get("vars", {}).items() if isinstance(value, str)}
    yield from (f"{name}: {json.dumps(value)}" for name, value in switches.items() if isinstance(value, bool))
    mappings = {name: value for name, value in task.get("vars", {}).items() if isinstance(value, dict)}
    yield from (f"{name}: {json.dumps(value_of(value, known))}" for name, value in mappings.items())
    arguments = next((value for key, value in task.items() if "." in key and isinstance(value, dict)), {})
    yield from _of_host_state(arguments, known)
    for key, value in {**task, **arguments}.items():
        if key in CONDITIONS and isinstance(value, str):
            yield f"{key}: {json.dumps(value_of(trust_as_template(f'{{{{ {value} }}}}'), known))}"
        elif key == "loop" or ("." not in key and isinstance(value, str) and BRANCH.search(value)):
            yield f"{key}: {json.dumps(value_of(value, known))}"


def _of_host_state(arguments: Raw, known: Raw) -> Iterator[str]:
    """Whether each file and service is to be there, where that depends on something."""
    for each in (each for kind in ("files", "services") for each in arguments.get(kind, ())):
        chosen = {key: each[key] for key in ("state", "started", "when", "if_exists") if "{{" in str(each.get(key))}
        if chosen:
            yield f"{value_of(each.get('path') or each['name'], known)}: {json.dumps(value_of(chosen, known))}"


if __name__ == "__main__":
    for heading, one in yaml.safe_load(Path(__file__).with_name("what-if-roles.yml").read_text()).items():
        print(f"== {heading}", *shown(one), sep="\n", end="\n\n")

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
from collections.abc import Iterator, Mapping
from typing import Any

import yaml
from ansible.errors import AnsibleUndefinedVariable, AnsibleValueOmittedError
from ansible.plugins.loader import init_plugin_loader
from ansible.template import Templar, trust_as_template

init_plugin_loader()  # must precede any import of the collection

from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs  # noqa: E402
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import existing  # noqa: E402

from tests.support.plugins.role_variables import LOADER, inside, loaded, read  # noqa: E402
from tests.support.snapshots.inventories import PAIR, ROOT  # noqa: E402
from tests.support.snapshots.world import FACTS  # noqa: E402

Raw = Mapping[str, Any]
CONDITIONS = ("when", "until", "failed_when", "changed_when", "that")
# For each role, the result that it registers without validation, and whose settings that holds.
ALSO_READ = {"cluster": ("__cluster_move_settings", "cluster"), "trial": ("__trial_provision", "provision")}
BRANCH = re.compile(r"\{\{.*(\bif\b|\bor\b|\bdefault\()", re.DOTALL)


def node_variables(role: str, is_multi_az: bool, overrides: Raw, peer_overrides: Raw) -> dict[str, Any]:
    """Return the variables that a task of the role sees on nat-a."""
    magic = {
        "ansible_play_hosts": ["nat-a", "nat-b"],
        "ansible_check_mode": False,
        "ansible_facts": {name.removeprefix("ansible_"): value for name, value in FACTS.items()},
        "ansible_search_path": [str(ROOT / "roles" / role)],
    }
    own = {name: complete_result(value) for name, value in overrides.items()}
    peer = {name: complete_result(value) for name, value in peer_overrides.items()}
    inventory = inventory_variables(is_multi_az) if role in ("router", "cluster", "monitoring") else PAIR
    variables = inside(role, {**inventory, **magic, **own}, "nat-a")
    validated = read(variables, role)
    assert not validated.problems, validated.problems
    hostvars = {"nat-a": own, "nat-b": {**own, **peer}}
    registered = {f"__{role}_wanted": validated.settings}
    if role in ALSO_READ:
        name, read_role = ALSO_READ[role]
        registered[name] = {
            **specs.without_prefix(specs.spec_defaults(read_role)),
            **read(variables, read_role, [role]).settings,
        }
    return {"hostvars": hostvars, **registered, **variables, **own}


@functools.cache
def inventory_variables(is_multi_az: bool) -> Raw:
    """Return the role variables of an example inventory, and those that `configure` derives from them."""
    inventory = ROOT / "playbooks" / "inventory" / ("existing-zones.yml" if is_multi_az else "existing.yml")
    given = yaml.safe_load(inventory.read_text())["evernat_hosts"]["vars"]
    derived = existing.variables({name.removeprefix("cluster_"): value for name, value in given.items()}, "nat-a")
    return {name: value for name, value in given.items() if not name.startswith("ansible_")} | derived


def complete_result(value: Any) -> Any:
    """Add `stdout_lines` to a command result, and encode a structured `stdout` as JSON. Keep other values."""
    if not (isinstance(value, dict) and "stdout" in value):
        return value
    text = value["stdout"] if isinstance(value["stdout"], str) else json.dumps(value["stdout"])
    return {**value, "stdout": text, "stdout_lines": text.splitlines()}


def evaluate(value: Any, variables: Raw) -> Any:
    """Expand the templates in a value."""
    try:
        return Templar(LOADER, variables=dict(variables)).template(value)
    except AnsibleValueOmittedError:
        return "(omitted)"
    except AnsibleUndefinedVariable:
        return "(undefined)"


def as_template(expression: str) -> str:
    return trust_as_template("{{ " + expression + " }}")


def value_line(label: str, value: Any, variables: Raw) -> str:
    return f"{label}: {json.dumps(evaluate(value, variables))}"


def case_lines(case: Raw) -> list[str]:
    """Return the output for the items in a case's `shows`."""
    role, is_multi_az = case["role"], case.get("zones", False)
    variables = node_variables(role, is_multi_az, case.get("with", {}), case.get("peer", {}))
    lines = []
    for item in case["shows"]:
        if isinstance(item, dict):
            ((file, name),) = item.items()
            lines += section(name, task_lines(find_task(role, file, name), variables))
        elif item.endswith(".j2"):
            baseline = node_variables(role, is_multi_az, {}, {})
            lines += section(item, template_changes(item, baseline, variables))
        else:
            lines.append(value_line(item, variables[item], variables))
    return lines


def section(heading: str, lines: list[str]) -> list[str]:
    return [heading] + [f"    {line}" for line in lines]


def template_changes(template: str, baseline: Raw, variables: Raw) -> list[str]:
    """Return the lines that the variables add to or remove from a rendered template."""
    lookup = as_template(f"lookup('ansible.builtin.template', '{template}')")
    before, after = evaluate(lookup, baseline).splitlines(), evaluate(lookup, variables).splitlines()
    diff = list(difflib.unified_diff(before, after, n=0, lineterm=""))
    return [line for line in diff[2:] if not line.startswith("@@")]  # without the file and hunk headers


def find_task(role: str, file: str, name: str) -> Raw:
    folder = ROOT if file.startswith("playbooks/") else ROOT / "roles" / role / "tasks"
    return next(task for task in walk_tasks(loaded(folder / file)) if task["name"] == name)


def walk_tasks(tasks: Any) -> Iterator[Raw]:
    """Yield all plays, blocks and tasks, at any depth."""
    for task in tasks:
        yield task
        for key in ("tasks", "block", "rescue", "always"):
            yield from walk_tasks(task.get(key, ()))


def task_lines(task: Raw, outer_variables: Raw) -> list[str]:
    """Return the evaluated parts of a task that depend on a branch."""
    variables = {**task.get("vars", {}), **outer_variables}
    # The only key with a dot is the module's fully qualified name.
    arguments = next((value for key, value in task.items() if "." in key and isinstance(value, dict)), {})
    lines = task_variable_lines(task.get("vars", {}), variables) + host_state_lines(arguments, variables)
    for key, value in {**task, **arguments}.items():
        if key in CONDITIONS and isinstance(value, str):
            lines.append(value_line(key, as_template(value), variables))
        elif key == "loop" or ("." not in key and isinstance(value, str) and BRANCH.search(value)):
            lines.append(value_line(key, value, variables))
    return lines


def task_variable_lines(task_variables: Raw, variables: Raw) -> list[str]:
    """Return the lines for a task's boolean expressions, and then for its mappings."""
    booleans, mappings = [], []
    for name, value in task_variables.items():
        if isinstance(value, dict):
            mappings.append(value_line(name, value, variables))
        elif isinstance(value, str) and isinstance(evaluate(value, variables), bool):
            booleans.append(value_line(name, value, variables))
    return booleans + mappings


def host_state_lines(arguments: Raw, variables: Raw) -> list[str]:
    """Return a line for each file or service of a host_state task whose state is conditional."""
    lines = []
    for item in (*arguments.get("files", ()), *arguments.get("services", ())):
        state = {key: item[key] for key in ("state", "started", "when", "if_exists") if "{{" in str(item.get(key))}
        if state:
            name = evaluate(item.get("path") or item["name"], variables)
            lines.append(value_line(name, state, variables))
    return lines


def main() -> None:
    for heading, case in yaml.safe_load((ROOT / "tests/snapshots/what-if-roles.yml").read_text()).items():
        print(f"== {heading}", *case_lines(case), sep="\n", end="\n\n")


if __name__ == "__main__":
    main()

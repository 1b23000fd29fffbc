# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the task variables of the role provision from its defaults and a user's file, without a playbook."""

from __future__ import annotations

import functools
from collections.abc import Collection, Mapping
from pathlib import Path
from types import SimpleNamespace
from typing import Any, NamedTuple

from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.playbook.task import Task
from ansible.template import Templar
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import provisioned, reader, specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names.misplaced import Scope
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.places import Context
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import texts

LOADER = DataLoader()


def loaded(path: Path) -> dict[str, Any]:
    """Load a variables file as Ansible does."""
    try:
        return LOADER.load_from_file(str(path), cache="none", trusted_as_template=True) or {}
    except TypeError:  # before ansible-core 2.19, all strings are trusted as templates
        return LOADER.load_from_file(str(path), cache="none") or {}


class Judged(NamedTuple):
    """Settings, with the text of each problem."""

    settings: dict[str, Any]
    problems: list[str]
    warnings: list[str]


def bare_task() -> Task:
    """Return a task whose inventory is empty."""
    task = Task()
    task._loader = LOADER
    # A real VariableManager would fix the command line's variables for the whole process.
    task._variable_manager = SimpleNamespace(_inventory=InventoryManager(LOADER, parse=False))
    return task


def context() -> Context:
    return Context(bare_task(), Templar(LOADER, variables={}))


def inside(role: str, given: Mapping[str, Any], host: str = "localhost") -> dict[str, Any]:
    """Return the variables that a task in the role sees."""
    magic = {"inventory_hostname": host, "groups": {}}
    return {**_of_role(role, "defaults"), **magic, **given, **_of_role(role, "vars")}


@functools.cache
def _of_role(role: str, folder: str) -> dict[str, Any]:
    return loaded(specs.ROLES_DIR / role / folder / "main.yml")


def judged(given: Mapping[str, Any], host: str = "localhost") -> Judged:
    """Validate a user's variables as `site` does without AWS, if they are passed with -e."""
    variables = inside("provision", given, host)
    reading = provisioned.read_own(context(), variables)
    if reading.settings:
        reading = reading._replace(nodes=[Scope("nat-a", [], variables, extra=given)])
        reading = provisioned.deployment(context(), variables, reading, is_site=True)
    return Judged(reading.settings, texts(reading.problems), reading.warnings)


def read(variables: Mapping[str, Any], role: str, others: Collection[str] = ()) -> Judged:
    """Read the variables as a task inside the role does. With `others`, the task is outside of all roles."""
    reading = reader.read(context(), variables, [role, *others], [] if others else [role])
    return Judged(reading.settings[role], texts(reading.problems), reading.warnings)

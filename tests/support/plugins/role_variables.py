# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Build the task variables of the role provision from its defaults and a user's file, without a playbook."""

from __future__ import annotations

import functools
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible_collections.evernat.aws.plugins.action import role_settings

LOADER = DataLoader()


def loaded(path: Path) -> dict[str, Any]:
    """Load a variables file as Ansible does."""
    try:
        return LOADER.load_from_file(str(path), cache="none", trusted_as_template=True) or {}
    except TypeError:  # before ansible-core 2.19, all strings are trusted as templates
        return LOADER.load_from_file(str(path), cache="none") or {}


def module(kind: type[role_settings.ActionModule] = role_settings.ActionModule) -> role_settings.ActionModule:
    """Return an action plugin that can validate settings, but cannot run a task."""
    made = kind.__new__(kind)
    made._templar = Templar(LOADER, variables={})
    return made


def inside(role: str, given: Mapping[str, Any], host: str = "localhost") -> dict[str, Any]:
    """Return the variables that a task in the role sees."""
    magic = {"inventory_hostname": host, "groups": {}}
    return {**_of_role(role, "defaults"), **magic, **given, **_of_role(role, "vars")}


@functools.cache
def _of_role(role: str, folder: str) -> dict[str, Any]:
    return loaded(role_settings.ROLES_DIR / role / folder / "main.yml")


def judged(given: Mapping[str, Any], host: str = "localhost") -> role_settings.Validated:
    """Validate a user's variables as `site` does without AWS."""
    variables = inside("provision", given, host)
    validated = module().pair_settings(variables)
    return validated._replace(problems=[*validated.problems, *module().deployment_problems(variables)])

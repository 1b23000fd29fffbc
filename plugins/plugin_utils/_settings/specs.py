# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The roles' variables, from their argument specs and defaults. PRIVATE to the collection."""

from __future__ import annotations

import functools
import re
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from ansible.module_utils.common.yaml import yaml_load
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import host_vars

try:
    from ansible.template import trust_as_template
except ImportError:  # before ansible-core 2.19, every string is trusted as a template

    def trust_as_template(value: str) -> str:
        return value


Option = Mapping[str, Any]  # the argument spec of one variable

ROLES_DIR = Path(__file__).resolve().parents[3] / "roles"
NODE_ROLES = ("router", "cluster", "monitoring")
CLUSTER_ROLES = ("provision", *NODE_ROLES)
# The variables and inventory groups that the playbooks use, in addition to the role variables.
PLAYBOOK_VARIABLES = (
    "verify_egress_url", "teardown_wait", "switchover_from", "switchover_service", "evernat_instance_id",
    "evernat_public_ip", "evernat_private_ip", "evernat_owner",
)  # fmt: skip
INVENTORY_GROUPS = (
    "evernat_pairs",
    "evernat_hosts",
    "evernat_standbys",
    "evernat_holders",
    "evernat_remaining",
    "evernat_upgrades",
    "evernat_preexisting",
)
# roles/provision/tasks/inventory.yml and playbooks/configure.yml set these for each node.
DERIVED_VARIABLES = frozenset(host_vars.variables({"nodes": [{"name": "a"}, {"name": "b"}]}, "a"))
# Choices that cannot be deployed. They are still converted, so that such a cluster can be operated and removed.
RETIRED_SYSTEMS = ("ubuntu-22.04",)
RETIRED_CHOICES = {"provision_system": RETIRED_SYSTEMS}


@functools.cache
def options(*roles: str) -> Mapping[str, Option]:
    """Return the argument spec of each variable of these roles, across all entry points."""
    return {name: option for role in roles for name, option in _options_of(role).items()}


@functools.cache
def _options_of(role: str) -> Mapping[str, Option]:
    entry_points = _load(role, "meta/argument_specs.yml")["argument_specs"].values()
    found = {name: option for entry in entry_points for name, option in entry["options"].items()}
    for name in RETIRED_CHOICES.keys() & found.keys():
        found[name] = {**found[name], "retired_choices": RETIRED_CHOICES[name]}
    return found


def option(name: str) -> Option:
    return _options_of(name.partition("_")[0])[name]


@functools.cache
def role_defaults(role: str) -> Mapping[str, Any]:
    """Return the role's defaults/main.yml. Many of its values are templates that use other variables."""
    found = _load(role, "defaults/main.yml")
    return {name: trust_as_template(value) if isinstance(value, str) else value for name, value in found.items()}


def defaults_of(names: Iterable[str]) -> dict[str, Any]:
    """Return the role default of each of these variables that has one."""
    by_name = {name: name.partition("_")[0] for name in names}
    of_roles = {name: role for name, role in by_name.items() if role in (*CLUSTER_ROLES, "trial")}
    return {name: role_defaults(role)[name] for name, role in of_roles.items() if name in role_defaults(role)}


def spec_defaults(*roles: str) -> dict[str, Any]:
    """Return the defaults that are plain values. Tasks outside a role lack its defaults."""
    return {name: spec["default"] for name, spec in options(*roles).items() if "default" in spec}


def sources_of(default: Any) -> list[str]:
    """Return the role variables that a default refers to, such as cluster_fencing for that of provision_fencing."""
    words = re.findall(r"\w+", default) if isinstance(default, str) and "{{" in default else []
    return [word for word in words if word.partition("_")[0] in CLUSTER_ROLES and _is_declared(word)]


def _is_declared(name: str) -> bool:
    return name in _options_of(name.partition("_")[0])


def without_prefix(variables: Mapping[str, Any]) -> dict[str, Any]:
    return {name.partition("_")[2]: value for name, value in variables.items()}


def without_secrets(role: str, settings: Mapping[str, Any]) -> dict[str, Any]:
    secret = {name.partition("_")[2] for name, spec in options(role).items() if spec.get("no_log")}
    return {name: value for name, value in settings.items() if name not in secret}


def _load(role: str, path: str) -> Any:
    return yaml_load((ROLES_DIR / role / path).read_text(encoding="utf-8"))

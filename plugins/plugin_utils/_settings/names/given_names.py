# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Check the names of all variables that a task has. No I/O. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names import misnamed, typos
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Problem, malformed

Variables = Mapping[str, Any]

NO_PAIR_MESSAGE = (
    "No cluster is defined. Pass its variables file with -e @pair.yml, or an inventory with the group evernat_pairs"
    " with -i. If Ansible could not read the inventory, there is a warning above."
)
TERRAFORM_MESSAGE = (
    "This inventory describes a Terraform cluster (it sets evernat_owner). Change the cluster with `terraform apply`"
    " and remove it with `terraform destroy`. The playbooks verify, switchover, trial and upgrade work with this"
    " inventory."
)
CONFIGURE_MESSAGE = (
    "This inventory describes a cluster on your own instances (it sets cluster_nodes), which this playbook does not"
    " support. The playbooks configure, verify, switchover, upgrade and bypass work with this inventory. To remove the"
    " cluster, point its routes elsewhere and terminate its instances."
)


class Checked(NamedTuple):
    """The messages about the names."""

    typos: dict[str, str]  # each misspelled name with its correction
    problems: list[Problem]
    warnings: list[str]


def check(variables: Variables, roles: Sequence[str], complete: Collection[str]) -> Checked:
    """Check the names that resemble those of `roles`. A task outside a role also checks those of the playbooks."""
    is_playbook = {*roles} != {*complete}
    known = dict(specs.options(*roles))
    wrong: dict[str, str] = {}
    if is_playbook:
        known.update({name: {} for name in (*specs.PLAYBOOK_VARIABLES, *specs.INVENTORY_GROUPS)})
        wrong = wrongly_named(variables) if roles[0] == "provision" else {}
    others = {name: variables[name] for name in variables if name not in wrong}
    found, warnings = typos.check_names(others, known, assigned(variables, roles))
    problems = [typos.problem(typo, name) for typo, name in found.items()]
    warnings += [misnamed.warning(name, meant) for name, meant in wrong.items()]
    return Checked(found, problems, warnings)


def wrongly_named(variables: Variables) -> dict[str, str]:
    """Return the plausible wrong names, each with the variable that was probably meant."""
    return misnamed.find(variables, specs.options(*specs.CLUSTER_ROLES), assigned(variables, specs.CLUSTER_ROLES))


def assigned(variables: Variables, roles: Sequence[str]) -> set[str]:
    """Return the variables that the user has set, and those that the playbooks derive for the nodes."""
    defaults = {name: value for role in roles for name, value in specs.role_defaults(role).items()}
    derives_all = "provision" in roles and "cluster" in roles  # with `configure`, the user sets those of the cluster
    derived = {name for name in specs.DERIVED_VARIABLES if derives_all or name.startswith("router_")}
    return derived | {
        name for name in variables if name not in defaults or not is_default(variables[name], defaults[name])
    }


def is_default(value: Any, default: Any) -> bool:
    """Compare a variable that is not rendered with its default, and decrypt nothing."""
    return isinstance(value, (bool, int, str, list, dict, type(None))) and value == default


def undescribed(variables: Variables) -> Problem | None:
    """Return a problem if the variables describe no cluster for the role `provision`."""
    if _nodes_have(variables, "evernat_owner"):
        return malformed("provision_name", TERRAFORM_MESSAGE)
    options = specs.options("provision")
    if any(variables[name] is not None for name in assigned(variables, ["provision"]) & options.keys()):
        return None
    if _nodes_have(variables, "cluster_nodes"):
        return malformed("provision_name", CONFIGURE_MESSAGE)
    return malformed("provision_name", _likely_cause(variables, options))


def _nodes_have(variables: Variables, name: str) -> bool:
    nodes = variables.get("groups", {}).get("evernat_hosts", ())
    hostvars = variables.get("hostvars", {})
    return any(name in hostvars[node] for node in nodes if node in hostvars)


def _likely_cause(variables: Variables, options: Collection[str]) -> str:
    """Explain why no variable is set: most likely the file was not passed, or the names lack their prefix."""
    if file := variables.get("_raw_params"):  # Ansible stores `-e pair.yml` here
        return f"-e {file} needs an @ to be read as a file: -e @{file}."
    nested = variables.get("provision")
    bare = nested if isinstance(nested, Mapping) else variables
    corrected = [name for name in options if name.partition("_")[2] in bare]
    if {"provision_subnet_id", "provision_route_table_ids", "provision_hosts"} & {*corrected}:
        return f"Each variable's name begins with provision_: write {', '.join(corrected)}."
    return NO_PAIR_MESSAGE

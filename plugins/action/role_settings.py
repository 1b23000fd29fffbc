# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""The module `evernat.aws.role_settings`: it works on the controller alone, with the variables of the host."""

from __future__ import annotations

import functools
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from ansible.errors import AnsibleError
from ansible.module_utils.common.yaml import yaml_load
from ansible.plugins.action import ActionBase
from ansible_collections.evernat.aws.plugins.plugin_utils import _regions, _typos
from ansible_collections.evernat.aws.plugins.plugin_utils._pair.checks import variables as variable_checks
from ansible_collections.evernat.aws.plugins.plugin_utils._settings_checks import (
    check_across_roles,
    check_cluster,
    check_monitoring,
    check_router,
    check_without_host,
    monitoring_warnings,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings_types import convert_all, fallback_value

try:
    from ansible.template import trust_as_template
except ImportError:  # before ansible-core 2.19 each text is a template

    def trust_as_template(value: str) -> str:  # type: ignore[misc]
        return value


ROLES = Path(__file__).resolve().parents[2] / "roles"
# Of the roles that a host has: they are judged with what is known of it.
HOST_CHECKS = {"router": check_router, "cluster": check_cluster, "monitoring": check_monitoring}
CLAIMED = ("provision_name", "provision_route_table_ids", "provision_route_table_tags")
OF_TERRAFORM = (
    "This inventory describes a Terraform cluster (it sets evernat_owner). Change the cluster with `terraform apply`"
    " and remove it with `terraform destroy`. The playbooks verify, switchover, trial and upgrade work with this"
    " inventory."
)
ROLE_NAMES = {"type": "list", "elements": "str", "default": []}
ARGUMENTS = {"role": {"type": "str"}, "roles": ROLE_NAMES, "others": ROLE_NAMES}


class Read(NamedTuple):
    """Variables of a role, as they are meant."""

    settings: dict[str, Any]
    usable: dict[str, Any]  # with what can be judged of those that have a problem
    problems: list[str]
    unclear: list[str]  # a sentence for each template that can't be rendered


class Validated(NamedTuple):
    """A role's variables as they are meant, without the role's name, and what is wrong: a sentence each.

    What is wrong has the default in `settings`, so that the rest can be judged.
    """

    settings: dict[str, Any]
    problems: list[str]
    warnings: list[str]


class ActionModule(ActionBase):
    TRANSFERS_FILES = False
    _requires_connection = False

    def run(self, tmp: Any = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        result: dict[str, Any] = super().run(tmp, task_vars)
        arguments = self.validate_argument_spec(
            ARGUMENTS, required_one_of=[("role", "roles")], mutually_exclusive=[("role", "roles")]
        )[1]
        role, others = arguments["role"], arguments["others"]
        if role:
            return {**result, **self.settings(task_vars or {}, role, others, is_inside=not others)}
        found = {each: self.settings(task_vars or {}, each, (), is_inside=True) for each in arguments["roles"]}
        warnings = [text for each in found.values() for text in each.pop("warnings")]
        problems = [each["msg"] for each in found.values() if each.get("failed")] or [*check_across_roles(found)]
        told = failure(problems) if problems else found
        return {**result, **told, "warnings": warnings}

    def settings(
        self, variables: Mapping[str, Any], role: str, others: Sequence[str], is_inside: bool
    ) -> dict[str, Any]:
        """The module's result: the role's variables as they are meant, or what is wrong with them."""
        judged = self.validate_role(variables, role, others, is_inside)
        if judged.problems:
            return {**failure(judged.problems), "warnings": judged.warnings}
        secret = {name.partition("_")[2] for name, option in _options(role).items() if option.get("no_log")}
        return {
            "warnings": judged.warnings,
            **{name: value for name, value in judged.settings.items() if name not in secret},
        }

    def validate_role(
        self, variables: Mapping[str, Any], role: str, others: Sequence[str], is_inside: bool
    ) -> Validated:
        """All that can be told without AWS and without the hosts.

        is_inside: the task is one of the role's, where its defaults are. What is unclear outside may be clear there.
        """
        if role == "provision" and _is_terraform_inventory(variables):
            return Validated({}, [OF_TERRAFORM], [])
        roles = {each: _options(each) for each in (role, *others)}
        known = {name: option for options in roles.values() for name, option in options.items()}
        known.update({name: {} for name in (*_typos.PLAYBOOKS, *_typos.GROUPS)} if others else {})
        slips, warnings = _typos.check_names(variables, known, _settled(variables, role, others))
        meant = {**variables, **{name: variables[slip] for slip, name in slips.items()}}
        meant.update(_blank(meant, roles))
        problems = [_typos.typo_message(slip, name) for slip, name in slips.items()]
        whole = role if is_inside else ""  # the one whose variables are all there
        found: dict[str, dict[str, Any]] = {}
        for each, options in roles.items():
            read = self._read(meant, options)
            found[each] = _shortened(read.usable if each == whole else read.settings)
            problems += [*read.problems, *(read.unclear if each == whole else [])]
        if "provision" in found:
            found["provision"], told = _as_aws_writes(found["provision"])
            problems += told
            if whole == "provision" and not _is_described(meant, roles[whole]):
                return Validated({}, [*problems, _forgotten(meant, roles[whole])], warnings)
        if others:
            pair = found.get("provision", {}).get("name", "")
            problems += _typos.check_groups(variables, variables.get("groups", {}), pair)
        for each, options in roles.items():
            told = _judge(each, options, found[each], meant, is_whole=each == whole)
            problems += _typos.additional_problems(problems, told)
        problems += _typos.additional_problems(problems, check_across_roles(found))
        warnings += monitoring_warnings(found.get("monitoring", {}))
        return Validated(found[role], list(dict.fromkeys(problems)), warnings)

    def pair_settings(self, variables: Mapping[str, Any]) -> Validated:
        """Those of the role provision. The same inventory has variables of the hosts' roles, too."""
        return self.validate_role(variables, "provision", tuple(HOST_CHECKS), is_inside=True)

    def host_problems(self, variables: Mapping[str, Any]) -> list[str]:
        """What is wrong with the settings of the host's roles. Those that need facts of the host are judged later."""
        problems: list[str] = []
        found: dict[str, dict[str, Any]] = {}
        for role, judge in HOST_CHECKS.items():
            options = _options(role)
            read = self._read(variables, options)
            found[role] = _shortened({**_defaults(options), **read.settings})
            problems += _typos.additional_problems(
                read.unclear, judge(found[role], variables["inventory_hostname"], {})
            )
        return [*problems, *_typos.additional_problems(problems, check_across_roles(found))]

    def exclusive_settings(self, variables: Mapping[str, Any]) -> dict[str, Any]:
        """What a pair has for itself alone, by the variables of its host of the inventory."""
        options = {name: option for name, option in _options("provision").items() if name in CLAIMED}
        return variable_checks.normalize(_shortened(self._read(variables, options).settings))

    def _read(self, variables: Mapping[str, Any], options: Mapping[str, Any]) -> Read:
        """Twice, because the default of one may be made of another one, which has to be read before."""
        known: dict[str, Any] = {}
        for _unused in range(2):
            templar = self._templar.copy_with_new_env(available_variables={**variables, **known})
            given: dict[str, Any] = {}
            unclear: list[str] = []
            for name in [name for name in options if name in variables]:
                try:
                    given[name] = templar.template(variables[name])
                except AnsibleError as error:
                    why = "it is a template with a mistake" if options[name].get("no_log") else error
                    unclear.append(f"{name} cannot be read: {why}")
            settings, problems = convert_all(given, options)
            known = {name: settings.get(name, fallback_value(value, options[name])) for name, value in given.items()}
        rest = {
            name: fallback_value(None, options[name]) for name in options if name in variables and name not in given
        }
        return Read(settings, {**rest, **known}, problems, unclear)


def failure(problems: Iterable[str]) -> dict[str, Any]:
    """A module's result that says what is wrong, a line for each."""
    return {"failed": True, "msg": "\n".join(problems)}


def host_variable_names() -> set[str]:
    """Return the variables of the roles that run on a node, except for secrets."""
    return {name for role in HOST_CHECKS for name, option in _options(role).items() if not option.get("no_log")}


def _is_terraform_inventory(variables: Mapping[str, Any]) -> bool:
    nodes, hostvars = variables.get("groups", {}).get("evernat_hosts", ()), variables.get("hostvars", {})
    return any("evernat_owner" in hostvars[node] for node in nodes if node in hostvars)


def _judge(
    role: str, options: Mapping[str, Any], found: Mapping[str, Any], variables: Mapping[str, Any], is_whole: bool
) -> list[str]:
    """found: the role's variables that are there. With is_whole, these are all that it needs."""
    if role == "provision":
        return [*(variable_checks.identity_problems(found) if is_whole else []), *variable_checks.value_problems(found)]
    if role not in HOST_CHECKS:
        return []
    settings = {**_shortened(_defaults(options)), **found}
    if not is_whole:
        return check_without_host(role, settings)
    return HOST_CHECKS[role](settings, variables["inventory_hostname"], variables.get("ansible_facts", {}))


def _as_aws_writes(pair: Mapping[str, Any]) -> tuple[dict[str, Any], list[str]]:
    """The variables of the role provision, and what is wrong with the region. Then it's the one that is meant."""
    cleaned = variable_checks.normalize(pair)
    region, problem = _regions.validate(cleaned.get("region", ""))
    return ({**cleaned, "region": region}, [problem]) if problem else (cleaned, [])


def _is_described(variables: Mapping[str, Any], options: Mapping[str, Any]) -> bool:
    return bool(_settled(variables, "provision", ()) & options.keys())


def _forgotten(variables: Mapping[str, Any], options: Iterable[str]) -> str:
    """Whoever has set nothing at all has most likely not given the file, or left out how the names begin."""
    file = variables.get("_raw_params")  # what Ansible makes of `-e pair.yml`
    if file:
        return f"-e {file} needs an @ to be read as a file: -e @{file}."
    nested = variables.get("provision")
    bare = nested if isinstance(nested, Mapping) else variables
    meant = [name for name in options if name.partition("_")[2] in bare]
    is_pair = {"provision_subnet_id", "provision_route_table_ids", "provision_hosts"} & {*meant}
    return (
        f"Each variable's name begins with provision_: write {', '.join(meant)}."
        if is_pair
        else variable_checks.NO_PAIR_MESSAGE
    )


def _defaults(options: Mapping[str, Any]) -> dict[str, Any]:
    """What holds for those that a task outside of the role does not know."""
    return {name: option["default"] for name, option in options.items() if "default" in option}


@functools.cache
def _options(role: str) -> Mapping[str, Any]:
    """The variables of a role, of all its entry points."""
    specs = yaml_load((ROLES / role / "meta" / "argument_specs.yml").read_text(encoding="utf-8"))
    return {name: option for entry in specs["argument_specs"].values() for name, option in entry["options"].items()}


def _defaults_of(role: str) -> dict[str, Any]:
    """What the role itself has for its variables. Much of it is made of other variables."""
    found = yaml_load((ROLES / role / "defaults" / "main.yml").read_text(encoding="utf-8"))
    return {name: trust_as_template(value) if isinstance(value, str) else value for name, value in found.items()}


def _blank(variables: Mapping[str, Any], roles: Mapping[str, Mapping[str, Any]]) -> dict[str, Any]:
    """The role's own default for each variable that stands in a file without a value."""
    blank = [name for options in roles.values() for name in options if name in variables and variables[name] is None]
    defaults = {name: value for role in roles for name, value in _defaults_of(role).items()} if blank else {}
    return {name: defaults[name] for name in blank if name in defaults}


def _settled(variables: Mapping[str, Any], role: str, others: Sequence[str]) -> set[str]:
    """The variables that the user has set, and those that the playbooks hand over to the other roles."""
    defaults: dict[str, Any] = {}
    for each in (role, *others):
        defaults.update(_defaults_of(each))
    handed = {name for name in _typos.DERIVED_VARIABLES if name.startswith("router_") or "cluster" in others}
    return handed | {name for name in variables if name not in defaults or variables[name] != defaults[name]}


def _shortened(settings: Mapping[str, Any]) -> dict[str, Any]:
    """Without the role's name, which the result has already."""
    return {name.partition("_")[2]: value for name, value in settings.items()}

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Render, convert and check the variables of some roles. PRIVATE to the collection."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.plugin_utils._egress import settings as egress_settings
from ansible_collections.evernat.aws.plugins.plugin_utils._messages import shorten
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import places, specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names import (
    common,
    given_names,
    misnamed,
    slips,
    typos,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.places import Context
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import (
    Kind,
    Problem,
    additional,
    malformed,
    unusable,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import (
    conntrack,
    everything,
    monitoring,
    provision,
    regions,
)
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.values import rendering, templates

Variables = Mapping[str, Any]


class Reading(NamedTuple):
    """The settings of each role by its name, without their prefix, and the messages about them.

    In a complete role, a value that cannot be converted has a fallback. In the others, it is left out.
    """

    settings: dict[str, dict[str, Any]]
    problems: list[Problem]
    warnings: list[str]


class Planned(NamedTuple):
    """What provisioning knows about a node whose own play has not begun."""

    cluster: Mapping[str, Any]  # the settings of the role `provision`
    skipped: Collection[str]  # the variables that provisioning will override, or that the node will not get
    shared: Collection[str]  # those that the node only inherits from a group that is not ours
    is_final: bool  # false if a play of the user's may add variables


def read(
    context: Context,
    variables: Variables,
    roles: Sequence[str],
    complete: Collection[str] = (),
    planned: Planned | None = None,
) -> Reading:
    """Return the settings of `roles`, with all problems that need neither AWS nor the nodes to be found.

    complete: the roles inside which the task runs. Only their missing variables and failing templates are problems,
        because these may work once the other roles run.
    planned: for the variables of a node that are read on the cluster's host. Its own play checks their names.
    """
    names = given_names.Checked({}, [], []) if planned else given_names.check(variables, roles, complete)
    corrected = {**variables, **{name: variables[typo] for typo, name in names.typos.items()}}
    skipped, ignored = _others_variables(context, corrected, roles, planned)
    corrected.update(dict.fromkeys(ignored))
    converted = rendering.convert(context.templar, corrected, specs.options(*roles), skipped)
    settings = {role: _of_role(role, converted.usable if role in complete else converted.valid) for role in roles}
    problems = [*names.problems, *(each for each in converted.problems if _counts(each, complete))]
    warnings = [*names.warnings, *map(common.ignored_warning, ignored), *converted.warnings]

    if "provision" in roles:
        problems += _normalize_provision(settings)
        if {*specs.NODE_ROLES} <= {*roles}:
            warnings += misnamed.half_features(settings["provision"], given_names.assigned(variables, roles))
    if "provision" in complete and (problem := given_names.undescribed(corrected)):
        return Reading({role: {} for role in roles}, [*problems, problem], shorten(warnings))

    if not planned and {*roles} != {*complete}:
        pair = settings.get("provision", {}).get("name", "")
        problems += typos.check_groups(variables, variables.get("groups", {}), pair)
    host = everything.Host(
        name=variables["inventory_hostname"] if complete else "",
        facts=variables.get("ansible_facts", {}),
        complete=complete,
        planned=planned.cluster if planned else settings.get("provision", {}),
    )
    problems += everything.problems(settings, host, [*problems, *converted.problems])
    is_terraform = "router" in roles and _is_terraform(context, variables)  # its plan checks the filter's variables
    if "router" in roles and "provision" not in roles and not is_terraform:
        finds_slips = planned is None or planned.is_final
        problems += additional(problems, _filter_problems(context, variables, settings["router"], finds_slips))
    warnings += everything.warnings(settings)
    if not problems and {"cluster", "monitoring"} <= {*complete}:
        warnings += monitoring.gateway_warnings(settings["monitoring"], settings["cluster"])
    if "router" in complete:
        settings["router"].update(_for_templates(settings["router"], converted.given, is_valid=not problems))
        settings["router"]["egress_is_planned"] = is_terraform
    return Reading(settings, problems, shorten(warnings))


def _of_role(role: str, variables: Variables) -> dict[str, Any]:
    return specs.without_prefix({name: variables[name] for name in specs.options(role) if name in variables})


def _counts(problem: Problem, complete: Collection[str]) -> bool:
    role = problem.variables[-1].partition("_")[0]
    return problem.kind is not Kind.UNRENDERABLE or role in complete


def _others_variables(
    context: Context, variables: Variables, roles: Sequence[str], planned: Planned | None
) -> tuple[Collection[str], list[str]]:
    """Return the names that are not ours here, and those that have another tool's value and so get their default."""
    if "provision" in roles:
        return common.NAMES, []  # they count only where they reach the nodes
    if planned:
        return planned.skipped, _with_foreign_value(context, variables, roles, planned.shared.__contains__)

    def is_shared(name: str) -> bool:
        return places.is_shared(context.task, variables.get("inventory_hostname", ""), name)

    return (), _with_foreign_value(context, variables, roles, is_shared)


def _with_foreign_value(
    context: Context, variables: Variables, roles: Sequence[str], is_shared: Callable[[str], bool]
) -> list[str]:
    defaults = specs.defaults_of(common.RECOGNIZABLE)
    names = [name for name in common.RECOGNIZABLE if name in specs.options(*roles) and name in variables]
    shared = [name for name in names if not given_names.is_default(variables[name], defaults[name]) and is_shared(name)]
    if not shared:
        return []
    given = rendering.convert(context.templar, variables, {name: specs.option(name) for name in shared}).given
    # A template that fails may need the other tool's hosts, plays or vault password.
    return [name for name in shared if name not in given or common.is_foreign_value(name, given[name])]


def _normalize_provision(settings: dict[str, dict[str, Any]]) -> list[Problem]:
    """Normalize the settings of the role `provision` in place. A misspelled Region becomes the closest match."""
    wanted = settings["provision"] = dict(provision.normalize(settings["provision"]))
    region, message = regions.validate(wanted.get("region", ""))
    problems = []
    if message:
        wanted["region"] = region
        problems.append(malformed("provision_region", message))
    return [*problems, *misnamed.contradictions(settings)]


def _is_terraform(context: Context, variables: Variables) -> bool:
    given = rendering.values(context.templar, variables, ["cluster_managed_by"])
    return given.get("cluster_managed_by") == "terraform"


def _filter_problems(context: Context, variables: Variables, router: Variables, finds_slips: bool) -> list[Problem]:
    """Return the valid settings that would weaken the egress filter."""
    egress = slips.Filter(variables.get(egress_settings.VARIABLE, {}), router.get("egress", {}))
    found = [unusable(egress_settings.VARIABLE, text) for text in egress_settings.widenings(egress.value)]
    if not (finds_slips and _slips(context, variables, egress, [egress.written])):
        return found
    # Only now, because this reads the whole inventory: another cluster's filter may use the variables.
    written = [egress.written, *places.filters(context.task, egress_settings.VARIABLE)]
    return [*_slips(context, variables, egress, written), *found]


def _slips(context: Context, variables: Variables, egress: slips.Filter, filters: list[Any]) -> list[Problem]:
    suspects = slips.suspects(variables, templates.used_variables(filters, variables))
    return [*slips.problems(egress, templates.preview(context.templar, variables, suspects))]


def _for_templates(router: Variables, given: Variables, is_valid: bool) -> dict[str, Any]:
    """Return the settings that the role `router` needs in another form."""
    fast_path = given.get("router_fast_path")
    return {
        # The default is the number 1, which the conversion turns into true.
        "fast_path_is_default": rendering.is_blank(fast_path)
        or (isinstance(fast_path, int) and not isinstance(fast_path, bool)),
        "conntrack": conntrack.normalize(router.get("conntrack") or {}),
        "egress_is_unset": egress_settings.is_unset(router.get("egress")),
        "egress": egress_settings.pack(router.get("egress", {})) if is_valid else "",
    }

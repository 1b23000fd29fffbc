# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the settings of a cluster that the role `provision` builds. PRIVATE to the collection.

Some variables of the nodes also determine AWS resources (SOURCES). They belong in the nodes' groups, where the host
that runs the role `provision` does not see them.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping, Sequence
from typing import Any, NamedTuple, cast

from ansible.errors import AnsibleError
from ansible_collections.evernat.aws.plugins.plugin_utils import _limit
from ansible_collections.evernat.aws.plugins.plugin_utils._egress import settings as egress_settings
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import Settings
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import commands, places, reader, specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names import common, misplaced, unread
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names.misnamed import SOURCES
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names.misplaced import Scope
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.places import Context
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Kind, Problem, additional
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import provision, topology
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.values import rendering, templates
from ansible_collections.evernat.aws.plugins.plugin_utils._ssh.inventory import node_groups

Variables = Mapping[str, Any]

# Two clusters must not share the values of these variables.
EXCLUSIVE_VARIABLES = ("provision_name", "provision_route_table_ids", "provision_route_table_tags")


class ClusterReading(NamedTuple):
    """The settings of the role `provision` without their prefix, and the messages about them."""

    settings: Settings  # empty if no cluster is described
    problems: list[Problem]
    warnings: list[str]
    nodes: Sequence[Scope] = ()

    def for_command(self, command: commands.Command) -> tuple[Settings, list[str], list[str]]:
        """Return the settings, the errors and the warnings of a command that deploys nothing."""
        settings = command.with_defaults("provision", self.settings, self.problems)
        warnings = [*self.warnings, *command.warnings(self.problems)]
        return cast(Settings, settings), command.errors(self.problems), warnings


def read_own(context: Context, variables: Variables) -> ClusterReading:
    """Read only the variables of the inventory host that stands for the cluster."""
    reading = reader.read(context, variables, specs.CLUSTER_ROLES, complete=["provision"])
    return ClusterReading(cast(Settings, reading.settings["provision"]), reading.problems, reading.warnings)


def read(context: Context, variables: Variables, find_region: Callable[[], str]) -> ClusterReading:
    """Read the settings, with the values that the nodes will get. `find_region` returns the default Region, or ""."""
    reading = read_own(context, variables)
    if not reading.settings:
        return reading
    nodes = places.scopes(context, variables, reading.settings)
    taken, problems = _take_from_nodes(context, variables, reading.settings, nodes, find_region)
    if taken:
        reading = read_own(context, {**variables, **taken})
    in_effect = [each for each in reading.problems if not _is_overridden(each, variables, nodes)]
    return reading._replace(problems=[*in_effect, *problems], nodes=nodes)


def deployment(context: Context, variables: Variables, cluster: ClusterReading, is_site: bool) -> ClusterReading:
    """Add the problems of the nodes' variables, and of variables that are set where they have no effect.

    is_site: no later play adds variables.
    """
    names = {*specs.options(*specs.CLUSTER_ROLES)}
    value = functools.partial(_value, context)
    inventory = misplaced.Inventory(variables, cluster.nodes, _group(cluster.settings), value, is_site)
    folders = places.unread_folders(context, variables["inventory_hostname"], cluster.settings) if is_site else []
    unread_problems, unread_warnings = unread.check(folders, names - misplaced.DERIVED)
    readings = [_read_node(context, variables, cluster.settings, node, is_site) for node in cluster.nodes]
    of_nodes = additional(cluster.problems, (problem for each in readings for problem in each.problems))
    problems = [*cluster.problems, *inventory.problems(names), *unread_problems, *of_nodes]
    warnings = [*cluster.warnings, *inventory.warnings(), *unread_warnings]
    warnings += [text for each in readings for text in each.warnings]
    return cluster._replace(problems=problems, warnings=list(dict.fromkeys(warnings)))


def conflicts(context: Context, variables: Variables) -> list[Problem]:
    """Return a problem for each value that the clusters of this play must not share."""
    added = variables["groups"].get("evernat_hosts", [])  # nodes added to the inventory also join this play
    hosts = [host for host in variables["ansible_play_hosts"] if host not in added]
    if len(hosts) < 2:
        return []
    clusters = {}
    for host in hosts:
        host_vars = variables["hostvars"][host]  # it renders each variable that is read
        given = {name: host_vars[name] for name in EXCLUSIVE_VARIABLES if name in host_vars}
        clusters[host] = cast(Settings, {"name": host, **_normalized(context, given, EXCLUSIVE_VARIABLES)})
    return topology.conflicts_between_clusters(clusters)


def place(context: Context, variables: Variables) -> Settings:
    """Return the valid ones of the variables that say which cluster is meant, without their prefix."""
    return _normalized(context, variables, sorted(commands.PLACE))


def egress_filter(context: Context, variables: Variables) -> dict[str, Any]:
    """Return router_egress as a dictionary, which is empty if the variable is not set or cannot be converted."""
    return dict(_value(context, variables, egress_settings.VARIABLE) or {})


def has_no_filter(context: Context, variables: Variables) -> bool:
    """Return whether a node's router_egress is unset or empty. False if only the node's own play can tell."""
    name = egress_settings.VARIABLE
    used = templates.used_variables(variables.get(name), variables)
    if "ansible_facts" in used or any(map(_is_set_later, used - variables.keys())):
        return False
    converted = rendering.convert(context.templar, variables, {name: specs.option(name)})
    return not converted.problems and egress_settings.is_unset(converted.valid.get(name))


def limit_problem(cluster: ClusterReading, variables: Variables) -> str:
    """Return an error if --limit leaves out all of the cluster's nodes, or ""."""
    return _limit.without_nodes(
        variables["groups"],
        variables.get("ansible_limit") or "",
        {node.name: node.groups for node in cluster.nodes},
        variables["inventory_hostname"],
        cluster.settings["name"],
    )


def _is_set_later(name: str) -> bool:
    """Return whether a node may get this variable from its facts or from provisioning."""
    return name.startswith(("ansible_", "evernat_")) or name in misplaced.DERIVED


def _normalized(context: Context, variables: Variables, names: Sequence[str]) -> Settings:
    return provision.normalize(specs.without_prefix(rendering.values(context.templar, variables, names)))


def _value(context: Context, variables: Variables, name: str) -> Any:
    """Return a role variable's converted value, or None if it is unset or invalid."""
    return rendering.values(context.templar, variables, [name]).get(name)


def _group(settings: Settings) -> str:
    return node_groups(settings["name"])[-1]


def _is_overridden(problem: Problem, variables: Variables, nodes: Sequence[Scope]) -> bool:
    """Return whether the problem is in a value of the cluster's host for which all nodes have another."""
    name = problem.subject
    if problem.kind is Kind.MISSPELLED or name not in specs.options(*specs.NODE_ROLES) or name in SOURCES.values():
        return False
    return bool(nodes) and all(name in node.node_only for node in nodes)


def _read_node(context: Context, variables: Variables, wanted: Settings, node: Scope, is_final: bool) -> reader.Reading:
    overridden = (common.NAMES & misplaced.DERIVED) - {*node.extra}
    missing = common.NAMES - node.variables.keys()
    planned = reader.Planned(wanted, overridden | missing, node.shared, is_final)
    return reader.read(context, {**variables, **node.variables}, specs.NODE_ROLES, planned=planned)


def _take_from_nodes(
    context: Context, variables: Variables, wanted: Settings, nodes: Sequence[Scope], find_region: Callable[[], str]
) -> tuple[dict[str, Any], list[Problem]]:
    """Return the nodes' rendered values of SOURCES, and the problems of those that differ or cannot be rendered."""

    @functools.cache
    def identity() -> dict[str, str]:
        """Return the variables that the provision role will give every node, and that are known beforehand."""
        region = find_region() if wanted["region"] == "" else wanted["region"]
        return {"cluster_name": wanted["name"], **({"cluster_region": region} if region else {})}

    taken: dict[str, Any] = {}
    problems: list[Problem] = []
    for derived, source in SOURCES.items():
        values, errors = _node_values(context, source, variables, nodes, identity)
        if source not in variables and source in specs.sources_of(variables[derived]):
            problems += errors
        if not any(values):
            continue
        taken.update(next(filter(None, values)))
        results = [_value(context, {**variables, **each}, derived) for each in values]
        if any(each != results[0] for each in results):
            problems.append(misplaced.disagreement(source, nodes, _group(wanted)))
    return taken, problems


def _node_values(
    context: Context, name: str, variables: Variables, nodes: Sequence[Scope], identity: Callable[[], Variables]
) -> tuple[list[dict[str, Any]], list[Problem]]:
    """Return each node's rendered variable, in a dictionary that is empty if it is not taken, and any error."""
    values: list[dict[str, Any]] = []
    for node in nodes:
        if not misplaced.is_taken(name, variables, node):
            values.append({})
            continue
        templar = context.templar.copy_with_new_env(available_variables={**node.variables, **identity()})
        try:
            values.append({name: templar.template(node.variables[name])})
        except AnsibleError as error:
            return [], [misplaced.unrenderable(name, node.name, str(error))]
    return values, []

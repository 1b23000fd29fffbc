# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Run the rules of all roles. No I/O. PRIVATE to the collection.

`roles` has the converted settings of each role by its name, without their prefix. A rule reports what is wrong, and
does not know which commands that stops.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import Any, NamedTuple, cast

from ansible_collections.evernat.aws.plugins.plugin_utils._egress import settings as egress_settings
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.settings import Settings
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Problem, additional
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import (
    agents,
    aws_limits,
    cluster,
    monitoring,
    open_ports,
    provision,
    ranges,
    router,
    routing,
    topology,
)

Roles = Mapping[str, Mapping[str, Any]]


class Host(NamedTuple):
    """The inventory host whose variables are checked."""

    name: str
    facts: Mapping[str, Any]  # empty unless they were gathered
    complete: Collection[str]  # the roles whose variables are all defined, so that a missing one is a problem
    planned: Mapping[str, Any]  # the settings of the role `provision`, as far as they are known


def problems(roles: Roles, host: Host, known: Collection[Problem]) -> list[Problem]:
    """Return the problems beyond the `known` ones. Each stage omits those that result from an earlier stage."""
    filled = {role: {**specs.without_prefix(specs.spec_defaults(role)), **roles[role]} for role in roles}
    stages = [
        *(_of_role(role, filled[role], host) for role in roles),
        _of_limits(filled),
        _of_combinations(filled, host),
    ]
    found: list[Problem] = []
    for stage in stages:
        found += additional([*known, *found], stage)
    return found


def warnings(roles: Roles) -> list[str]:
    return [
        *monitoring.warnings(roles.get("monitoring", {})),
        *cluster.warnings(roles.get("cluster", {})),
        *egress_settings.warnings(roles.get("router", {}).get("egress")),
    ]


def _of_role(role: str, settings: Mapping[str, Any], host: Host) -> Iterator[Problem]:
    is_complete = role in host.complete
    if role == "provision":
        wanted = cast(Settings, settings)
        if is_complete:
            yield from topology.identity_problems(wanted)
        yield from provision.problems(wanted)
    elif role == "router":
        yield from router.node_problems(settings, host.facts) if is_complete else router.problems(settings)
    elif role == "cluster":
        yield from cluster.node_problems(settings, host.name, host.facts) if is_complete else cluster.problems(settings)
    elif role == "monitoring":
        yield from monitoring.node_problems(settings, host.facts if is_complete else {})


def _of_limits(roles: Roles) -> Iterator[Problem]:
    """Check the single values that are well-formed against what can work."""
    yield from ranges.problems({f"{role}_{key}": value for role in roles for key, value in roles[role].items()})
    yield from agents.option_problems(roles.get("cluster", {}))
    if "provision" in roles:
        yield from open_ports.problems(cast(Settings, roles["provision"]))
        yield from aws_limits.problems(cast(Settings, roles["provision"]))


def _of_combinations(roles: Roles, host: Host) -> Iterator[Problem]:
    if "provision" in host.complete:
        yield from topology.contradictions(cast(Settings, roles["provision"]))
    if "router" in roles and "cluster" in roles:
        nodes = routing.tunnel_nodes({**roles, "provision": host.planned})
        found = [*routing.router_problems(roles["router"], nodes)]  # again, now that the topology is known
        yield from found or routing.mismatches(roles["router"], roles["cluster"], nodes)
    if "router" in roles:
        yield from router.sync_port_problems(roles["router"], len(host.planned.get("hosts", ())))
    if "cluster" in roles:
        yield from agents.detection_problems(roles["cluster"])

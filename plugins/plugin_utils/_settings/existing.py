# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Read the settings of a node on existing AWS resources, as `configure` and Terraform describe them.

PRIVATE to the collection.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, NamedTuple

from ansible_collections.evernat.aws.plugins.plugin_utils._settings import commands, reader
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.places import Context
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import Kind, Problem, additional, malformed
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules import existing, regions

Variables = Mapping[str, Any]

ROLES = ("cluster", "router", "monitoring")


class NodeReading(NamedTuple):
    """The role variables that follow from the inventory, and the messages about it."""

    derived: dict[str, Any]  # empty if the inventory does not describe a cluster
    problems: list[Problem]
    warnings: list[str]


def read(context: Context, variables: Variables) -> NodeReading:
    """Check the inventory, derive the node's variables, and check those. Checks that need its facts run later."""
    host = variables["inventory_hostname"]
    reading = reader.read(context, variables, ROLES)
    settings = existing.normalize(reading.settings["cluster"])
    found = [
        *_region_problems(settings),
        *existing.problems(settings, host, variables["groups"].get("evernat_hosts", [])),
    ]
    problems = [*reading.problems, *additional(reading.problems, found)]
    if commands.VERIFY.errors(problems):
        return NodeReading({}, problems, reading.warnings)
    derived = existing.variables(settings, host)
    on_node = reader.read(context, {**variables, **derived, "ansible_facts": {}}, ROLES, complete=ROLES).problems
    new = [each for each in on_node if each.kind not in (Kind.MISSPELLED, Kind.UNRENDERABLE)]
    return NodeReading(derived, [*problems, *additional(problems, new)], reading.warnings)


def _region_problems(settings: Variables) -> list[Problem]:
    text = regions.problem("cluster_region", settings.get("region", ""), regions.known_regions(), regions.has_endpoint)
    return [malformed("cluster_region", text)] if text else []

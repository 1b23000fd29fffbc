# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Print a line of JSON with the outcome of each generated value of the nodes' settings.

It is a program of its own, because Ansible's plugin loader cannot run inside pytest.
"""

from __future__ import annotations

import contextlib
import functools
import json
from collections.abc import Iterator, Mapping
from random import Random
from typing import Any

import yaml

from tests.support.snapshots.player import template_quickly  # sets up the plugin loader

# isort: split
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.values import rendering

from lab import ROOT
from tests.support.plugins.role_variables import context
from tests.support.settings import node
from tests.support.settings.examples import example
from tests.support.settings.values import SEED, generated
from tests.support.snapshots.inventories import FENCED, NAT64, ZONES

FLOATING_ENI, TWO_AZS = (
    yaml.safe_load((ROOT / "playbooks" / "inventory" / name).read_text())["evernat_hosts"]["vars"]
    for name in ("existing.yml", "existing-zones.yml")
)
MONITORED = {
    "monitoring_webhook": "https://example.com/",
    "monitoring_cloudwatch_namespace": "NAT",
    "monitoring_alarm_topic_arn": "arn:aws:sns:eu-west-1:123456789012:pages",
    "cluster_maintenance_window": "Mon 01:00",
    "cluster_path_targets": ["192.0.2.1:443"],
}
# Each has features on, so that the settings of these features reach a file.
INVENTORIES = {
    "floating ENI": {**FLOATING_ENI, **MONITORED},
    "fencing": {**FLOATING_ENI, **FENCED, **NAT64},
    "Terraform, two AZs": {**TWO_AZS, **MONITORED, "cluster_managed_by": "terraform", "cluster_hosts_replaced": True},
    "three AZs": {**ZONES["evernat_hosts"]["vars"], "monitoring_cloudwatch_namespace": "NAT"},
}
# The two settings of a pair must be equal.
TWINS = {"router_table": "cluster_route_table", "cluster_route_table": "router_table"}


def _with_twin(name: str, value: Any) -> dict[str, Any]:
    return {name: value, TWINS.get(name, name): value}


@functools.cache
def _usual(inventory: str) -> node.Node:
    return node.validated(INVENTORIES[inventory], {})


@functools.cache
def _rendered(inventory: str, role: str, given: str) -> dict[str, Any]:
    return node.rendered(node.validated(INVENTORIES[inventory], json.loads(given)), role)


def outcome(inventory: str, name: str, value: Any) -> dict[str, Any]:
    """Return the refusal, or the files that the value changes and those that differ with its validated form."""
    role, _, key = name.partition("_")
    try:
        checked = node.validated(INVENTORIES[inventory], _with_twin(name, value))
    except node.Refused as refusal:
        return {"refusal": str(refusal)}
    meant = checked.wanted[role].get(key)
    if meant is None or name == "router_egress":  # a secret is in no result, and the filter is packed
        meant = rendering.values(context().templar, checked.variables, [name]).get(name)
    is_default = checked.wanted == _usual(inventory).wanted and key in checked.wanted[role]
    usual, written, expected = (
        _rendered(inventory, role, json.dumps(given))
        for given in ({}, _with_twin(name, value), {} if is_default else _with_twin(name, meant))
    )
    changed = {path for path, content in written.items() if content != usual.get(path)}
    if changed & {*node.CIB_TEMPLATES}:  # the parts are valid only together
        changed |= {*node.CIB_TEMPLATES}
    return {
        "written": {path: written[path] for path in changed},
        "mismatches": [path for path in {*written, *expected} if written.get(path) != expected.get(path)],
    }


def cases(name: str, option: Mapping[str, Any]) -> Iterator[tuple[str, Any]]:
    """Yield the ordinary value for each inventory that takes it, and each other value for one of these."""
    ordinary = {}
    for inventory, variables in INVENTORIES.items():
        role, _, key = name.partition("_")
        present = _usual(inventory).wanted[role].get(key) or None
        for value in [each for each in (present, example(name, option)) if each is not None]:
            with contextlib.suppress(node.Refused):
                node.validated(variables, _with_twin(name, value))
                ordinary[inventory] = value  # the example, unless it does not fit this inventory
    assert ordinary, f"{name} needs a valid example"
    yield from ordinary.items()
    random = Random(f"{SEED} {name}")
    candidates = {inventory: generated(name, option, value)[1:] for inventory, value in ordinary.items()}
    for position in range(max(map(len, candidates.values()))):
        inventory = random.choice([each for each, values in candidates.items() if position < len(values)])
        yield inventory, candidates[inventory][position]


def main() -> None:
    template_quickly()
    for role in node.ROLES:
        for name, option in specs.options(role).items():
            for inventory, value in cases(name, option):
                try:
                    result = outcome(inventory, name, value)
                except Exception as error:  # the test reports it with its setting
                    result = {"crash": f"{type(error).__name__}: {error}"}
                print(json.dumps({"name": name, "inventory": inventory, "value": value, **result}))


if __name__ == "__main__":
    main()

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that each role's meta/argument_specs.yml matches defaults/main.yml and documents the variables in use.

The role's README contains the same data as a table.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.specs import DERIVED_VARIABLES

from lab import ROOT
from tests.support.docs.roles import NAMES, ROLES


def load(path: Path) -> Any:
    return yaml.safe_load(path.read_text()) or {}


def specs(role: str) -> dict[str, Any]:
    return load(ROLES / role / "meta" / "argument_specs.yml")["argument_specs"]


def entry_points() -> list[tuple[str, str]]:
    """What the playbooks run: each role's main, and what tasks_from names."""
    named = [
        re.findall(r"name: evernat\.aws\.(\w+)\n\s+tasks_from: (\w+)", path.read_text())
        for path in (ROOT / "playbooks").glob("*.yml")
    ]
    return sorted({(role, "main") for role in NAMES}.union(*named))


def read_by(role: str, entry: str) -> set[str]:
    """The role's options in an entry point's tasks, and in the files and variables that these use."""
    variables = {name: yaml.safe_dump(value) for name, value in load(ROLES / role / "vars" / "main.yml").items()}
    texts = {path.name: path.read_text() for path in (ROLES / role).glob("t*/**/*") if path.suffix in {".yml", ".j2"}}
    waiting, seen, found = [f"{entry}.yml"], set(), set()
    while waiting:
        name = waiting.pop()
        if name in seen:
            continue
        seen.add(name)
        text = re.sub(r"(?m)^\s*#.*$", "", texts.get(name, variables.get(name, "")))
        if name.endswith(".j2"):
            text = " ".join(re.findall(r"(?s)\{[{%].*?[%}]\}", text))
        waiting += re.findall(r"[\w.-]+\.(?:yml|j2)\b", text) + re.findall(rf"\b__{role}_\w+", text)
        found |= set(re.findall(rf"(?<!evernat\.aws\.)\b{role}_\w+", text))  # not the plugins
        found |= {f"{role}_{name}" for name in wanted(role, text)}
    return found


def wanted(role: str, text: str) -> list[str]:
    """The options that a text reads as they are meant."""
    return [re.sub("_is_(default|planned|unset)$", "", name) for name in re.findall(rf"\b__{role}_wanted\.(\w+)", text)]


def expressions(path: Path) -> str:
    """What Jinja evaluates in a file, without the texts in it."""
    text = path.read_text()
    found = re.findall(r"(?s)\{[{%].*?[%}]\}", text) + re.findall(r"(?m)^\s*(?:- )?(?:when|that|until): (.*)$", text)
    return re.sub(r"'[^'\n]*'", "", "\n".join(found))


@pytest.mark.parametrize("role", NAMES)
def test_values_that_may_arrive_as_strings_are_converted(role: str) -> None:
    """`-e name=false` gives a text, which is true. A text or a number is the same either way."""
    options = {name: option for spec in specs(role).values() for name, option in spec["options"].items()}
    types = {
        name for name, option in options.items() if option["type"] in ("bool", "list", "dict") or "choices" in option
    }
    files = [path for path in (ROLES / role).glob("[tv]*/**/*") if path.suffix in {".yml", ".j2"}]
    raw = {path.name: set(re.findall(rf"(?<![\w.]){role}_\w+", expressions(path))) & types for path in files}
    assert {name: sorted(names) for name, names in raw.items() if names} == {}
    assert any(wanted(role, path.read_text()) for path in files)


@pytest.mark.parametrize("role", NAMES)
def test_the_spec_matches_the_defaults(role: str) -> None:
    options = {name: option for spec in specs(role).values() for name, option in spec["options"].items()}
    defaults = load(ROLES / role / "defaults" / "main.yml")
    required = {name for name, option in options.items() if option.get("required")}
    # Ansible's validation rejects null as none of the choices, so such an option is unset by having no default.
    unset = {name for name, option in options.items() if "choices" in option and defaults.get(name) is None}
    assert set(options) - required - unset == set(defaults)
    assert required.isdisjoint(defaults)
    for name, option in options.items():
        assert name.startswith(f"{role}_")
        assert option["description"]
        if "default" in option:
            assert defaults[name] == option["default"], name
        elif name not in required | unset:
            # An empty one is none: the description says what holds then.
            is_told = defaults[name] in ("", [], None) or "{{" in defaults[name]
            assert is_told, f"{name} has a fixed default that the spec does not tell"


@pytest.mark.parametrize(("role", "entry"), entry_points())
def test_the_spec_names_each_option_that_an_entry_point_reads(role: str, entry: str) -> None:
    """Each option stands once: what `main` has is known to the others too."""
    entries = [set(spec["options"]) for spec in specs(role).values()]
    assert len(set.union(*entries)) == sum(map(len, entries))
    assert read_by(role, entry) <= set.union(*entries)


def test_variables_in_use_are_found() -> None:
    assert {"cluster_egress_url", "cluster_eni_ip", "cluster_timeout"} <= read_by("cluster", "verify")
    assert {"cluster_token", "cluster_stickiness"} <= read_by("cluster", "main")


def mappings(data: Any) -> Iterator[dict[str, Any]]:
    """Those of a file of tasks, at any depth."""
    for value in data.values() if isinstance(data, dict) else data if isinstance(data, list) else []:
        yield from mappings(value)
    if isinstance(data, dict):
        yield data


def test_no_fact_hides_a_task_s_own_variable() -> None:
    """Ansible prefers the fact, whatever role has set it."""
    tasks = [task for path in ROLES.glob("*/tasks/**/*.yml") for task in mappings(load(path))]
    facts = {name for task in tasks for name in task.get("ansible.builtin.set_fact") or {}}
    facts |= {task["register"] for task in tasks if "register" in task}
    own = {name for task in tasks for name in task.get("vars") or {}}
    assert facts
    assert own
    assert facts & own == set()


# Tied to something outside of the hosts, or of playbooks other than site.
UNCHANGED = {
    *DERIVED_VARIABLES,
    "cluster_home_after",
    "cluster_managed_by",
    "cluster_switchover_from",
    "cluster_switchover_service",
    "router_sync_port",
    "router_nat64",  # tests/e2e/ansible/test_nat64.py
    "cluster_nat64",
    "router_client_ipv6_cidrs",
    "cluster_data_path",
    "cluster_replication",
    "cluster_fencing",  # tests/e2e/cluster/test_settings.py
    "cluster_fencing_delay",
    "cluster_fencing_timeout",
    "cluster_maintenance_window",  # tests/e2e/ansible/test_unattended.py
    "cluster_session_manager",
    "cluster_boot",
    "cluster_boot_timeout",
    "cluster_egress_url",
}


def test_the_alternative_scenario_changes_every_setting_of_the_hosts() -> None:
    settings = load(ROOT / "extensions" / "molecule" / "alternative" / "settings.yml")
    defaults = {**load(ROLES / "router" / "defaults" / "main.yml"), **load(ROLES / "cluster" / "defaults" / "main.yml")}
    assert set(settings) == set(defaults) - UNCHANGED
    assert [name for name, value in settings.items() if value == defaults[name]] == []

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a node's files and the CIB get the validated value of each setting, however it was typed."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.specs import DERIVED_VARIABLES

from lab import ROOT
from tests.support import local_playbook

INVENTORY = yaml.safe_load((ROOT / "playbooks/inventory/existing.yml").read_text())["evernat_hosts"]["vars"]
TEMPLATES = (
    "cib.sh.j2", "corosync.conf.j2", "evernat-router.sh.j2", "iptables.rules.j2", "nftables.rules.j2",
    "evernat-metrics.timer.j2",
)  # fmt: skip
DEFAULTS = {
    name: option["default"]
    for role in specs.NODE_ROLES
    for name, option in specs.options(role).items()
    if "default" in option and name not in {*DERIVED_VARIABLES, *INVENTORY, "cluster_managed_by"}
}
NUMBERS = {name: value for name, value in DEFAULTS.items() if type(value) is int}
# `router_fast_path: true` means more than the default.
SCALARS = {name: value for name, value in DEFAULTS.items() if isinstance(value, (int, str)) and value != ""}
del SCALARS["router_fast_path"]
FORMS = {
    "null": dict.fromkeys(DEFAULTS),
    "blank": {name: "" for name in DEFAULTS if name != "cluster_data_path"},  # empty text is a value
    "a trailing comment": {name: f"{value}  # the default" for name, value in SCALARS.items()},
    "hexadecimal": {name: hex(value) for name, value in NUMBERS.items()},
}


def rendered(folder: Path, inventory: Mapping[str, Any], extra: Mapping[str, Any]) -> dict[str, str]:
    texts = {name: f"{{{{ lookup('ansible.builtin.template', '{name}') }}}}" for name in TEMPLATES}
    variables = {"files": texts, "__monitoring_has_alarms": False, "ansible_facts": {"memtotal_mb": 1900}}
    tasks = [
        local_playbook.entry_point("router", "preflight"),
        local_playbook.entry_point("cluster", "check_settings"),
        {**local_playbook.entry_point("monitoring", "main"), "when": False},  # only defines its defaults
        {"evernat.aws.role_settings": {"role": "monitoring"}, "register": "__monitoring_wanted"},
        {"ansible.builtin.copy": {"content": "{{ files | to_json }}", "dest": f"{folder}/files"}, "vars": variables},
    ]
    local_playbook.run(folder, {**INVENTORY, **inventory}, tasks, "-e", json.dumps(extra))
    return json.loads((folder / "files").read_text())


@pytest.fixture(scope="module")
def with_defaults(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    return rendered(tmp_path_factory.mktemp("defaults"), {}, {})


@pytest.mark.parametrize("form", FORMS)
def test_each_form_of_the_defaults_gives_the_same_files(form: str, with_defaults: Any, tmp_path: Path) -> None:
    assert rendered(tmp_path, {}, FORMS[form]) == with_defaults


def test_terraforms_null_is_the_default(with_defaults: Any, tmp_path: Path) -> None:
    assert rendered(tmp_path, FORMS["null"], {}) == with_defaults


def test_other_values_arrive_converted(tmp_path: Path) -> None:
    given = {
        "cluster_monitor_interval": "0x10",
        "cluster_stickiness": "2000 # higher",
        "cluster_token": "0x800",
        "monitoring_interval": "0x20",
        "router_fast_path": "true # also beside our rules",
    }
    files = rendered(tmp_path, given, {})
    assert 'id="eni-monitor" name="monitor" interval="16s"' in files["cib.sh.j2"]
    assert "fail-count-eni#monitor_16000" in files["cib.sh.j2"]
    assert 'name="resource-stickiness" value="2000"' in files["cib.sh.j2"]
    assert "    token: 2048\n" in files["corosync.conf.j2"]
    assert "OnUnitActiveSec=32\n" in files["evernat-metrics.timer.j2"]
    assert "find_others() { :; }" in files["evernat-router.sh.j2"]

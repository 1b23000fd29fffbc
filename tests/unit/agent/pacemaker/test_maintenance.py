# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test each way of putting a resource into maintenance mode."""

from __future__ import annotations

from subprocess import CompletedProcess

import pytest

from evernat.pacemaker import maintenance

CLUSTER = "<crm_config><cluster_property_set>{}</cluster_property_set></crm_config>"
DEFAULTS = "<rsc_defaults><meta_attributes>{}</meta_attributes></rsc_defaults>"
RESOURCE = '<primitive id="eip-nat-a"><meta_attributes>{}</meta_attributes></primitive>'
NODE = '<node uname="nat-a"><instance_attributes>{}</instance_attributes></node>'


@pytest.mark.parametrize("is_running", [True, False])
@pytest.mark.parametrize(
    ("place", "name", "value", "is_on"),
    [
        (CLUSTER, "maintenance-mode", "true", True),
        (CLUSTER, "maintenance-mode", "On", True),
        (CLUSTER, "maintenance-mode", "false", False),
        (DEFAULTS, "is-managed", "false", True),
        (RESOURCE, "is-managed", "no", True),
        (RESOURCE, "is-managed", "true", False),
        (RESOURCE, "maintenance", "true", True),
        (RESOURCE.replace("nat-a", "nat-b"), "maintenance", "true", False),
        (RESOURCE.format("<rule><date_expression/></rule>{}"), "is-managed", "false", False),
        (NODE, "maintenance", "on", True),
        (NODE.replace("nat-a", "nat-b"), "maintenance", "on", False),
        ("<truncated", "", "", False),
    ],
)
def test_the_live_or_saved_cib_decides(monkeypatch, tmp_path, place, name, value, is_on, is_running):
    cib = "<cib>" + place.format(f'<nvpair name="{name}" value="{value}"/>') + "</cib>"
    results = {"crm_node": (0, "nat-a\n"), "cibadmin": (0, cib) if is_running else (102, "")}
    monkeypatch.setattr(maintenance.process, "run", lambda argv, seconds: CompletedProcess(argv, *results[argv[0]]))
    monkeypatch.setattr(maintenance, "CIB_FILE", tmp_path / "cib.xml")
    maintenance.CIB_FILE.write_text("<cib/>" if is_running else cib)
    assert maintenance.is_on("eip-nat-a") == is_on

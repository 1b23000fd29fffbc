# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `plan` refuses each setting that the module, the rollout or the playbook would replace."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import host_vars

from lab import ROOT
from tests.support.docs import roles
from tests.support.terraform.deployment import Expression, deployment

KEY = "secret-of-the-cluster".ljust(256, "k")
# The module's value for these is only a default.
EFFECTIVE = {"cluster_name", "cluster_auto_client_tables"}


def derived_names() -> set[str]:
    """Return the settings that the code assigns."""
    module = "".join((ROOT / "terraform" / name).read_text() for name in ("rollout.tf", "alarms.tf"))
    rollout = "".join(file.read_text() for file in ROOT.glob("terraform/host/rollout/*.py"))
    assigned = {
        *re.findall(r"(\w+) += ", module),
        *re.findall(r'"(\w+)": ', rollout),
        *host_vars.variables({"nodes": [{"name": "a"}, {"name": "b"}], "nat64": True}, "a"),
    }
    return {name for role in ("router", "cluster", "monitoring") for name in roles.options(role) if name in assigned}


@pytest.mark.usefixtures("installed")
def test_the_plan_refuses_them_and_shows_no_key(tmp_path: Path) -> None:
    names = derived_names() - EFFECTIVE
    assert {"cluster_authkey", "cluster_managed_by", "router_sync_peer"} <= names
    with deployment(tmp_path) as root:
        settings = {**dict.fromkeys(names, Expression("null")), "cluster_authkey": KEY}
        settings |= {"provision_public_key": "", "cluster_fencing": "AWS"}
        root.write(nat={"zones": root.create_network().zones("a"), "settings": settings})
        output = root.tofu("plan", "-no-color", codes=(1,))
    text = " ".join(output.split())
    lists = re.findall(r"settings has (?:unknown names: )?([\w, ]+?)(?:, which|\.)", text)
    assert {name for listed in lists for name in listed.split(", ")} == {*names, "provision_public_key"}
    assert "cluster_fencing does not work" in text
    assert KEY[:21] not in output

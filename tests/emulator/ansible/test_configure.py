# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the validation that the `configure` playbook runs before contacting a host. tests/e2e covers the rest."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from lab import ROOT
from lab.operator import Operator

INVENTORIES = ROOT / "playbooks" / "inventory"
NOBODY = "ansible_host: 127.0.0.1, ansible_port: 1"  # where no host would answer

REFUSED = {
    "a misspelled key": (
        "existing-zones.yml", "mac_address: ", "mac: ",
        "cluster_nodes has an unknown key mac. The known ones are name, address",
    ),
    "no MAC address": (
        "existing-zones.yml", 'mac_address: "06:00:00:00:00:02"', "mac_address:",
        "cluster_nodes: nat-b has no mac_address. Add the values from EC2.",
    ),
    "a host that the pair lacks": (
        "existing-zones.yml", "    nat-b: {", "    nat-c: {",
        "cluster_nodes names nat-a and nat-b, and the inventory's group evernat_hosts has nat-a and nat-c.",
    ),
    "the same with a shared interface": (
        "existing.yml", "    nat-b: {", "    nat-c: {",
        "cluster_nodes names nat-a and nat-b, and the inventory's group evernat_hosts has nat-a and nat-c.",
    ),
}  # fmt: skip


@pytest.mark.parametrize("case", REFUSED)
def test_is_refused_before_a_host_is_asked(installed: Path, tmp_path: Path, case: str) -> None:
    example, right, wrong, sentence = REFUSED[case]
    text = (INVENTORIES / example).read_text()
    assert right in text
    inventory = tmp_path / example
    inventory.write_text(text.replace(right, wrong).replace("ansible_host: 203.0.113", f"{NOBODY}, was: 203.0.113"))
    operator = Operator([], {"PATH": os.environ["PATH"]}, installed, installed / "key", logs=installed / "logs")
    run = operator.playbook("evernat.aws.configure", "-i", str(inventory), check=False, timeout=120)
    printed = " ".join(run.output.split())
    assert run.rc != 0
    assert sentence in printed
    assert "UNREACHABLE" not in printed
    assert run.changed == 0


def test_an_unreadable_inventory_fails(installed: Path, tmp_path: Path) -> None:
    inventory = tmp_path / "existing.yml"
    inventory.write_text((INVENTORIES / "existing.yml").read_text().replace("    cluster_name", "\tcluster_name"))
    operator = Operator([], {"PATH": os.environ["PATH"]}, installed, installed / "key", logs=installed / "logs")
    run = operator.playbook("evernat.aws.configure", "-i", str(inventory), "--tags", "check", check=False, timeout=120)
    assert run.rc != 0
    assert "The group evernat_hosts has no hosts." in run.output

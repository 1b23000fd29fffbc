# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run tasks for one node of an inventory on this machine, with the variables that `configure` derives."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from lab import ROOT
from tests.support.import_paths import amazon_aws

DERIVE = [
    {"evernat.aws.nat_pair_parts": {}, "register": "node"},
    {"ansible.builtin.add_host": "{{ node.variables | combine({'name': inventory_hostname}) }}"},
]


def node(number: int, name: str) -> dict[str, Any]:
    return {
        "name": name,
        "address": f"10.0.{number}.11",
        "interface_id": f"eni-0123456789abcdef{number}",
        "mac_address": f"06:00:00:00:00:0{number}",
        "private_ips": [f"10.0.{number}.100", f"10.0.{number}.101"],
        "subnet_cidr": f"10.0.{number}.0/24",
        "public_ip": f"203.0.113.{number}",
        "allocation_id": f"eipalloc-0123456789abcdef{number}",
        "route_table_ids": [f"rtb-0123456789abcdef{number}"],
        "client_cidrs": [f"10.0.10{number}.0/24"],
    }


def multi_az(names: Sequence[str]) -> dict[str, Any]:
    """Return the inventory variables of a cluster with these nodes."""
    nodes = [node(number, name) for number, name in enumerate(names, 1)]
    return {"cluster_name": "nat", "cluster_region": "eu-west-1", "cluster_nodes": nodes}


def entry_point(role: str, name: str) -> dict[str, Any]:
    """Return a task that runs a role's entry point, and leaves its variables defined."""
    return {"ansible.builtin.import_role": {"name": f"evernat.aws.{role}", "tasks_from": name}}


def run(folder: Path, variables: Mapping[str, Any], tasks: Sequence[Any], *options: str) -> None:
    """Run the tasks for the second node. They can use the templates of the roles by name."""
    names = [each["name"] for each in variables["cluster_nodes"]]
    hosts = {name: {"ansible_python_interpreter": sys.executable} for name in names}
    play = {"hosts": names[1], "connection": "local", "gather_facts": False, "tasks": [*DERIVE, *tasks]}
    (folder / "hosts.json").write_text(json.dumps({"evernat_hosts": {"hosts": hosts, "vars": variables}}))
    (folder / "play.yml").write_text(json.dumps([play]))
    (folder / "templates").mkdir()
    for template in ROOT.glob("roles/*/templates/*"):
        (folder / "templates" / template.name).symlink_to(template)
    (folder / "ansible_collections/evernat").mkdir(parents=True)
    (folder / "ansible_collections/evernat/aws").symlink_to(ROOT)
    (folder / "ansible_collections/amazon").symlink_to(amazon_aws().parent)
    done = subprocess.run(
        ["ansible-playbook", "-i", "hosts.json", *options, "play.yml"],
        cwd=folder,
        env={**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(folder)},
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=600,
    )
    assert done.returncode == 0, (done.stdout + done.stderr)[-5000:]

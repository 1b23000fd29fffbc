# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Play scenes on nodes that have the role's own CIB, and print each one's tasks, errors and exit code as JSON.

It is a program of its own, because Ansible's plugin loader cannot run inside pytest.
"""

from __future__ import annotations

import base64
import json
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from tests.support.snapshots import player  # sets up the plugin loader

# isort: split
from tests.support.settings.node import rendered, validated
from tests.support.snapshots.inventories import EXISTING, ZONES
from tests.support.snapshots.world import Scene

GIVEN = EXISTING["evernat_hosts"]["vars"]
IN_EC2 = {"id": GIVEN["cluster_eni_id"], "mac": GIVEN["cluster_eni_mac"], "addresses": [GIVEN["cluster_eni_ip"]]}
MISTYPED = {"cluster_eni_mac": "06:00:00:00:00:10"}
# The router's variables are right, and it runs first.
ROUTER = {
    "router_eni_mac": GIVEN["cluster_eni_mac"],
    "router_eni_ip": GIVEN["cluster_eni_ip"],
    "router_replication": False,
}
ONLY_CHECK = ("--tags", "check")


class WithCib(Scene):
    """The nodes were configured with the scene's inventory. EC2 has only the floating ENI."""

    def answer(self, name: str, arguments: Mapping[str, Any], past: Sequence[Mapping[str, Any]]) -> Any:
        if name == "slurp":
            return {"content": CIBS[self.inventory is ZONES]}
        if name == "nat_host_eni":
            return {"interfaces": [IN_EC2]}
        if name == "setup":
            facts = super().answer(name, arguments, past)["ansible_facts"]
            return {"ansible_facts": {**facts, "ansible_effective_user_id": 0}}
        return super().answer(name, arguments, past)


def cib_of(inventory: Mapping[str, Any]) -> str:
    resources = rendered(validated(inventory["evernat_hosts"]["vars"], {}), "cluster")["resources.xml"]
    return base64.b64encode(f"<cib><configuration>{resources}</configuration></cib>".encode()).decode()


CIBS = {False: cib_of(EXISTING), True: cib_of(ZONES)}


def own_playbook(folder: Path, role: str) -> str:
    path = folder / f"{role}.yml"
    play = {"hosts": "evernat_hosts", "strategy": "linear", "gather_facts": False, "roles": [f"evernat.aws.{role}"]}
    path.write_text(json.dumps([play]))
    return str(path)


def outcome(folder: Path, name: str) -> dict[str, Any]:
    notes = [json.loads(line) for line in (folder / f"{name}.notes").read_text().splitlines()]
    return {
        "tasks": [note["task"] for note in notes],
        "queries_ec2": any("nat_host_eni" in each for note in notes for each in note["asked"]),
        "said": " ".join(note["said"] for note in notes),
        "code": int((folder / f"{name}.code").read_text()),
    }


def main(folder: Path) -> None:
    scenes = {
        "configure": WithCib("configure", (), MISTYPED, EXISTING),
        "tags": WithCib("configure", ("--check", "--tags", "router"), MISTYPED, EXISTING),
        "router": WithCib(own_playbook(folder, "router"), (), {**ROUTER, **MISTYPED}, EXISTING),
        "cluster": WithCib(own_playbook(folder, "cluster"), (), MISTYPED, EXISTING),
        "unchanged": WithCib("configure", ONLY_CHECK, {}, EXISTING),
        "unchanged-zones": WithCib("configure", ONLY_CHECK, {}, ZONES),
        "terraform": WithCib("configure", ONLY_CHECK, {**MISTYPED, "cluster_managed_by": "terraform"}, EXISTING),
    }
    player.SCENES.update(scenes)
    player.main(folder, [*scenes])
    print(json.dumps({name: outcome(folder, name) for name in scenes}))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as work:
        main(Path(work))

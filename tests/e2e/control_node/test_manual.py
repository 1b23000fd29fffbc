# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the manual's control node commands in order, starting from an account without a cluster.

The cluster starts on Debian 12. The replacement node runs Debian 13 and takes over from the older node.
"""

from __future__ import annotations

import pytest

from lab.demo_clusters import TOPOLOGIES
from lab.hosts.wait import wait_until
from lab.lab import QUICK_DELAYS, SYSTEMS, Lab, LabSettings
from lab.pair import Pair
from lab.services import Services
from tests.support.docs import manual

LIMIT = 1800.0  # seconds for one command
GONE_LIMIT = 120.0


def end_with_its_group(pair: Pair, host: str) -> None:
    """Delete an instance's Auto Scaling group, as the manual prescribes for a rebuild."""
    lab, group = pair.lab, pair.name(host)
    lab.client("autoscaling").delete_auto_scaling_group(AutoScalingGroupName=group, ForceDelete=True)
    wait_until(f"{host} is gone", lambda: lab.instance_state(host) == "terminated", GONE_LIMIT, lambda: "not yet")


@pytest.mark.parametrize("topology", TOPOLOGIES)
def test_the_commands_on_the_controller(topology: str) -> None:
    typed = 0
    with Lab(LabSettings(name="manual", release="bookworm", delays=QUICK_DELAYS)) as lab:
        pair = Pair(lab)
        cluster, services = TOPOLOGIES[topology](pair), Services(pair)
        pair.install()
        pair.set_variables({"provision_failover": cluster.failover})
        for page, place, line in manual.commands():
            if place not in ("on-controller", "on-controller-alone"):
                continue
            if place == "on-controller-alone":
                pair.set_variables({"provision_system": SYSTEMS["trixie"]})
                end_with_its_group(pair, cluster.active())
            played = lab.operator.run(
                ["bash", "-c", line.replace("@pair.yml", f"@{lab.pair_file}")], timeout=LIMIT, check=False
            )
            print(f"$ {line}\n{played.stdout[-8000:]}")
            assert played.returncode == 0, f"{page}: {line}"
            services.wait_settled()
            typed += 1
        assert typed >= 8
        nodes = {pair.run(node, "cat", "/etc/debian_version")[:2]: node for node in lab.pair()}
        assert nodes.keys() == {"12", "13"}
        pair.run(nodes["13"], "evernat", "move", pair.name(nodes["13"]), timeout=LIMIT)
        services.wait_settled()
        assert cluster.active() == nodes["13"]

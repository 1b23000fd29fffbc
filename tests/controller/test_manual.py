# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the manual's control node commands in order, starting from an account without a cluster.

The cluster starts on Debian 12. The replacement node runs Debian 13 and takes over from the older node.
"""

from __future__ import annotations

import sys
import time
from pathlib import Path

from lab.hosts.wait import wait_until
from lab.lab import QUICK_DELAYS, SYSTEMS, Lab, LabSettings
from lab.pair import Pair

sys.path.insert(0, str(Path(__file__).parents[1] / "collection"))

import manual

LIMIT = 1800.0  # seconds for one command
GONE_LIMIT = 120.0


def end_with_its_group(pair: Pair, host: str) -> None:
    """As the manual says it for a host that is to be built afresh."""
    lab, group = pair.lab, pair.name(host)
    lab.client("autoscaling").delete_auto_scaling_group(AutoScalingGroupName=group, ForceDelete=True)
    wait_until(f"{host} is gone", lambda: lab.instance_state(host) == "terminated", GONE_LIMIT, lambda: "not yet")


def test_the_commands_on_the_controller() -> None:
    typed = 0
    with Lab(LabSettings(name="manual", release="bookworm", delays=QUICK_DELAYS)) as lab:
        pair = Pair(lab)
        pair.install()
        for page, place, line in manual.commands():
            if place not in ("on-controller", "on-controller-alone"):
                continue
            if place == "on-controller-alone":
                pair.set_variables({"provision_system": SYSTEMS["trixie"]})
                end_with_its_group(pair, pair.holder)
            played = lab.operator.run(
                ["bash", "-c", line.replace("@pair.yml", f"@{lab.pair_file}")], timeout=LIMIT, check=False
            )
            assert played.returncode == 0, f"{page}: {line}\n{played.stdout[-3000:]}"
            pair.wait_sound()
            typed += 1
        assert typed >= 8
        versions = [pair.run(host, "cat", "/etc/debian_version")[:2] for host in (pair.holder, pair.standby)]
        assert versions == ["12", "13"]
        lab.switch_over(pair.standby, time.monotonic() + LIMIT)
        pair.wait_sound()

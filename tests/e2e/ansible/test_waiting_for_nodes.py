# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test `site` with nodes that reboot at the end of their user data, refuse the SSH key, or are stopped."""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from lab.lab import QUICK_DELAYS, Lab, LabSettings
from lab.pair import Pair
from tests.support.e2e.names import lab_name

# Records the first boot, and then outlasts the first SSH login.
SCRIPT = "cat /proc/sys/kernel/random/boot_id >/var/tmp/first-boot; sleep 30"
REBOOTS = {
    "reboot": f"#!/bin/sh\n{SCRIPT}\nreboot\n",
    "power_state": f"#cloud-config\nruncmd: ['{SCRIPT}']\npower_state: {{mode: reboot, condition: sleep 5}}\n",
    "scheduled": f"#!/bin/sh\n{SCRIPT}\nshutdown -r +1\n",
}


@contextmanager
def deployed(user_data: str) -> Iterator[Pair]:
    with Lab(LabSettings(name=lab_name("wait"), delays=QUICK_DELAYS)) as lab:
        pair = Pair(lab)
        pair.install()
        pair.set_variables({"provision_user_data": user_data})
        pair.playbook("site")
        yield pair


@pytest.mark.parametrize("how", REBOOTS)
def test_the_first_site_waits_for_a_reboot(how: str) -> None:
    with deployed(REBOOTS[how]) as pair:
        for instance in pair.lab.pair():
            assert pair.run(instance, "cat", "/var/tmp/first-boot") != pair.boot_id(instance)


def test_a_wrong_key_and_a_stopped_instance_are_named(tmp_path: Path) -> None:
    with deployed("") as pair:
        key = tmp_path / "colleague"
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], timeout=60, check=True)
        own_connection = "--ssh-common-args=-o ControlPath=none"  # the last run's would still be logged in
        refused = pair.playbook("site", "--private-key", str(key), own_connection, check=False)
        assert refused.output.count("but refuses your SSH key") >= 2, refused.tail()
        assert "security group allow" not in refused.output
        for instance in pair.lab.pair():
            assert "drop connection" not in pair.run(instance, "journalctl", "--unit", "ssh")

        active, standby = pair.name(pair.holder), pair.name(pair.standby)
        pair.lab.stop_instance(pair.standby)
        preview = " ".join(pair.playbook("site", "--check", "-e", "cluster_monitor_interval=7").output.split())
        assert f"would start {standby}, which is stopped" in preview
        assert f"{standby} is stopped, so the preview leaves out" in preview
        assert f"changed: [{active}]" in preview

        pair.playbook("site")
        assert "is stopped" not in pair.playbook("site", "--check").output

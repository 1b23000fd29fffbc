# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a failed script of the user data is a lasting warning, and blocks nothing."""

from __future__ import annotations

import re

from lab.benchmark.replacements import terminate
from lab.cluster import wait_for
from lab.services import Services
from tests.support.e2e.pair_under_test import PairUnderTest

BOOT_SECONDS = 180.0
INSTANCE_DIR = "/var/lib/cloud/instance"
# The shared cluster has no user data. This makes cloud-init run a script in the next boot, as it does in the first.
ADD_FAILING_SCRIPT = f"""printf '#!/bin/sh\\nexit 1\\n' >{INSTANCE_DIR}/scripts/part-001
chmod +x {INSTANCE_DIR}/scripts/part-001
rm {INSTANCE_DIR}/sem/config_scripts_user"""
FAILED = "cloud-init has failed in scripts_user"


def reboot(pair: PairUnderTest, instance: str) -> None:
    """Reboot a node, and wait until cloud-init has finished."""
    host = pair.lab.hosts[instance]
    before = (host.state / "boot_id").read_text()
    pair.lab.ec2.reboot_instances(InstanceIds=[instance])
    wait_for("it boots", lambda: (host.state / "boot_id").read_text() != before, BOOT_SECONDS, lambda: "not yet")
    Services(pair).wait_settled()
    host.wait_running(BOOT_SECONDS, allow_degraded=True)


def problems(pair: PairUnderTest, instance: str) -> list[dict[str, str]]:
    """Return the node's problems with cloud-init, once it has recorded this boot's result."""

    def state() -> str:
        return pair.run(instance, "systemctl", "is-active", "evernat-cloud-init.service", check=False)

    wait_for("the result is recorded", lambda: state() == "active\n", BOOT_SECONDS, state)
    return [each for each in Services(pair).said(instance)["troubles"] if each["kind"] == "cloud-init"]


def test_a_failure_is_reported_after_a_reboot_until_it_is_cleared(pair: PairUnderTest) -> None:
    """The script fails before the node records results, as with user data that ends with a reboot."""
    instance = pair.standby
    assert problems(pair, instance) == []
    pair.run(instance, "sh", "-ec", f"{ADD_FAILING_SCRIPT}\nrm {INSTANCE_DIR}/evernat-log-read")
    pair.run(instance, "systemctl", "disable", "evernat-cloud-init.path")
    reboot(pair, instance)
    pair.run(instance, "systemctl", "enable", "evernat-cloud-init.path")
    reboot(pair, instance)
    assert "status: done" in pair.run(instance, "cloud-init", "status", check=False)

    [problem] = problems(pair, instance)
    assert (problem["level"], FAILED in problem["text"]) == ("warning", True)
    assert re.search(r'kind="cloud-init",level="warning"} 1', pair.run(instance, "evernat", "metrics"))
    assert FAILED in " ".join(pair.playbook("verify").output.split())
    pair.playbook("switchover", "-e", f"switchover_from={pair.name(pair.holder)}")
    assert pair.holder == instance

    [command] = re.findall(r"run (rm \S+)", problem["remedy"])
    pair.run(instance, *command.split())
    assert problems(pair, instance) == []


def test_a_replacement_does_not_inherit_the_failure_from_its_image(pair: PairUnderTest) -> None:
    instance, peer = pair.standby, pair.holder
    pair.run(instance, "sh", "-ec", f"{ADD_FAILING_SCRIPT}\ntouch /etc/needs-a-new-image")
    reboot(pair, instance)
    assert len(problems(pair, instance)) == 1
    pair.playbook("site")

    terminate(Services(pair), [instance])
    replacement = pair.lab.peer(peer)
    pair.run(replacement, "test", "-s", f"/var/lib/cloud/instances/{instance}/evernat-failed")
    assert problems(pair, replacement) == []

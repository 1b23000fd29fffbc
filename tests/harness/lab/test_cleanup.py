# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the lab cleans up its resources, even after a run is killed."""

from __future__ import annotations

import sys
from pathlib import Path

from lab.child import Child
from lab.hosts.wait import wait_until
from lab.lab import RUN, Lab, LabSettings, purge
from tests.support.e2e.names import lab_name

HALF_WAY = """
import sys, time
from lab.lab import Lab, LabSettings
lab = Lab(LabSettings(name=sys.argv[1]))
lab.up()
image = lab.ec2.describe_images(Filters=[{"Name": "name", "Values": ["debian-13-amd64-*"]}])["Images"][0]["ImageId"]
subnet = lab.account.public_subnet_id
lab.ec2.run_instances(ImageId=image, InstanceType="t3.small", MinCount=2, MaxCount=2, SubnetId=subnet, KeyName="lab")
while not all(host.is_on() for host in lab.hosts.values()) or len(lab.hosts) < 2:
    time.sleep(0.1)
print("two hosts are on", flush=True)
time.sleep(300)
"""


def traces(name: str) -> list[str]:
    """Namespaces, mounts, cgroups, processes and folders that carry a lab's name."""
    found = [str(path) for root in ("/run/netns", "/etc/netns") for path in Path(root).glob(f"evernat-{name}-*")]
    found += [line for line in Path("/proc/self/mounts").read_text().splitlines() if f"/{name}/" in line]
    found += [str(path) for path in Path("/sys/fs/cgroup").rglob(f"*{name}*")]
    found += [str(path) for path in RUN.glob(name)]
    for process in Path("/proc").glob("[0-9]*"):
        try:
            command = (process / "cmdline").read_bytes().replace(b"\0", b" ").decode(errors="replace")
        except OSError:
            continue
        if f"/{name}/" in command or f"evernat-{name}-" in command:
            found.append(f"process {process.name}: {command}")
    return found


def test_leftovers_of_a_killed_run_are_removed_and_the_next_run_starts() -> None:
    name = lab_name("kill")
    try:
        with Child([sys.executable, "-c", HALF_WAY, name]) as run:
            assert run.line(300) == "two hosts are on"  # the image may have to be built
            assert traces(name) != []
            run.kill()
        with Lab(LabSettings(name=name)) as lab:
            assert lab.account.vpc_id in lab.aws.snapshot().vpcs
    finally:
        purge(name)
    wait_until("nothing is left", lambda: not traces(name), 10, lambda: str(traces(name)))

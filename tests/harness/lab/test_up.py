# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that lab/up can always be repeated and keeps the journals, as Molecule needs it."""

import os
import signal
import subprocess
import sys

from lab import ROOT, up
from lab.aws.settings import DEBIAN_13_AMI
from lab.hosts.wait import wait_until
from lab.lab import OUT, RUN
from tests.support.e2e.names import lab_name

LAUNCH = f"""
import boto3
ec2 = boto3.client("ec2")
subnet = ec2.describe_subnets(Filters=[dict(Name="tag:Name", Values=["public"])])["Subnets"][0]["SubnetId"]
options = dict(InstanceType="t3.small", MinCount=1, MaxCount=1, SubnetId=subnet)
launched = ec2.run_instances(ImageId="{DEBIAN_13_AMI}", **options)
print(launched["Instances"][0]["InstanceId"])
"""


def lab_up(name, option):
    argv = [sys.executable, "-m", "lab.up", "--name", name, option]
    return subprocess.run(argv, cwd=ROOT, check=True, capture_output=True, text=True, timeout=1800).stdout


def test_the_journals_outlive_the_lab():
    name = lab_name("journals")
    try:
        lab_up(name, "--detach")
        instance = subprocess.check_output(
            [RUN / name / "operator", "python3", "-c", LAUNCH], text=True, timeout=300
        ).strip()
        wait_until(
            "cloud-init has run", lambda: [*(RUN / name).glob("hosts/*/upper/var/lib/cloud/data/result.json")], 300, str
        )
    finally:
        output = lab_up(name, "--down")
    assert str(OUT / name) in output
    folder = max((OUT / name).iterdir())
    assert "cloud-init" in (folder / f"{instance}.log").read_text()
    assert "RunInstances" in (folder / "calls.log").read_text()


def test_a_detached_lab_can_be_started_and_ended_in_any_state():
    name = lab_name("up")

    def command(option):
        return lab_up(name, option)

    def kill():
        os.kill(up.running_pid(name), signal.SIGKILL)
        wait_until("the lab has died", lambda: not up.running_pid(name), 60, str)

    try:
        command("--detach")
        assert "running already" in command("--detach")
        kill()
        assert "running already" not in command("--detach")
        listing = [RUN / name / "bin/ansible-galaxy", "collection", "list"]
        environment = {**os.environ, "ANSIBLE_HOME": "/nonexistent"}
        assert "evernat.aws" in subprocess.check_output(
            listing, env=environment, stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT, text=True, timeout=300
        )
        kill()
    finally:
        command("--down")
    assert [*RUN.glob(f"{name}*")] == []
    command("--down")

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the acceptance command as a user does, under its documented IAM policies, and list an account's resources."""

from __future__ import annotations

import json
import re
import subprocess
import sys
import threading
from contextlib import contextmanager

from lab import ROOT
from lab.operator import amazon_tarball, install_tarballs
from tests.support.terraform import tofu

RUN_SECONDS = 5400.0
POLICY_FILES = ("playbooks/operator-policy.json", "playbooks/bypass-policy.json", "tools/acceptance/policy.json")


def policies(*more_files):
    return [(ROOT / name).read_text() for name in (*POLICY_FILES, *more_files)]


def user_credentials(client, tool):
    """Return the credentials of a new role with the policies that the manual names."""
    documents = policies("terraform/operator-policy.json") if tool == "terraform" else policies()
    return role_credentials(client, f"{tool}-user", documents)


def role_credentials(client, name, documents):
    """Create a role with these policies, and return its credentials as environment variables."""
    iam = client("iam")
    role = iam.create_role(RoleName=name, AssumeRolePolicyDocument=json.dumps({"Statement": []}))["Role"]
    for number, document in enumerate(documents):
        policy = iam.create_policy(PolicyName=f"{name}-{number}", PolicyDocument=document)["Policy"]
        iam.attach_role_policy(RoleName=role["RoleName"], PolicyArn=policy["Arn"])
    keys = client("sts").assume_role(RoleArn=role["Arn"], RoleSessionName="user", DurationSeconds=43200)["Credentials"]
    return {
        "AWS_ACCESS_KEY_ID": keys["AccessKeyId"],
        "AWS_SECRET_ACCESS_KEY": keys["SecretAccessKey"],
        "AWS_SESSION_TOKEN": keys["SessionToken"],
    }


@contextmanager
def renewable_session(user, folder):
    """Give the user credentials that botocore renews before each call. Yield a function after which that fails."""
    original, file = dict(user.environment), folder / "session.json"
    names = {
        "AccessKeyId": "AWS_ACCESS_KEY_ID",
        "SecretAccessKey": "AWS_SECRET_ACCESS_KEY",
        "SessionToken": "AWS_SESSION_TOKEN",
    }
    keys = {key: user.environment.pop(name) for key, name in names.items()}
    script = folder / "renew"
    script.write_text(f'#!/bin/sh\nsed "s/<END>/$(date -u -d "$(cat {folder}/life)" +%FT%TZ)/" {file}\n')
    script.chmod(0o755)
    file.write_text(json.dumps({"Version": 1, "Expiration": "<END>", **keys}))
    (folder / "life").write_text("5 minutes")
    (folder / "config").write_text(f"[default]\ncredential_process = {script}\n")
    user.environment["AWS_CONFIG_FILE"] = str(folder / "config")
    try:
        yield lambda: (folder / "life").write_text("5 minutes ago")
    finally:
        user.environment.clear()
        user.environment.update(original)


def add_load_balancer(client, region):
    """Create a VPC with a public load balancer, whose addresses EC2 lists among the Elastic IPs."""
    ec2 = client("ec2")
    vpc = ec2.create_vpc(CidrBlock="10.9.0.0/16")["Vpc"]["VpcId"]
    subnets = [
        ec2.create_subnet(VpcId=vpc, CidrBlock=f"10.9.{number}.0/24", AvailabilityZone=f"{region}{zone}")["Subnet"]
        for number, zone in enumerate("ab")
    ]
    ids = [each["SubnetId"] for each in subnets]
    client("elbv2").create_load_balancer(Name="shop", Subnets=ids, Scheme="internet-facing")
    assert any(each.get("ServiceManaged") for each in ec2.describe_addresses()["Addresses"])


def inventory(client):
    """Return everything in the account that has not been deleted, whatever its tags are."""
    ec2, iam = client("ec2"), client("iam")
    found = {
        "instances": [each for found in ec2.describe_instances()["Reservations"] for each in found["Instances"]],
        "images": ec2.describe_images(Owners=["self"])["Images"],
        "snapshots": ec2.describe_snapshots(OwnerIds=["self"])["Snapshots"],
        "groups": client("autoscaling").describe_auto_scaling_groups()["AutoScalingGroups"],
        "stacks": client("cloudformation").describe_stacks()["Stacks"],
        "alarms": [each["AlarmName"] for each in client("cloudwatch").describe_alarms()["MetricAlarms"]],
        "buckets": client("s3").list_buckets()["Buckets"],
        "roles": [
            (each["RoleName"], iam.list_role_policies(RoleName=each["RoleName"])["PolicyNames"])
            for each in iam.list_roles()["Roles"]
            if not each["Path"].startswith("/aws-service-role/")  # the manual says that these remain
        ],
        "profiles": [(each["Arn"], len(each["Roles"])) for each in iam.list_instance_profiles()["InstanceProfiles"]],
    }
    for kind in (
        "Addresses", "InternetGateways", "KeyPairs", "LaunchTemplates", "NatGateways", "NetworkInterfaces",
        "PlacementGroups", "RouteTables", "SecurityGroups", "Subnets", "Volumes", "Vpcs",
    ):  # fmt: skip
        found[kind] = getattr(ec2, "describe" + re.sub("[A-Z]", lambda match: f"_{match[0].lower()}", kind))()[kind]
    found["instances"] = [each for each in found["instances"] if each["State"]["Name"] != "terminated"]
    found["NatGateways"] = [each for each in found["NatGateways"] if each["State"] != "deleted"]
    return found


class User:
    """A user with a clone, amazon.aws and credentials. `prefix` enters the network namespace."""

    def __init__(self, folder, environment, prefix=()):
        install_tarballs(folder / "collections", [amazon_tarball()])
        self.folder, self.prefix = folder, list(prefix)
        self.environment = {
            **environment,
            "ANSIBLE_COLLECTIONS_PATH": str(folder / "collections"),
            "AWS_EC2_METADATA_DISABLED": "true",
            "TMPDIR": str(folder),
        }
        self.output = ""

    @contextmanager
    def with_opentofu(self, endpoint, region):
        """Put OpenTofu on the PATH, with a provider that has the user's credentials."""
        keys = {name: value for name, value in self.environment.items() if re.match("AWS_(ACCESS|SE)", name)}
        (self.folder / "bin").mkdir(exist_ok=True)
        (self.folder / "bin/terraform").symlink_to(tofu.install() / "bin/tofu")
        self.environment["PATH"] = f"{self.folder / 'bin'}:{self.environment['PATH']}"
        with tofu.tofu(self.folder, endpoint, region, credentials=keys) as runner:
            self.environment.update(runner.provider_variables())
            yield

    def start(self, *arguments):
        return subprocess.Popen(
            [*self.prefix, sys.executable, "-m", "tools.acceptance", *arguments], cwd=ROOT, env=self.environment,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
        )  # fmt: skip

    def run(self, *arguments, answer="", on_line=lambda process, line: None):
        """Run the command, and return its exit code."""
        self.output = ""
        with self.start(*arguments) as process:
            watchdog = threading.Timer(RUN_SECONDS, process.kill)
            watchdog.start()
            try:
                process.stdin.write(answer)
                process.stdin.close()
                for line in process.stdout:
                    self.output += line
                    print(line, end="", flush=True)
                    on_line(process, line)
            except BaseException:
                process.terminate()
                raise
            finally:
                watchdog.cancel()
        return process.returncode

    def test(self, tool, *arguments, **options):
        return self.run(tool, "--output", str(self.folder), *arguments, **{"answer": "yes\n", **options})

    def play(self, workspace, playbook, variables):
        """Run a playbook with the collection and the SSH key that a killed run has left in its directory."""
        paths = f"{workspace}/collections:{self.environment['ANSIBLE_COLLECTIONS_PATH']}"
        more = {"ANSIBLE_COLLECTIONS_PATH": paths, "ANSIBLE_PRIVATE_KEY_FILE": str(workspace / "key")}
        argv = ["ansible-playbook", playbook, "-e", json.dumps(variables)]
        subprocess.run(
            argv, env={**self.environment, **more}, stdin=subprocess.DEVNULL, check=True, timeout=RUN_SECONDS
        )

    def cleanup_arguments(self):
        """Return the arguments of the cleanup command that the last run printed."""
        return re.search(r"python3 -m tools.acceptance (cleanup .*)", self.output)[1].split()

    def report(self):
        """Return the text and the data of the last run's report."""
        path = self.folder / self.cleanup_arguments()[1]
        return path.with_suffix(".md").read_text(), json.loads(path.with_suffix(".json").read_text())

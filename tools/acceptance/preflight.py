# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the obstacles to an acceptance run before it creates anything. Each message ends with the fix."""

from __future__ import annotations

import contextlib
import os
import re
import shutil
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

import boto3
import botocore.session
from botocore.exceptions import ClientError
from botocore.utils import parse_timestamp

from tools.acceptance import network
from tools.acceptance.account import AWS_ERRORS, Account, Failure, code_of, explain, filters
from tools.acceptance.deployers import terraform_program
from tools.acceptance.workspace import CLONE, Workspace
from tools.assess import count_against_quota

ELASTIC_IPS = 4  # one for each node, the egress IP, and one for the trial or the bypass
INSTANCES_OF_NODE_TYPE = 4  # the nodes, and the trial's client and server
DEFAULT_VCPUS = 2  # of the web client, and of both tools' default types
SESSION_MINUTES = 120  # the estimate for a run, and time for a slow cleanup
ELASTIC_IP_QUOTA, VCPU_QUOTA, VPC_QUOTA = ("ec2", "L-0263D0A3"), ("ec2", "L-1216C47A"), ("vpc", "L-F678F1CE")
STANDARD_FAMILY = re.compile(r"(?!dl|hpc|inf|mac|trn)[acdhimrtz]")  # the instance types that VCPU_QUOTA covers
# Where the product defines the oldest version of each tool: the file, and a pattern.
MINIMUM_VERSIONS = {
    "ansible-core": ("meta/runtime.yml", r'requires_ansible: ">=([\d.]+)'),
    "boto3": ("meta/ee-requirements.txt", r"boto3>=([\d.]+)"),
    "terraform": ("terraform/versions.tf", r'required_version = ">= ([\d.]+)'),
}
UNKNOWN = "unknown"  # as a version
PIP_FIX = "In a virtualenv of Python 3.11 or later, run: pip install --upgrade ansible-core boto3"
SESSION_FIX = (
    "Use a profile that renews its credentials, such as one of IAM Identity Center, with --profile. Or export a session"
    f" of more than {SESSION_MINUTES} minutes: raise the role's maximum session duration, and the profile's"
    " duration_seconds."
)


@dataclass
class Findings:
    """`unchecked` has a line for each check that could not be made. A free amount of None is unknown."""

    obstacles: list[str] = field(default_factory=list)
    unchecked: list[str] = field(default_factory=list)
    versions: dict[str, str] = field(default_factory=dict)
    free_elastic_ips: int | None = None
    free_vcpus: int | None = None
    vcpus: int = (INSTANCES_OF_NODE_TYPE + 1) * DEFAULT_VCPUS


@dataclass
class Preflight:
    """The checks. They only read, and prepare the workspace."""

    account: Account
    workspace: Workspace
    tool: str
    node_types: list[str]
    output: Path
    found: Findings = field(default_factory=Findings)

    def check(self, name: str) -> Findings:
        """Make all checks for the run with this name. One that fails does not hide the others' findings."""
        checks: dict[str, Callable[[], Iterator[str]]] = {
            "The tools": self._tools,
            "The report's directory": self._output,
            "The credentials' remaining life": self._credentials,
            "The permissions": lambda: self._permissions(name),
            "The Elastic IP quota": self._elastic_ips,
            "The VPC quota": self._vpcs,
            "The instance types": lambda: _failure_of(network.choose_zone, self.account, self.node_types),
            "The vCPU quota": self._vcpus,
            "Debian's AMI": lambda: _failure_of(network.newest_debian, self.account),
            "VPC Block Public Access": self._public_access,
        }
        for subject, check in checks.items():
            try:
                self.found.obstacles.extend(check())
            except AWS_ERRORS as error:
                self.found.unchecked.append(f"{subject} could not be checked: {explain(error)}")
        return self.found

    # --- this machine

    def _tools(self) -> Iterator[str]:
        problems = [*self._ansible(), *self._terraform()]
        self.found.versions.update({"evernat.aws": self._release(), "boto3": boto3.__version__})
        problems += too_old("boto3", boto3.__version__, PIP_FIX)
        if not (shutil.which("ssh") and shutil.which("ssh-keygen")):
            problems.append("This needs ssh and ssh-keygen. Install OpenSSH's client.")
        for tool, version in self.found.versions.items():
            if version == UNKNOWN:
                self.found.unchecked.append(f"The version of {tool} could not be read. The test assumes that it works.")
        yield from problems
        if not problems:
            try:
                self.workspace.prepare()
            except Failure as error:
                yield f"The collection could not be installed. Check your access to Ansible Galaxy. {error}"

    def _ansible(self) -> Iterator[str]:
        if not (shutil.which("ansible-playbook") and shutil.which("ansible-galaxy")):
            yield f"This needs ansible-playbook. {PIP_FIX}"
            return
        try:
            output = self.workspace.run("ansible-playbook", "--version")
        except Failure as error:
            yield f"Ansible does not start. {PIP_FIX}\n{error}"
            return
        version = self.found.versions["ansible-core"] = _version(r"ansible-playbook \[core", output)
        yield from too_old("ansible-core", version, PIP_FIX)
        if python := re.search(r"^ *python version = .*\((/.+)\)$", output, re.MULTILINE):
            try:
                self.workspace.run(python[1], "-c", "import boto3")
            except Failure:
                yield f"Ansible's own Python, {python[1]}, lacks boto3. {PIP_FIX}"

    def _terraform(self) -> Iterator[str]:
        if self.tool != "terraform":
            return
        program, fix = terraform_program(), "Install a current release of Terraform or OpenTofu."
        try:
            version = _version("Terraform|OpenTofu", self.workspace.run(program, "version"))
        except (Failure, OSError) as error:
            yield f"This needs terraform or tofu. {fix}\n{error}"
            return
        self.found.versions[program] = version
        yield from too_old("terraform", version, fix)

    def _release(self) -> str:
        [release] = re.findall(r"^version: (\S+)", (CLONE / "galaxy.yml").read_text("utf-8"), re.MULTILINE)
        with contextlib.suppress(Failure, OSError):  # an archive has no commit
            release += f" ({self.workspace.run('git', '-C', str(CLONE), 'describe', '--always', '--dirty').strip()})"
        return str(release)

    def _output(self) -> Iterator[str]:
        path = self.output.absolute()
        existing = next(each for each in (path, *path.parents) if os.path.exists(each))
        if not (existing.is_dir() and os.access(existing, os.W_OK)):
            yield f"The report cannot be written to {self.output}. Choose another directory with --output."

    def _credentials(self) -> Iterator[str]:
        source = self.account.credential_source()
        if source == "assume-role" and "mfa_serial" in botocore.session.Session().get_scoped_config():
            yield f"Your profile asks for an MFA code, which Ansible and Terraform cannot do. {SESSION_FIX}"
        elif source == "env" and (end := os.environ.get("AWS_CREDENTIAL_EXPIRATION")):
            minutes = (parse_timestamp(end).timestamp() - time.time()) / 60
            if minutes < SESSION_MINUTES:
                yield f"Your credentials expire in {minutes:.0f} minutes, before the run could clean up. {SESSION_FIX}"
        elif self.account.has_static_session():
            self.found.unchecked.append(f"Your session's end is unknown. It must last {SESSION_MINUTES} minutes.")

    # --- the account

    def _permissions(self, name: str) -> Iterator[str]:
        try:
            self.account.ec2.create_vpc(CidrBlock=network.VPC_CIDR, DryRun=True, **self.account.tagged(name, "vpc"))
        except ClientError as error:
            if code_of(error) in ("UnauthorizedOperation", "TagPolicyViolation"):
                yield (
                    f"You may not create a VPC ({code_of(error)}). Attach the policies that docs/planning.md lists. If"
                    " your organization requires tags, pass each as --tag KEY=VALUE."
                )
            elif code_of(error) != "DryRunOperation":
                raise

    def _elastic_ips(self) -> Iterator[str]:
        ec2 = self.account.ec2
        [attribute] = ec2.describe_account_attributes(AttributeNames=["vpc-max-elastic-ips"])["AccountAttributes"]
        quota = int(attribute["AttributeValues"][0]["AttributeValue"])
        self.found.free_elastic_ips = quota - count_against_quota(ec2.describe_addresses()["Addresses"])
        yield from self._shortage(ELASTIC_IPS, "Elastic IPs", self.found.free_elastic_ips, quota, ELASTIC_IP_QUOTA)

    def _vpcs(self) -> Iterator[str]:
        quota = self._quota(VPC_QUOTA)
        owners = self.account.items("ec2", "describe_vpcs", "Vpcs[].OwnerId")  # a shared VPC counts for its owner
        used = owners.count(self.account.id)
        yield from self._shortage(1, "VPC", quota - used, quota, VPC_QUOTA)

    def _vcpus(self) -> Iterator[str]:
        largest = max(self._vcpus_by_type(self.node_types).values(), default=DEFAULT_VCPUS)
        self.found.vcpus = INSTANCES_OF_NODE_TYPE * largest + DEFAULT_VCPUS
        quota = self._quota(VCPU_QUOTA)
        self.found.free_vcpus = quota - self._used_vcpus()
        yield from self._shortage(self.found.vcpus, "On-Demand vCPUs", self.found.free_vcpus, quota, VCPU_QUOTA)

    def _used_vcpus(self) -> int:
        running = self.account.instances(instance_state_name=["pending", "running"])
        counted = [
            each["InstanceType"]
            for each in running
            if STANDARD_FAMILY.match(each["InstanceType"]) and not each.get("InstanceLifecycle")  # such as Spot
        ]
        vcpus = self._vcpus_by_type(counted) if counted else {}
        return sum(vcpus.get(name, DEFAULT_VCPUS) for name in counted)

    def _vcpus_by_type(self, names: list[str]) -> dict[str, int]:
        """Return the vCPUs of those types that exist in the Region."""
        wanted = filters(instance_type=sorted(set(names)))
        types = self.account.items("ec2", "describe_instance_types", "InstanceTypes", Filters=wanted)
        return {each["InstanceType"]: each["VCpuInfo"]["DefaultVCpus"] for each in types}

    def _public_access(self) -> Iterator[str]:
        if not hasattr(self.account.ec2, "describe_vpc_block_public_access_options"):
            self.found.unchecked.append("VPC Block Public Access could not be checked, because boto3 is too old.")
            return
        options = self.account.ec2.describe_vpc_block_public_access_options()["VpcBlockPublicAccessOptions"]
        if (mode := options["InternetGatewayBlockMode"]) != "off":
            yield (
                f"VPC Block Public Access ({mode}) would cut off the test's VPC, and the test creates no exclusion."
                " Use a Region or an account in which it is off."
            )

    def _quota(self, key: tuple[str, str]) -> int:
        service, code = key
        response = self.account.new_client("service-quotas").get_service_quota(ServiceCode=service, QuotaCode=code)
        return int(response["Quota"]["Value"])

    def _shortage(self, needed: int, what: str, free: int, quota: int, key: tuple[str, str]) -> Iterator[str]:
        if free < needed:
            region = self.account.region
            yield (
                f"The test needs {needed} {what}, and the quota in {region} leaves {max(free, 0)}. Choose another"
                f" Region with --region, or run: aws service-quotas request-service-quota-increase --region {region}"
                f" --service-code {key[0]} --quota-code {key[1]} --desired-value {quota - free + needed}"
            )


def too_old(tool: str, version: str, fix: str) -> list[str]:
    """Return a message if the product needs a later version of a tool."""
    path, pattern = MINIMUM_VERSIONS[tool]
    [minimum] = re.findall(pattern, (CLONE / path).read_text("utf-8"))
    if version == UNKNOWN or _numbers(version) >= _numbers(minimum):
        return []
    return [f"This needs {tool} {minimum} or later, and has found {version}. {fix}"]


def _failure_of(lookup: Callable[..., object], *arguments: object) -> Iterator[str]:
    try:
        lookup(*arguments)
    except Failure as error:
        yield str(error)


def _numbers(version: str) -> list[int]:
    return [int(each) for each in re.findall(r"\d+", version)]


def _version(name: str, output: str) -> str:
    match = re.search(rf"^(?:{name}) v?(\d[\w.]+)", output, re.MULTILINE)
    return match[1] if match else UNKNOWN

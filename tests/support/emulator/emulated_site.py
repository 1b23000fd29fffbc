# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Set up an emulated account with a user's existing resources, run playbooks against it and inspect the result."""

from __future__ import annotations

import json
import threading
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

from lab import ROOT
from lab.account import FLOATING_ADDRESS, PRIVATE_CIDR, Account, make_account
from lab.aws import Aws, access
from lab.aws.calls import Call
from lab.aws.policy import names
from lab.operator import Operator, PlaybookRun

PROVISION = Path(__file__).parent / "provision.yml"
OPERATOR_POLICY = json.loads((ROOT / "playbooks" / "operator-policy.json").read_text())
TAG = "evernat:pair"
TAGGED = {
    "NetworkInterfaces": "NetworkInterfaceId",
    "SecurityGroups": "GroupId",
    "KeyPairs": "KeyPairId",
    "PlacementGroups": "GroupId",
    "Volumes": "VolumeId",
    "Vpcs": "VpcId",
    "Subnets": "SubnetId",
    "RouteTables": "RouteTableId",
    "InternetGateways": "InternetGatewayId",
}


class Egress(HTTPServer):
    """A fake checkip.amazonaws.com, which returns the caller's public address."""

    def __init__(self) -> None:
        self.seen = "192.0.2.50"
        super().__init__(("127.0.0.1", 0), Answer)
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Answer(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(f"{self.server.seen}\n".encode())

    def log_message(self, *arguments: Any) -> None:
        pass


class Site:
    """An emulated account with the prerequisites of a cluster, on which playbooks can run."""

    def __init__(self, aws: Aws, work: Path, public_key: str) -> None:
        host, port = aws.listen("127.0.0.1", 0)
        self.aws = aws
        self.work = work
        self.public_key = public_key
        self.endpoint = f"http://{host}:{port}"
        self.ec2 = self.client("ec2")
        self.iam = self.client("iam")
        reached = {**access.environment(self.endpoint, aws.settings.region), "AWS_EC2_METADATA_DISABLED": "true"}
        self.operator = Operator([], reached, work, work / "key", logs=work / "logs")
        self.egress = Egress()
        self.account: Account
        self.rights: set[str] = set()  # IAM actions that the playbooks have used

    def client(self, service: str, credentials: Mapping[str, str] | None = None) -> Any:
        """Return a boto3 client for the operator, or for an instance's `credentials` in the format of IMDS."""
        return access.client(service, self.endpoint, self.aws.settings.region, credentials)

    def fill(self) -> None:
        """Reset the account to a VPC, a public and a private subnet, and a key pair."""
        self.aws.reset()
        self.account = make_account(self.ec2, self.aws.settings.zone, self.public_key)

    def variables(self, **more: Any) -> dict[str, Any]:
        """Return the cluster's variables. `more` overrides them, and None removes one."""
        pair = {
            "provision_name": "nat",
            "provision_vpc_id": self.account.vpc_id,
            "provision_subnet_id": self.account.public_subnet_id,
            "provision_route_table_ids": [self.account.private_route_table_id],
            "provision_eni_ip": FLOATING_ADDRESS,
            "provision_client_cidrs": [PRIVATE_CIDR],
            "provision_admin_cidrs": ["192.0.2.50/32"],
            "provision_key_name": self.account.key_name,
            "verify_egress_url": f"http://127.0.0.1:{self.egress.server_port}",
            **more,
        }
        return {name: value for name, value in pair.items() if value is not None}

    def play(self, playbook: str, *arguments: str, check: bool = True, **more: Any) -> PlaybookRun:
        """Run a playbook, by name or path, with the cluster's variables."""
        mark = self.aws.calls.mark()
        try:
            return self.operator.playbook(
                playbook, "-e", json.dumps(self.variables(**more)), *arguments, check=check, timeout=900
            )
        finally:
            self.rights.update(*map(rights_for, self.aws.calls.since(mark)))

    @contextmanager
    def user_with(self, policy: Mapping[str, Any]) -> Iterator[None]:
        """Limit the playbooks in the block to the permissions of this IAM policy."""
        role = {"RoleName": "user"}
        made = self.iam.create_role(**role, AssumeRolePolicyDocument=json.dumps({"Statement": []}))["Role"]
        self.iam.put_role_policy(**role, PolicyName="rights", PolicyDocument=json.dumps(policy))
        session = self.client("sts").assume_role(RoleArn=made["Arn"], RoleSessionName="user")["Credentials"]
        before = dict(self.operator.environment)
        time.sleep(self.aws.settings.iam_delay)  # wait for IAM to propagate
        self.operator.environment.update(
            AWS_ACCESS_KEY_ID=session["AccessKeyId"],
            AWS_SECRET_ACCESS_KEY=session["SecretAccessKey"],
            AWS_SESSION_TOKEN=session["SessionToken"],
        )
        try:
            yield
        finally:
            self.operator.environment.clear()
            self.operator.environment.update(before)
            self.iam.delete_role_policy(**role, PolicyName="rights")
            self.iam.delete_role(**role)

    def rights_that_no_guide_names(self) -> list[str]:
        """Return the used IAM actions that the operator policy lacks. Only `user_with` also checks resources."""
        return sorted(right for right in self.rights if not names(OPERATOR_POLICY, right))

    def provision(self, *arguments: str, check: bool = True, **more: Any) -> PlaybookRun:
        return self.play(str(PROVISION), *arguments, check=check, **more)

    def writes(self, mark: int) -> list[str]:
        """Return the mutating actions since the mark."""
        return [call.action for call in self.aws.calls.mutating(mark)]

    def eni(self) -> dict[str, Any]:
        """Return the cluster's floating ENI."""
        wanted = [{"Name": f"tag:{TAG}", "Values": ["nat"]}]
        (found,) = self.ec2.describe_network_interfaces(Filters=wanted)["NetworkInterfaces"]
        return found

    def hosts(self) -> list[dict[str, Any]]:
        """Return the cluster's instances that are not terminated."""
        wanted = [
            {"Name": f"tag:{TAG}", "Values": ["nat"]},
            {"Name": "instance-state-name", "Values": ["pending", "running", "stopping", "stopped"]},
        ]
        reservations = self.ec2.describe_instances(Filters=wanted)["Reservations"]
        return [instance for reservation in reservations for instance in reservation["Instances"]]

    def elastic_ips(self) -> list[dict[str, Any]]:
        """Return the account's Elastic IPs, except those of the instances' primary ENIs."""
        found = self.ec2.describe_addresses()["Addresses"]
        return [each for each in found if not any(tag["Value"].endswith(" host") for tag in each.get("Tags", []))]

    def left_of_pair(self) -> list[str]:
        """Return the cluster's remaining resources, including Elastic IPs and IAM names, but no terminated instances.

        Query each resource type separately, because tags outlive their resources.
        """
        wanted = [{"Name": f"tag:{TAG}", "Values": ["nat"]}]
        left = [host["InstanceId"] for host in self.hosts()]
        for kind, key in TAGGED.items():
            words = "".join(f"_{letter.lower()}" if letter.isupper() else letter for letter in kind)
            left += [item[key] for item in getattr(self.ec2, f"describe{words}")(Filters=wanted)[kind]]
        left += [item["AllocationId"] for item in self.ec2.describe_addresses()["Addresses"]]
        left += [item["RoleName"] for item in self.iam.list_roles()["Roles"]]
        left += [item["InstanceProfileName"] for item in self.iam.list_instance_profiles()["InstanceProfiles"]]
        return sorted(left)


def rights_for(call: Call) -> set[str]:
    """Return the IAM actions that a call needs: its own, and those for tagging and passing a role."""
    right, parameters = f"{call.service}:{call.action}", " ".join(call.params)
    rights = {right}
    if "TagSpecification." in parameters:
        rights.add("ec2:CreateTags")
    if call.service == "iam" and "Tags.member." in parameters:
        rights.add(right.replace(":Create", ":Tag"))
    if "IamInstanceProfile." in parameters or call.action == "AddRoleToInstanceProfile":
        rights.add("iam:PassRole")
    return rights


def groups_of(site: Site) -> dict[str, dict[str, Any]]:
    wanted = [{"Name": f"tag:{TAG}", "Values": ["nat"]}]
    found = site.ec2.describe_security_groups(Filters=wanted)["SecurityGroups"]
    return {group["GroupName"]: group for group in found}


def rules(group: dict[str, Any]) -> set[tuple[Any, ...]]:
    return {
        (rule["IpProtocol"], rule.get("FromPort"), rule.get("ToPort"), source)
        for rule in group["IpPermissions"]
        for source in [
            *(item["CidrIp"] for item in rule["IpRanges"]),
            *(item["GroupId"] for item in rule["UserIdGroupPairs"]),
        ]
    }

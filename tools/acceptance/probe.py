# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The temporary resources and calls with which `questions.py` probes AWS."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from typing import Any

from botocore.exceptions import ClientError

from tools.acceptance.account import DENIED_CODES, METADATA_OPTIONS, Account, Failure, Json, TimedOut, code_of, filters
from tools.acceptance.network import SECOND_TYPE, SMALLEST_TYPE, Network

SUCCESS = "success"
NOT_ALLOWED_CODES = ("AccessDenied", "UnauthorizedOperation")  # as opposed to invalid credentials
FAILED_STATUSES = ("Failed", "Cancelled")
LAUNCH_ATTEMPTS = 3  # an account's first launch can fail while its service-linked role is new
# Errors about the account or the Region's capacity answer no question.
ACCOUNT_CODE = re.compile(
    r".*(Limit|Count)Exceeded|Throttling|Insufficient.*|PendingVerification|Blocked|OptInRequired|SpotMaxPriceTooLow"
    r"|ServiceLinkedRoleFailure|AuthFailure\..+"
)
# Auto Scaling reports them as text, without a code.
ACCOUNT_MESSAGE = re.compile(
    r"vCPU|quota|limit ?exceeded|(count|maximum number).* exceeded|reached the (limit|maximum)"
    r"|(sufficient|no spot).* capacity|Spot request price"
    r"|not authorized|access denied|authentication failure|service.linked role"
    r"|being verified|pending ?verification|account is .*blocked|Free Tier|KMS",
    re.IGNORECASE,
)


def outcome(call: Callable[[], object], may_be_denied: bool = False) -> str:
    """Return SUCCESS, or the error code of a call. Raise an error that is about the account."""
    try:
        call()
    except ClientError as error:
        code = code_of(error)
        if code in DENIED_CODES:
            is_answer = may_be_denied and code in NOT_ALLOWED_CODES
        else:
            is_answer = not (ACCOUNT_CODE.fullmatch(code) or ACCOUNT_MESSAGE.search(str(error)))
        if not is_answer:
            raise
        return code
    return SUCCESS


class Probe:
    """Creates the resources for one question. They have its name in their tags."""

    def __init__(self, account: Account, network: Network, name: str) -> None:
        self.account, self.network, self.name = account, network, name
        self.ec2, self.wait, self.once_visible = account.ec2, account.wait, account.once_visible
        self.services = {"autoscaling", "ec2"}  # where its resources are. Searching IAM is slow in a large account

    def tagged(self, *kinds: str) -> Json:
        return self.account.tagged(self.name, *kinds)

    def happens(self, condition: Callable[[], object]) -> bool:
        """Return whether the condition becomes true before the usual deadline."""
        try:
            return bool(self.wait(condition, "the answer"))
        except TimedOut:
            return False

    def new_eni(self) -> str:
        tags = self.tagged("network-interface")
        created = self.once_visible(self.ec2.create_network_interface, SubnetId=self.network.public_subnet, **tags)
        eni = str(created["NetworkInterface"]["NetworkInterfaceId"])
        self.once_visible(self.ec2.describe_network_interfaces, NetworkInterfaceIds=[eni])
        return eni

    def new_placement_group(self) -> Json:
        self.ec2.create_placement_group(GroupName=self.name, Strategy="spread", **self.tagged("placement-group"))
        return {"GroupName": self.name}

    def launch(self, eni: str, **more: Any) -> str:
        """Launch an instance with this primary ENI, and return its ID once it is running."""
        [instance] = self.once_visible(self.ec2.run_instances, **self.launch_data(eni), MinCount=1, MaxCount=1, **more)[
            "Instances"
        ]
        self.wait(lambda: self.state(instance["InstanceId"]) == "running", "an instance to start")
        return str(instance["InstanceId"])

    def launch_data(self, eni: str) -> Json:
        return {
            "ImageId": self.network.image,
            "InstanceType": SMALLEST_TYPE,
            "NetworkInterfaces": [{"DeviceIndex": 0, "NetworkInterfaceId": eni}],
            "MetadataOptions": METADATA_OPTIONS,
            **self.tagged("instance", "volume"),
        }

    def state(self, instance: str) -> str:
        return next((str(each["State"]["Name"]) for each in self.account.instances(instance_id=instance)), "")

    def role_client(self, service: str, *statements: Json) -> Any:
        """Return a client with the credentials of a new role that is allowed only these statements."""

        def policy(*allowed: Json) -> str:
            return json.dumps({"Version": "2012-10-17", "Statement": [{"Effect": "Allow", **s} for s in allowed]})

        def session() -> Any:
            try:
                return sts.assume_role(RoleArn=role["Role"]["Arn"], RoleSessionName=self.name)["Credentials"]
            except ClientError:  # IAM takes seconds to propagate
                return None

        self.services.add("iam")
        iam, sts = self.account.iam, self.account.clients["sts"]
        trust = policy({"Principal": {"AWS": sts.get_caller_identity()["Account"]}, "Action": "sts:AssumeRole"})
        tags = self.account.tag_list(self.name)
        role = iam.create_role(RoleName=self.name, AssumeRolePolicyDocument=trust, Tags=tags)
        iam.put_role_policy(RoleName=self.name, PolicyName="probe", PolicyDocument=policy(*statements))
        keys = self.wait(session, "permission to assume a new role (sts:AssumeRole)", 60)
        return self.account.new_client(
            service,
            aws_access_key_id=keys["AccessKeyId"],
            aws_secret_access_key=keys["SecretAccessKey"],
            aws_session_token=keys["SessionToken"],
        )

    def wait_until_allowed(self, call: Callable[[], object]) -> None:
        self.wait(lambda: outcome(call, may_be_denied=True) == SUCCESS, "a new IAM policy to apply", 120)


class Address:
    """A free Elastic IP, and two ENIs for it."""

    def __init__(self, probe: Probe) -> None:
        self._ec2 = probe.ec2
        self.enis = probe.new_eni(), probe.new_eni()
        self.id: str = self._ec2.allocate_address(Domain="vpc", **probe.tagged("elastic-ip"))["AllocationId"]
        probe.wait(self.describe, "a new Elastic IP")

    def describe(self) -> Json:
        return dict(next(iter(self._ec2.describe_addresses(Filters=filters(allocation_id=self.id))["Addresses"]), {}))

    def associate(self, eni: int, force: bool = False) -> str:
        parameters = {"AllocationId": self.id, "NetworkInterfaceId": self.enis[eni], "AllowReassociation": force}
        return str(self._ec2.associate_address(**parameters)["AssociationId"])


class Group:
    """An Auto Scaling group of one instance, without subnets. Its launch template names an existing ENI."""

    def __init__(self, probe: Probe, suffix: str = "group") -> None:
        self._probe, self.name, self.eni = probe, f"{probe.name}-{suffix}", probe.new_eni()

    def create_template(self, **data: Any) -> None:
        self._probe.once_visible(
            self._probe.ec2.create_launch_template, LaunchTemplateName=self.name,
            LaunchTemplateData={**self._probe.launch_data(self.eni), **data}, **self._probe.tagged("launch-template"),
        )  # fmt: skip

    def create(self, **more: Any) -> None:
        tags = [{**tag, "PropagateAtLaunch": False} for tag in self._probe.account.tag_list(self.name)]
        defaults = {"MinSize": 0, "MaxSize": 1, "DesiredCapacity": 1, "AvailabilityZones": [self._probe.network.zone]}
        source = {} if "MixedInstancesPolicy" in more else {"LaunchTemplate": self.template()}
        self.call("create_auto_scaling_group", **{**defaults, **source, **more}, Tags=tags)

    def start(self, **more: Any) -> None:
        self.create_template()
        self.create(**more)

    def template(self, version: str = "1") -> Json:
        return {"LaunchTemplateName": self.name, "Version": version}

    def mixed_policy(self, version: str = "1") -> Json:
        overrides = [{"InstanceType": SMALLEST_TYPE}, {"InstanceType": SECOND_TYPE}]
        return {"LaunchTemplate": {"LaunchTemplateSpecification": self.template(version), "Overrides": overrides}}

    def call(self, operation: str, **parameters: Any) -> Any:
        return getattr(self._probe.account.autoscaling, operation)(AutoScalingGroupName=self.name, **parameters)

    def describe(self) -> Json:
        found = self._probe.account.autoscaling.describe_auto_scaling_groups(AutoScalingGroupNames=[self.name])
        return dict(next(iter(found["AutoScalingGroups"]), {}))

    def member(self, state: str, other_than: str = "") -> str:
        """Return the ID of an instance in this lifecycle state, or an empty string."""
        members = [
            each["InstanceId"] for each in self.describe().get("Instances", ()) if each["LifecycleState"] == state
        ]
        return next((str(each) for each in members if each != other_than), "")

    def wait_for(self, state: str) -> str:
        return self._probe.wait(lambda: self.member(state), f"an instance of {self.name} to be {state}")

    def is_replaced(self, instance: str, state: str) -> bool:
        """Return whether another instance reaches this state. Raise Failure if the account prevents that."""
        if self._probe.happens(lambda: self.member(state, other_than=instance)):
            return True
        self._launch_failure()
        return False

    def first_launch(self, **more: Any) -> str:
        """Create the group. Return SUCCESS if it launches an instance with its ENI, or else AWS's reason."""
        if (created := outcome(lambda: self.create(**more))) != SUCCESS:
            return created
        self._probe.happens(lambda: self.member("InService") or len(self._failures()) >= LAUNCH_ATTEMPTS)
        if not self.member("InService") and (reason := self._launch_failure()):
            return reason
        instance_id = self.wait_for("InService")
        [instance] = self._probe.wait(lambda: self._probe.account.instances(instance_id=instance_id), "a new instance")
        return SUCCESS if instance["NetworkInterfaces"][0]["NetworkInterfaceId"] == self.eni else "another ENI"

    def _launch_failure(self) -> str:
        """Return why the latest launch has failed, or an empty string. Raise Failure if the account is the cause."""
        reason = next(iter(self._failures()), "")
        if ACCOUNT_MESSAGE.search(reason):
            raise Failure(reason)
        return reason

    def _failures(self) -> list[str]:
        activities = self.call("describe_scaling_activities")["Activities"]  # the newest first
        return [each.get("StatusMessage", "") for each in activities if each["StatusCode"] in FAILED_STATUSES]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The EC2, Auto Scaling and CloudFormation calls that a NAT instance needs to apply Terraform's configuration."""

from __future__ import annotations

import json
from datetime import datetime
from http.client import HTTPSConnection
from typing import Any
from urllib.parse import urlsplit
from xml.etree.ElementTree import Element

from _evernat_core.api import ApiError
from evernat.aws import session
from evernat.aws.boto_format import from_xml
from evernat.aws.imds import Metadata
from evernat.resources.eip import association
from rollout.clients import Vpc
from rollout.model import Json, WaitCondition

API_TIMEOUT_SECONDS = 15.0
MAX_REASON_CHARS = 700  # CloudFormation shortens the reason of a stack event to about a thousand characters


class Cloud:
    """AWS API clients with this instance's credentials. Each method raises ApiError or OSError."""

    def __init__(self, region: str, instance_id: str) -> None:
        metadata = Metadata()
        self._instance_id = instance_id
        self._ec2 = session.ec2_client(region, metadata=metadata)
        self._autoscaling = session.service_client("autoscaling", region, metadata)
        self._cloudformation = session.service_client("cloudformation", region, metadata)

    def vpc(self, vpc_id: str) -> Vpc:
        return Vpc(
            self._describe("DescribeRouteTables", "routeTableSet", "vpc-id", vpc_id),
            self._describe("DescribeSubnets", "subnetSet", "vpc-id", vpc_id),
        )

    def addresses_on(self, interface_id: str) -> list[Json]:
        """Return the Elastic IPs that are associated with an ENI."""
        return self._describe("DescribeAddresses", "addressesSet", "network-interface-id", interface_id)

    def associate(self, allocation_id: str, interface_id: str, private_ip: str) -> None:
        """Associate an Elastic IP with a private address, replacing any Elastic IP that the address has."""
        self._ec2.ask(
            association.associate(allocation_id, interface_id, private_ip, from_other=True), API_TIMEOUT_SECONDS
        )

    def disassociate(self, association_id: str) -> None:
        self._ec2.ask({"Action": "DisassociateAddress", "AssociationId": association_id}, API_TIMEOUT_SECONDS)

    def replace_route(self, table_id: str, interface_id: str) -> None:
        self._ec2.ask(association.default_route("ReplaceRoute", table_id, interface_id), API_TIMEOUT_SECONDS)

    def membership(self) -> tuple[str, str]:
        """Return this instance's Auto Scaling group and its lifecycle state there. Both are empty without a group."""
        request = {"Action": "DescribeAutoScalingInstances", "InstanceIds.member.1": self._instance_id}
        found = next(iter(_members(self._autoscaling.ask(request, API_TIMEOUT_SECONDS), "AutoScalingInstances")), {})
        return found.get("AutoScalingGroupName", ""), found.get("LifecycleState", "")

    def group(self, name: str) -> Json:
        """Describe an Auto Scaling group. The result is empty if the group does not exist."""
        request = {"Action": "DescribeAutoScalingGroups", "AutoScalingGroupNames.member.1": name}
        return next(iter(_members(self._autoscaling.ask(request, API_TIMEOUT_SECONDS), "AutoScalingGroups")), {})

    def last_launch_error(self, group: str) -> str:
        request = {"Action": "DescribeScalingActivities", "AutoScalingGroupName": group, "MaxRecords": "3"}
        activities = _members(self._autoscaling.ask(request, API_TIMEOUT_SECONDS), "Activities")
        if activities and activities[0].get("StatusCode") in ("PreInService", "MidLifecycleAction"):
            # A retry has launched an instance. Abandoned launches, which are "Cancelled", still matter.
            activities = [each for each in activities if each.get("StatusCode") != "Failed"]
        return next((str(each["StatusMessage"]) for each in activities if each.get("StatusMessage")), "")

    def complete_launch(self, group: str, hook: str) -> None:
        self._lifecycle("CompleteLifecycleAction", group, hook, LifecycleActionResult="CONTINUE")

    def extend_launch(self, group: str, hook: str) -> None:
        self._lifecycle("RecordLifecycleActionHeartbeat", group, hook)

    def terminate(self) -> None:
        """Have Auto Scaling replace this instance."""
        request = {"InstanceId": self._instance_id, "ShouldDecrementDesiredCapacity": "false"}
        self._autoscaling.ask({"Action": "TerminateInstanceInAutoScalingGroup", **request}, API_TIMEOUT_SECONDS)

    def wait_condition(self, stack: str) -> WaitCondition | None:
        """Return the wait condition of a stack, or None while there is none."""
        try:
            response = self._cloudformation.ask(
                {"Action": "DescribeStackResources", "StackName": stack}, API_TIMEOUT_SECONDS
            )
        except ApiError as error:
            if error.code != "ValidationError":  # the stack does not exist
                raise
            return None
        by_type = {each["ResourceType"].rpartition("::")[2]: each for each in _members(response, "StackResources")}
        condition, url = by_type.get("WaitCondition"), by_type.get("WaitConditionHandle", {}).get("PhysicalResourceId")
        if not condition or not url:
            return None
        status = condition["ResourceStatus"]
        since = datetime.fromisoformat(condition["Timestamp"].replace("Z", "+00:00")).timestamp()
        return WaitCondition(
            condition["StackId"], status == "CREATE_IN_PROGRESS", status == "CREATE_FAILED", url, since
        )

    def signal(self, wait: WaitCondition, host: str, problem: str = "") -> None:
        """Signal success, or a failure whose reason Terraform prints."""
        reason = " ".join(problem.split())[:MAX_REASON_CHARS] or "ready"
        body = {"Status": "FAILURE" if problem else "SUCCESS", "Reason": reason, "UniqueId": host, "Data": reason[:100]}
        url = urlsplit(wait.url)
        server = HTTPSConnection(
            url.netloc, timeout=API_TIMEOUT_SECONDS
        )  # urllib adds a Content-Type, which is not signed
        try:
            server.request("PUT", f"{url.path}?{url.query}", json.dumps(body).encode())
            response = server.getresponse()
            if response.status != 200:
                raise OSError(f"the wait condition refused the signal: {response.status}, {response.read(500)!r}")
        finally:
            server.close()

    def _lifecycle(self, action: str, group: str, hook: str, **more: str) -> None:
        request = {"AutoScalingGroupName": group, "LifecycleHookName": hook, "InstanceId": self._instance_id}
        self._autoscaling.ask({"Action": action, **request, **more}, API_TIMEOUT_SECONDS)

    def _describe(self, action: str, result: str, name: str, value: str) -> list[Json]:
        request, found = {"Action": action, "Filter.1.Name": name, "Filter.1.Value.1": value}, []
        while True:
            response = self._ec2.ask(request, API_TIMEOUT_SECONDS)
            found += [from_xml(item) for item in response.iterfind(f"./{{*}}{result}/{{*}}item")]
            token = response.findtext("./{*}nextToken")
            if not token:
                return found
            request["NextToken"] = token


def _members(response: Element, name: str) -> list[Json]:
    return [_parse_query_xml(member) for member in response.iterfind(f"./*/{{*}}{name}/{{*}}member")]


def _parse_query_xml(element: Element) -> Any:
    """Convert XML of the Query protocol to lists, dictionaries and strings."""
    children = [(child.tag.rpartition("}")[2], _parse_query_xml(child)) for child in element]
    if not children:
        return (element.text or "").strip()
    return [value for _name, value in children] if children[0][0] == "member" else dict(children)

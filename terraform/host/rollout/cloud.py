# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The EC2, Auto Scaling and CloudFormation calls that a NAT instance needs to apply Terraform's configuration."""

from __future__ import annotations

import json
import random
import time
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from typing import Any
from xml.etree.ElementTree import Element

from _evernat_core import bypass
from _evernat_core.api import ApiError, MonotonicClock, backoff, retry_api_call
from evernat.aws import session
from evernat.aws.boto_format import from_xml
from evernat.aws.ec2 import Ec2
from evernat.aws.filters import all_pages, filtered_call
from evernat.aws.http_client import HttpClient
from evernat.aws.imds import Metadata
from evernat.resources.eip import association, routes
from rollout.clients import Route, Vpc
from rollout.cutover import Move
from rollout.errors import calling
from rollout.model import Json, WaitCondition

API_TIMEOUT_SECONDS = 15.0
CUTOVER_RETRY_SECONDS = 60.0  # clients may have no NAT between the calls of a cutover, so these are retried at once
CUTOVER_THREADS = 16
MAX_REASON_CHARS = 700  # CloudFormation shortens the reason of a stack event to about a thousand characters


class Cloud:
    """AWS API clients with this instance's credentials. Each method raises ServiceError."""

    def __init__(self, region: str, instance_id: str) -> None:
        metadata = Metadata()
        self._region, self._instance_id = region, instance_id
        self._ec2 = session.ec2_client(region, metadata=metadata)
        self._autoscaling = session.service_client("autoscaling", region, metadata)
        self._cloudformation = session.service_client("cloudformation", region, metadata)

    def vpc(self, vpc_id: str) -> Vpc:
        return Vpc(self.route_tables(vpc_id), self.subnets(vpc_id))

    def route_tables(self, vpc_id: str) -> list[Json]:
        return self._describe("DescribeRouteTables", "routeTableSet", {"vpc-id": [vpc_id]})

    def subnets(self, vpc_id: str) -> list[Json]:
        return self._describe("DescribeSubnets", "subnetSet", {"vpc-id": [vpc_id]})

    def addresses_on(self, interface_id: str) -> list[Json]:
        """Return the Elastic IPs that are associated with an ENI."""
        return self._describe("DescribeAddresses", "addressesSet", {"network-interface-id": [interface_id]})

    def is_bypassed(self, vpc_id: str, interface_ids: Iterable[str]) -> bool:
        """Return whether one of the cluster's ENIs has the tag of a bypass."""
        filters = {"vpc-id": [vpc_id], "network-interface-id": sorted(interface_ids), "tag-key": [bypass.TAG]}
        return bool(self._describe("DescribeNetworkInterfaces", "networkInterfaceSet", filters))

    def holders(self, allocation_ids: Iterable[str]) -> dict[str, str]:
        """Return the private address of each Elastic IP, or "" for one that is free or not visible yet."""
        holders = dict.fromkeys(allocation_ids, "")
        found = self._describe("DescribeAddresses", "addressesSet", {"allocation-id": [*holders]})
        return {**holders, **{each["AllocationId"]: each.get("PrivateIpAddress") or "" for each in found}}

    @calling("EC2")
    def cut_over(self, moves: Sequence[Move]) -> None:
        """Move addresses and routes, unless a dry run fails. Routes never change before their address is in place."""
        for request in (each for move in moves for each in (*_address_calls(move), *_route_calls(move))):
            self._ec2.dry_run(request, API_TIMEOUT_SECONDS)

        def run(move: Move) -> None:
            self._write_all(_address_calls(move))
            self._write_all(_route_calls(move))

        # Clients of a zone that has its address leave the old NAT while that still works.
        self._write_all([call for move in moves if not move.allocation_id for call in _route_calls(move)])
        with ThreadPoolExecutor(CUTOVER_THREADS) as pool:
            list(pool.map(run, [move for move in moves if move.allocation_id]))

    @calling("EC2")
    def disassociate(self, association_id: str) -> None:
        try:
            self._ec2.ask({"Action": "DisassociateAddress", "AssociationId": association_id}, API_TIMEOUT_SECONDS)
        except ApiError as error:
            if error.code != "InvalidAssociationID.NotFound":  # a stale read has shown an association that has ended
                raise

    @calling("EC2")
    def replace_route(self, route: Route, interface_id: str) -> None:
        self._ec2.ask(_route_call(route, interface_id), API_TIMEOUT_SECONDS)

    @calling("Auto Scaling")
    def membership(self) -> tuple[str, str]:
        """Return this instance's Auto Scaling group and its lifecycle state there. Both are empty without a group."""
        request = {"Action": "DescribeAutoScalingInstances", "InstanceIds.member.1": self._instance_id}
        found = next(iter(_members(self._autoscaling.ask(request, API_TIMEOUT_SECONDS), "AutoScalingInstances")), {})
        return found.get("AutoScalingGroupName", ""), found.get("LifecycleState", "")

    @calling("Auto Scaling")
    def group(self, name: str) -> Json:
        """Describe an Auto Scaling group. The result is empty if the group does not exist."""
        request = {"Action": "DescribeAutoScalingGroups", "AutoScalingGroupNames.member.1": name}
        return next(iter(_members(self._autoscaling.ask(request, API_TIMEOUT_SECONDS), "AutoScalingGroups")), {})

    @calling("Auto Scaling")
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

    @calling("Auto Scaling")
    def terminate(self) -> None:
        """Have Auto Scaling replace this instance."""
        request = {"InstanceId": self._instance_id, "ShouldDecrementDesiredCapacity": "false"}
        self._autoscaling.ask({"Action": "TerminateInstanceInAutoScalingGroup", **request}, API_TIMEOUT_SECONDS)

    @calling("CloudFormation")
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
        since = datetime.fromisoformat(condition["Timestamp"]).timestamp()
        return WaitCondition(
            condition["StackId"], status == "CREATE_IN_PROGRESS", status == "CREATE_FAILED", url, since
        )

    @calling("CloudFormation")
    def delete_stack(self, stack_id: str) -> None:
        self._cloudformation.ask({"Action": "DeleteStack", "StackName": stack_id}, API_TIMEOUT_SECONDS)

    @calling("CloudFormation")
    def signal(self, wait: WaitCondition, host: str, problem: str = "") -> None:
        """Signal success, or a failure whose reason Terraform prints."""
        reason = " ".join(problem.split())[:MAX_REASON_CHARS] or "ready"
        body = {"Status": "FAILURE" if problem else "SUCCESS", "Reason": reason, "UniqueId": host, "Data": reason[:100]}
        server = HttpClient(wait.url, "the wait condition")
        try:  # a Content-Type would invalidate the URL's signature
            response = server.request("PUT", server.target, {}, json.dumps(body).encode(), API_TIMEOUT_SECONDS)
            if response.status != 200:
                raise OSError(f"the wait condition refused the signal: {response.status}, {response.body[:500]!r}")
        finally:
            server.close()

    @calling("Auto Scaling")
    def _lifecycle(self, action: str, group: str, hook: str, **more: str) -> None:
        request = {"AutoScalingGroupName": group, "LifecycleHookName": hook, "InstanceId": self._instance_id}
        self._autoscaling.ask({"Action": action, **request, **more}, API_TIMEOUT_SECONDS)

    def _write_all(self, requests: Sequence[Mapping[str, str]]) -> None:
        """Make idempotent EC2 calls concurrently. One that fails does not cancel the others."""
        with ThreadPoolExecutor(CUTOVER_THREADS) as pool:
            results = [pool.submit(_write, session.ec2_client(self._region), request) for request in requests]
        for result in results:
            result.result()

    @calling("EC2")
    def _describe(self, action: str, result: str, filters: Mapping[str, Sequence[str]]) -> list[Json]:
        response = all_pages(lambda each: self._ec2.ask(each, API_TIMEOUT_SECONDS), filtered_call(action, filters))
        return [from_xml(item) for item in response.iterfind(f"./{{*}}{result}/{{*}}item")]


def _address_calls(move: Move) -> list[Mapping[str, str]]:
    """Return the call that takes the address from its holder, and displaces any other one, if that is needed."""
    call = association.associate(move.allocation_id, move.interface_id, move.private_ip, from_other=True)
    return [call] if move.allocation_id else []


def _route_calls(move: Move) -> list[Mapping[str, str]]:
    return [_route_call(route, move.interface_id) for route in move.routes]


def _route_call(route: Route, interface_id: str) -> Mapping[str, str]:
    return routes.write(routes.Route(route.table_id, route.destination), interface_id)


def _write(ec2: Ec2, request: Mapping[str, str]) -> None:
    until, rng = time.monotonic() + CUTOVER_RETRY_SECONDS, random.Random()
    retry_api_call(
        lambda: ec2.ask(request, API_TIMEOUT_SECONDS), MonotonicClock(), until, lambda times: backoff(times, rng)
    )


def _members(response: Element, name: str) -> list[Json]:
    return [_parse_query_xml(member) for member in response.iterfind(f"./*/{{*}}{name}/{{*}}member")]


def _parse_query_xml(element: Element) -> Any:
    """Convert XML of the Query protocol to lists, dictionaries and strings."""
    children = [(child.tag.rpartition("}")[2], _parse_query_xml(child)) for child in element]
    if not children:
        return (element.text or "").strip()
    return [value for _name, value in children] if children[0][0] == "member" else dict(children)

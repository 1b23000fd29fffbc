# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""EC2 through boto3 and amazon.aws, under one deadline. This module util is PRIVATE to the collection.

All that the collection takes from amazon.aws is imported here. Errors are the engine's ApiError. amazon.aws's own
helpers retry for minutes and know no deadline, so calls go to the client without them and are retried here.
"""

from __future__ import annotations

import copy
import random
import threading
from collections.abc import Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable, Optional, TypeVar

try:
    import botocore.config
    import botocore.exceptions
    import botocore.parsers
except ImportError:
    pass  # AnsibleAWSModule says what is missing

from ansible.module_utils.common.dict_transformations import camel_dict_to_snake_dict
from ansible_collections.amazon.aws.plugins.module_utils.modules import AnsibleAWSModule
from ansible_collections.amazon.aws.plugins.module_utils.tagging import boto3_tag_list_to_ansible_dict
from ansible_collections.amazon.aws.plugins.module_utils.transformation import ansible_dict_to_boto3_filter_list
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import instances_in
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import (
    ApiError,
    Clock,
    MonotonicClock,
    answered,
    ask_again,
    backoff,
)
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.eni_plan import Attachment, Interface

CALL_TIMEOUT = 10.0
SLOW = {"describe_images": 45.0}  # EC2 looks through all public ones
# boto3 fixes a client's timeouts when it is made: one client for each of these, made when it is needed.
TIMEOUTS = (*SLOW.values(), CALL_TIMEOUT, 5.0, 2.0, 1.0, 0.5)


# The most that EC2 gives.
PAGE = 1000
PAGES = {"describe_route_tables": 100, "describe_instance_types": 100, "describe_launch_templates": 200}
UNPAGED = (
    "describe_auto_scaling_groups",
    "describe_addresses",
    "describe_availability_zones",
    "describe_images",
    "describe_key_pairs",
    "describe_vpn_gateways",
)
NO_ENTITY = "NoSuchEntity"
Self = TypeVar("Self", bound="Api")


class Failure(Exception):
    """The module fails with this message; `details` go into its result."""

    def __init__(self, message: str, **details: Any) -> None:
        super().__init__(message)
        self.details = details


def make_module(argument_spec: dict[str, Any], **settings: Any) -> AnsibleAWSModule:
    """An AWS module with check mode, which accepts amazon.aws's common options."""
    return AnsibleAWSModule(argument_spec=argument_spec, supports_check_mode=True, **settings)


class Api:
    """One of AWS's services, under a deadline."""

    def __init__(
        self,
        connect: Callable[[float], Any],
        clock: Clock,
        deadline: float,
        rng: Optional[random.Random] = None,
    ) -> None:
        """connect: makes a boto3 client whose calls take at most so many seconds."""
        self._make_client = connect
        self._clients: dict[float, Any] = {}
        self._connecting = threading.Lock()  # threads may share a client of boto3's, and may not make one at once
        self._clock = clock
        self._deadline = deadline
        self._rng = rng or random.Random()

    def request(self, operation: str, **parameters: Any) -> Any:
        """A call that may be repeated, retried until the deadline. Raises ApiError."""
        return self.retrying(lambda left: self.request_once(operation, left, **parameters))

    def retrying(self, call: Callable[[float], Any]) -> Any:
        """Carry out a call that may be repeated, until it succeeds, is refused for good, or the deadline passes."""
        return ask_again(
            lambda: call(max(self._deadline - self._clock.now(), TIMEOUTS[-1])),
            self._clock,
            self._deadline,
            lambda times: backoff(times, self._rng),
        )

    def with_deadline(self: Self, seconds: float) -> Self:
        """The same, which shares its clients, under a deadline so many seconds from now. Its own stays the last."""
        other = copy.copy(self)
        other._deadline = min(self._deadline, self._clock.now() + seconds)
        return other

    def concurrently(self, questions: Mapping[str, Callable[[], Any]]) -> dict[str, Any]:
        """The answers by their names. Raises what the first question that failed has raised."""
        self.connect()  # what is wrong with it is said once
        with ThreadPoolExecutor(len(questions)) as pool:
            asked = {name: pool.submit(question) for name, question in questions.items()}
            return {name: each.result() for name, each in asked.items()}

    def connect(self) -> None:
        """Make the client. boto3 can't make two at once, not even for two services."""
        self._client(min(self._deadline - self._clock.now(), CALL_TIMEOUT))

    def pause(self, seconds: float) -> bool:
        """Sleep, if the deadline allows it."""
        if self._clock.now() + seconds >= self._deadline:
            return False
        self._clock.sleep(seconds)
        return True

    def request_once(self, operation: str, timeout: float, **parameters: Any) -> Any:
        """A call that is not repeated. What comes in pages is put together. Raises ApiError."""
        try:
            call = getattr(self._client(min(timeout, SLOW.get(operation, CALL_TIMEOUT))), operation)
            answer = call(**parameters)
            while answer.get("NextToken") and "MaxRecords" not in parameters:
                more = call(**parameters, NextToken=answer["NextToken"])
                told = {key: [*answer[key], *value] for key, value in more.items() if isinstance(value, list)}
                answer = {"NextToken": None, **more, **told}
            return answer
        except (
            botocore.exceptions.ClientError,
            botocore.exceptions.BotoCoreError,
            botocore.parsers.ResponseParserError,
        ) as error:
            raise to_api_error(error) from error

    def _client(self, timeout: float) -> Any:
        cap = next((cap for cap in TIMEOUTS if cap <= timeout), TIMEOUTS[-1])
        with self._connecting:
            if cap not in self._clients:
                self._clients[cap] = self._make_client(cap)
            return self._clients[cap]


class Iam(Api):
    """The account's IAM."""

    def role(self, name: str) -> dict[str, Any]:
        """A role with its own policies, the ARNs of its managed ones, and the roles of the profile of its name."""
        try:
            profile = self.request("get_instance_profile", InstanceProfileName=name)["InstanceProfile"]
        except ApiError as error:
            profile = _nothing(error)
        try:
            role = self.request("get_role", RoleName=name)["Role"]
        except ApiError as error:
            return {"role": _nothing(error), "profile": profile}
        managed = [policy["PolicyArn"] for policy in self._managed(name)]
        return {"role": role, "profile": profile, "managed": managed, "policies": self._inline(name)}

    def policies(self, profile: str) -> dict[str, Any]:
        """The policies of an instance profile's role, inline and managed ones: each name with its document."""
        found = self.request("get_instance_profile", InstanceProfileName=profile)["InstanceProfile"]["Roles"]
        documents: dict[str, Any] = {}
        for role in (each["RoleName"] for each in found):
            documents.update(self._inline(role))
            for policy in self._managed(role):
                arn = policy["PolicyArn"]
                version = self.request("get_policy", PolicyArn=arn)["Policy"]["DefaultVersionId"]
                answer = self.request("get_policy_version", PolicyArn=arn, VersionId=version)
                documents[policy["PolicyName"]] = answer["PolicyVersion"]["Document"]
        return documents

    def _inline(self, role: str) -> dict[str, Any]:
        """A role's own policies: each name with its document."""
        names = self.request("list_role_policies", RoleName=role)["PolicyNames"]
        return {
            name: self.request("get_role_policy", RoleName=role, PolicyName=name)["PolicyDocument"] for name in names
        }

    def _managed(self, role: str) -> list[dict[str, Any]]:
        return list(self.request("list_attached_role_policies", RoleName=role)["AttachedPolicies"])


class Ec2(Api):
    """The EC2 of a module's region; a `Client` of the engine.

    raw: the last answer about an interface, as EC2 gave it.
    """

    def __init__(
        self, connect: Callable[[float], Any], clock: Clock, deadline: float, rng: Optional[random.Random] = None
    ) -> None:
        super().__init__(connect, clock, deadline, rng)
        self.raw: dict[str, Any] = {}

    def region(self) -> str:
        return str(self._client(CALL_TIMEOUT).meta.region_name)

    # The engine's client: one call each, no retries.

    def describe(self, interface_id: str, timeout: float) -> Interface:
        found = self._interfaces({"network-interface-id": interface_id}, timeout)
        if not found:
            raise _unknown_interface(interface_id)
        self.raw = found[0]
        return to_interface(found[0])

    def attach(self, interface_id: str, instance_id: str, device_index: int, timeout: float) -> str:
        answer = self.request_once(
            "attach_network_interface",
            timeout,
            NetworkInterfaceId=interface_id,
            InstanceId=instance_id,
            DeviceIndex=device_index,
        )
        return str(answer["AttachmentId"])

    def detach(self, attachment_id: str, force: bool, timeout: float) -> None:
        self.request_once("detach_network_interface", timeout, AttachmentId=attachment_id, Force=force)

    # Calls that are retried until the deadline.

    def interface(self, interface_id: str) -> Interface:
        """Read one interface; ApiError InvalidNetworkInterfaceID.NotFound if there is none."""
        return self.retrying(lambda left: self.describe(interface_id, left))

    def interfaces(self, filters: dict[str, Any]) -> list[dict[str, Any]]:
        return self.retrying(lambda left: self._interfaces(filters, left))

    def instances(self, filters: dict[str, Any]) -> list[dict[str, Any]]:
        return instances_in({"Reservations": self.list_all("describe_instances", "Reservations", filters)})

    def route_tables(self, filters: dict[str, Any]) -> list[dict[str, Any]]:
        return self.list_all("describe_route_tables", "RouteTables", filters)

    def security_groups(self, filters: dict[str, Any]) -> list[dict[str, Any]]:
        return self.list_all("describe_security_groups", "SecurityGroups", filters)

    def list_all(self, operation: str, name: str, filters: dict[str, Any], **more: Any) -> list[dict[str, Any]]:
        """All that a Describe call tells under a name. more: its other parameters."""
        return self.retrying(lambda left: self._read(operation, name, filters, left, **more))

    def instance(self, instance_id: str) -> dict[str, Any]:
        """Read one instance; ApiError InvalidInstanceID.NotFound if there is none."""
        for instance in self.instances({"instance-id": instance_id}):
            return instance
        raise ApiError("InvalidInstanceID.NotFound", f"The instance ID '{instance_id}' does not exist")

    def interface_limit(self, instance_type: str) -> int:
        """How many network interfaces an instance of this type takes."""
        answer = self.retrying(
            lambda left: self.request_once("describe_instance_types", left, InstanceTypes=[instance_type])
        )
        return int(answer["InstanceTypes"][0]["NetworkInfo"]["MaximumNetworkInterfaces"])

    def set_delete_on_termination(self, interface_id: str, attachment_id: str, value: bool) -> None:
        self._modify(interface_id, Attachment={"AttachmentId": attachment_id, "DeleteOnTermination": value})

    def set_source_dest_check(self, interface_id: str, value: bool) -> None:
        self._modify(interface_id, SourceDestCheck={"Value": value})

    def _modify(self, interface_id: str, **attribute: Any) -> None:
        # Setting an attribute to a value may be repeated after a lost reply.
        self.retrying(
            lambda left: self.request_once(
                "modify_network_interface_attribute", left, NetworkInterfaceId=interface_id, **attribute
            )
        )

    def _interfaces(self, filters: dict[str, Any], timeout: float) -> list[dict[str, Any]]:
        return self._read("describe_network_interfaces", "NetworkInterfaces", filters, timeout)

    def _read(
        self, operation: str, name: str, filters: dict[str, Any], timeout: float, **more: Any
    ) -> list[dict[str, Any]]:
        """What a call tells under a name."""
        return list(self.request_once(operation, timeout, **describe_parameters(operation, filters), **more)[name])


def describe_parameters(operation: str, filters: Mapping[str, Any]) -> dict[str, Any]:
    """A Describe call's parameters.

    By filter, also for an id: EC2 throttles unfiltered reads five times as early. In pages: it refuses to tell of an
    account's interfaces at once if there are many.
    """
    pages = {} if operation in UNPAGED else {"MaxResults": PAGES.get(operation, PAGE)}
    return {"Filters": ansible_dict_to_boto3_filter_list(dict(filters)), **pages}


def client_factory(module: AnsibleAWSModule, service: str = "ec2") -> Callable[[float], Any]:
    """Clients with the module's options and, unless its aws_config says otherwise, the given seconds for a call."""

    def connect(seconds: float) -> Any:
        config = botocore.config.Config(
            connect_timeout=seconds * 0.3,
            read_timeout=seconds * 0.7,
            retries={"mode": "standard", "total_max_attempts": 1},
        )
        return module.client(service, config=config)

    return connect


def services(clients: Any, seconds: float) -> dict[str, Any]:
    """AWS's services by their names, under one deadline. clients: whoever makes boto3's, such as a module."""
    clock = MonotonicClock()
    deadline = clock.now() + seconds
    kinds: dict[str, type[Api]] = {"ec2": Ec2, "iam": Iam, "sts": Api, "autoscaling": Api}
    return {name: kind(client_factory(clients, name), clock, deadline) for name, kind in kinds.items()}


def to_api_error(error: Exception) -> ApiError:
    """botocore's exception as the engine's."""
    if isinstance(error, botocore.exceptions.ClientError):
        return _from_answer(error.response)
    name, text = type(error).__name__, str(error)
    if isinstance(error, (botocore.exceptions.ConnectTimeoutError, botocore.exceptions.ReadTimeoutError)):
        return ApiError("Timeout", text)
    if isinstance(error, botocore.exceptions.SSLError) and "CERTIFICATE" in text.upper():
        return ApiError(name, text)  # one that is not trusted is not trusted the next time either
    if isinstance(error, (botocore.exceptions.HTTPClientError, botocore.exceptions.ConnectionError)):
        return ApiError("ConnectionError", text)
    if isinstance(error, botocore.parsers.ResponseParserError):
        return ApiError("BadAnswer", text)
    return ApiError(name, text)


def _from_answer(response: dict[str, Any]) -> ApiError:
    error, metadata = response.get("Error", {}), response.get("ResponseMetadata", {})
    return answered(
        metadata.get("HTTPStatusCode", 0),
        str(error.get("Code") or "Unknown"),
        str(error.get("Message") or ""),
        str(metadata.get("RequestId") or ""),
    )


def to_interface(raw: dict[str, Any]) -> Interface:
    """EC2's description of an interface as the engine's."""
    held = raw.get("Attachment")
    return Interface(
        interface_id=raw["NetworkInterfaceId"],
        status=raw["Status"],
        attachment=to_attachment(held) if held else None,
        mac_address=raw.get("MacAddress", ""),
        private_ip=raw.get("PrivateIpAddress", ""),
        subnet_id=raw.get("SubnetId", ""),
        availability_zone=raw.get("AvailabilityZone", ""),
        source_dest_check=raw.get("SourceDestCheck"),
        requester_managed=bool(raw.get("RequesterManaged")),
    )


def to_attachment(raw: dict[str, Any]) -> Attachment:
    return Attachment(
        attachment_id=raw["AttachmentId"],
        instance_id=raw.get("InstanceId") or raw.get("InstanceOwnerId", ""),
        device_index=raw.get("DeviceIndex", 0),
        status=raw.get("Status", "attached"),
        delete_on_termination=bool(raw.get("DeleteOnTermination")),
    )


def to_result(raw: dict[str, Any]) -> dict[str, Any]:
    """EC2's description of an interface as a module returns it: snake_case, tags as a dictionary."""
    result = camel_dict_to_snake_dict({key: value for key, value in raw.items() if key != "TagSet"})
    result["tags"] = boto3_tag_list_to_ansible_dict(raw.get("TagSet") or [])
    return dict(result)


def _nothing(error: ApiError) -> dict[str, Any]:
    """What IAM tells of something that is not there. Raises any other error."""
    if error.code != NO_ENTITY:
        raise error
    return {}


def _unknown_interface(interface_id: str) -> ApiError:
    return ApiError("InvalidNetworkInterfaceID.NotFound", f"The networkInterface ID '{interface_id}' does not exist")

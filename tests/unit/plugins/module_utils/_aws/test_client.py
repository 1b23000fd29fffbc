# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""Test the boto3 wrappers: ENI calls, error conversion, retries and deadlines."""

from __future__ import annotations

import random
from typing import Any
from unittest import mock

import botocore.credentials
import botocore.exceptions
import botocore.parsers
import pytest
from ansible_collections.evernat.aws.plugins.module_utils._aws.client import (
    Ec2,
    Iam,
    client_factory,
    to_api_error,
    to_interface,
    to_result,
)
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import ApiError
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.eni_move import move
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.eni_plan import Wanted

from tests.support.plugins.fake_boto import (
    ENI,
    A,
    B,
    FakeBoto,
    attachment,
    interface,
    refusal,
)
from tests.support.virtual_time import VirtualClock

THROTTLED = refusal("RequestLimitExceeded", status=503)


def make(boto: FakeBoto, seconds: float = 60) -> tuple[Ec2, VirtualClock]:
    clock = VirtualClock()
    return Ec2(lambda cap: boto, clock, clock.now() + seconds, random.Random(1)), clock


def test_the_engine_moves_an_interface_with_it() -> None:
    boto = FakeBoto()
    ec2, clock = make(boto)
    outcome = move(ec2, clock, Wanted(ENI, B), clock.now() + 60)
    assert outcome.interface.holder == B
    assert boto.writes() == ["detach_network_interface", "attach_network_interface"]
    assert ec2.raw["Attachment"]["AttachmentId"] == "eni-attach-2"


@pytest.mark.parametrize(
    ("error", "code", "lost", "busy"),
    [
        (refusal("UnauthorizedOperation"), "UnauthorizedOperation", False, False),
        (refusal("InvalidNetworkInterface.InUse"), "InvalidNetworkInterface.InUse", False, False),
        (refusal(""), "Unknown", False, False),
        (THROTTLED, "RequestLimitExceeded", False, True),
        (refusal("InternalError", status=500), "InternalError", True, False),
        (refusal("EC2ThrottledException", status=503), "EC2ThrottledException", False, True),
        (refusal("ServerInternal", status=500), "InternalError", True, False),
        (refusal("RequestTimeout", status=503), "RequestTimeout", True, False),
        (refusal("502", "Bad Gateway", status=502), "InternalError", True, False),
        (refusal("504", "Gateway Timeout", status=504), "InternalError", True, False),
        (refusal("503", "Service Unavailable", status=503), "Unavailable", False, True),
        (refusal("429", "Too Many Requests", status=429), "RequestLimitExceeded", False, True),
        (botocore.exceptions.ConnectTimeoutError(endpoint_url="x"), "Timeout", True, False),
        (botocore.exceptions.ReadTimeoutError(endpoint_url="x"), "Timeout", True, False),
        (botocore.exceptions.EndpointConnectionError(endpoint_url="x"), "ConnectionError", True, False),
        (botocore.exceptions.ConnectionClosedError(endpoint_url="x"), "ConnectionError", True, False),
        (botocore.exceptions.SSLError(endpoint_url="x", error="CERTIFICATE_VERIFY_FAILED"), "SSLError", False, False),
        (botocore.exceptions.SSLError(endpoint_url="x", error="decode error"), "ConnectionError", True, False),
        (botocore.exceptions.NoCredentialsError(), "NoCredentialsError", False, False),
        (botocore.parsers.ResponseParserError("no XML"), "BadAnswer", True, False),
    ],
)
def test_errors(error: Exception, code: str, lost: bool, busy: bool) -> None:
    found = to_api_error(error)
    assert (found.code, found.lost, found.busy) == (code, lost, busy)
    assert isinstance(error, botocore.exceptions.ClientError) or found.message == str(error)


def test_an_error_keeps_the_request_id() -> None:
    assert to_api_error(THROTTLED).request_id == "req-7"
    assert to_api_error(refusal("502", status=502)).request_id == "req-7"


def test_an_unknown_interface_is_an_error() -> None:
    ec2, _clock = make(FakeBoto())
    with pytest.raises(ApiError, match="'eni-9' does not exist") as caught:
        ec2.interface("eni-9")
    assert caught.value.code == "InvalidNetworkInterfaceID.NotFound"


def test_an_unknown_instance_is_an_error() -> None:
    ec2, _clock = make(FakeBoto())
    with pytest.raises(ApiError, match="'i-9' does not exist") as caught:
        ec2.instance("i-9")
    assert caught.value.code == "InvalidInstanceID.NotFound"


def test_reads_outlive_trouble_with_short_pauses() -> None:
    boto = FakeBoto()
    boto.prepared["describe_network_interfaces"] = [THROTTLED, botocore.exceptions.ReadTimeoutError(endpoint_url="x")]
    boto.prepared["describe_network_interfaces"].append(botocore.parsers.ResponseParserError("no XML"))
    ec2, clock = make(boto)
    assert ec2.interface(ENI).holder == A
    assert 0.6 <= clock.now() - 1000 <= 4


def test_retries_end_at_the_deadline_with_the_last_error() -> None:
    boto = FakeBoto()
    boto.prepared["describe_network_interfaces"] = [THROTTLED] * 99
    ec2, clock = make(boto, seconds=10)
    with pytest.raises(ApiError, match="RequestLimitExceeded"):
        ec2.interface(ENI)
    assert clock.now() <= 1010


def test_a_refusal_is_not_repeated() -> None:
    boto = FakeBoto()
    boto.prepared["describe_network_interfaces"] = [refusal("UnauthorizedOperation")] * 2
    ec2, _clock = make(boto)
    with pytest.raises(ApiError, match="UnauthorizedOperation"):
        ec2.interface(ENI)
    assert len(boto.calls) == 1


def test_reads_are_filtered_and_follow_pages() -> None:
    boto = FakeBoto()
    page = {"NetworkInterfaces": [interface("eni-0")], "NextToken": "more"}
    boto.prepared["describe_network_interfaces"] = [page, {"NetworkInterfaces": [], "NextToken": "still more"}]
    ec2, _clock = make(boto)
    found = ec2.interfaces({"network-interface-id": [ENI]})
    assert [raw["NetworkInterfaceId"] for raw in found] == ["eni-0", ENI]
    assert boto.calls[0][1] == {"Filters": [{"Name": "network-interface-id", "Values": [ENI]}], "MaxResults": 1000}
    assert [call[1]["NextToken"] for call in boto.calls[1:]] == ["more", "still more"]


@pytest.mark.parametrize(("seconds", "cap"), [(60, 10.0), (10, 10.0), (9.9, 5.0), (1.5, 1.0), (0.1, 0.5)])
def test_a_calls_timeout_is_cut_to_what_is_left(seconds: float, cap: float) -> None:
    caps: list[float] = []

    def connect(seconds: float) -> FakeBoto:
        caps.append(seconds)
        return FakeBoto()

    clock = VirtualClock()
    ec2 = Ec2(connect, clock, clock.now() + seconds)
    ec2.interface(ENI)
    ec2.interface(ENI)
    assert caps == [cap]


def test_connections_make_one_attempt_and_leave_retries_to_us() -> None:
    class Module:
        def client(self, service: str, config: Any) -> Any:
            assert service == "ec2"
            return config

    config = client_factory(Module())(10.0)
    assert config.connect_timeout + config.read_timeout == pytest.approx(10)
    assert config.retries == {"mode": "standard", "total_max_attempts": 1}


def test_conversion() -> None:
    raw = interface(ENI, attachment(A, 2, Status="detaching", DeleteOnTermination=True), RequesterManaged=True)
    found = to_interface(raw)
    assert found.requester_managed
    assert found.held is not None
    assert (found.held.instance_id, found.held.device_index, found.held.status) == (A, 2, "detaching")
    assert found.held.delete_on_termination
    assert to_interface(interface(ENI)).held is None


def test_conversion_of_an_attachment_to_a_service() -> None:
    held = {"AttachmentId": "ela-attach-1", "InstanceOwnerId": "amazon-aws", "Status": "attached"}
    assert to_interface(interface(ENI, held)).holder == "amazon-aws"


def test_result() -> None:
    result = to_result(interface(ENI, attachment(A, 1)))
    assert result["tags"] == {"Name": "nat"}
    assert result["association"]["public_ip"] == "198.51.100.7"
    assert result["attachment"]["instance_id"] == A
    assert "tag_set" not in result


def test_a_profiles_policies_include_its_roles_own() -> None:
    boto = mock.Mock()
    boto.get_instance_profile.return_value = {"InstanceProfile": {"Roles": [{"RoleName": "nat"}]}}
    boto.list_role_policies.return_value = {"PolicyNames": ["own"]}
    boto.get_role_policy.return_value = {"PolicyDocument": {"Statement": []}}
    boto.list_attached_role_policies.return_value = {"AttachedPolicies": []}
    assert Iam(lambda cap: boto, VirtualClock(), 2000).policies("nat") == {"own": {"Statement": []}}


def test_a_profiles_policies_include_each_managed_one() -> None:
    boto = mock.Mock()
    boto.get_instance_profile.return_value = {"InstanceProfile": {"Roles": [{"RoleName": "nat"}]}}
    boto.list_role_policies.return_value = {"PolicyNames": []}
    attached = [{"PolicyName": name, "PolicyArn": name} for name in "ab"]
    boto.list_attached_role_policies.return_value = {"AttachedPolicies": attached}
    boto.get_policy.return_value = {"Policy": {"DefaultVersionId": "v1"}}
    boto.get_policy_version.side_effect = lambda **asked: {"PolicyVersion": {"Document": asked["PolicyArn"]}}
    assert Iam(lambda cap: boto, VirtualClock(), 2000).policies("nat") == {"a": "a", "b": "b"}
    boto.get_instance_profile.assert_called_once_with(InstanceProfileName="nat")
    boto.get_policy.assert_called_with(PolicyArn="b")
    boto.get_policy_version.assert_called_with(PolicyArn="b", VersionId="v1")


def test_a_role_that_may_not_be_read_is_not_taken_for_a_missing_one() -> None:
    boto = mock.Mock()
    iam = Iam(lambda cap: boto, VirtualClock(), 2000)
    boto.get_instance_profile.side_effect = refusal("NoSuchEntity")
    boto.get_role.side_effect = [refusal("NoSuchEntity"), refusal("AccessDenied")]
    assert iam.role("nat") == {"role": {}, "profile": {}}
    with pytest.raises(ApiError, match="AccessDenied"):
        iam.role("nat")


def test_a_request_for_the_latest_records_gets_no_further_pages() -> None:
    boto = mock.Mock()
    boto.describe_scaling_activities.side_effect = [{"Activities": ["latest"], "NextToken": "more"}]
    assert make(boto)[0].request("describe_scaling_activities", MaxRecords=1)["Activities"] == ["latest"]


def test_pages_are_put_together() -> None:
    boto = mock.Mock()
    boto.describe_subnets.side_effect = [{"Subnets": ["a", "b"], "NextToken": "more"}, {"Subnets": ["c", "d"]}]
    assert make(boto)[0].request("describe_subnets")["Subnets"] == ["a", "b", "c", "d"]


@pytest.mark.parametrize("last", [{"PolicyNames": []}, {}, {"Marker": "unused"}], ids=str)
def test_the_pages_of_iam_are_followed_even_if_they_are_empty(last) -> None:
    boto = mock.Mock()
    boto.list_role_policies.side_effect = [
        {"PolicyNames": [], "IsTruncated": True, "Marker": "1"},
        {"PolicyNames": ["a"], "IsTruncated": True, "Marker": "2"},
        {"PolicyNames": ["b"], "IsTruncated": True, "Marker": "3"},
        {"IsTruncated": False, **last},
    ]
    assert make(boto)[0].request("list_role_policies", RoleName="nat")["PolicyNames"] == ["a", "b"]
    calls = [each.kwargs for each in boto.list_role_policies.call_args_list]
    assert calls == [{"RoleName": "nat"}, *({"RoleName": "nat", "Marker": each} for each in "123")]


def test_credentials_that_have_expired_locally_are_an_ordinary_error() -> None:
    past = {"access_key": "key", "secret_key": "secret", "token": "token", "expiry_time": "2020-01-01T00:00:00Z"}
    credentials = botocore.credentials.RefreshableCredentials.create_from_metadata(past, lambda: past, "env")
    ec2, _clock = make(mock.Mock(describe_addresses=credentials.get_frozen_credentials))
    with pytest.raises(ApiError, match=r"^ExpiredToken: "):
        ec2.request("describe_addresses")

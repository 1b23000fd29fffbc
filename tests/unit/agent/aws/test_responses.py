# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that any EC2 response is either parsed or raises an ApiError."""

from __future__ import annotations

import re

from hypothesis import given, settings
from hypothesis import strategies as st

from _evernat_core.api import ApiError
from _evernat_core.eni_plan import Interface
from evernat.aws import responses
from evernat.aws.http_client import Response
from evernat.resources.eip.association import Association
from evernat.resources.eip.client import Client
from tests.support.node.ec2_responses import DESCRIBED, client_of, error_xml
from tests.support.node.malformed import broken, outcome

NOT_XML = b"<html><body><h1>503 Service Unavailable</h1>No server is available.</body></html>"
ADDRESS = b"""<DescribeAddressesResponse><addressesSet><item><publicIp>198.51.100.7</publicIp>
<allocationId>eipalloc-1</allocationId><associationId>eipassoc-1</associationId><instanceId>i-0aaaaaaaaaaaaaaaa</instanceId>
<networkInterfaceId>eni-1</networkInterfaceId><privateIpAddress>10.0.1.4</privateIpAddress>
<tagSet><item><key>evernat:claim</key><value>i-1 7</value></item></tagSet></item></addressesSet>
</DescribeAddressesResponse>"""


@settings(max_examples=500)
@given(broken(DESCRIBED))
def test_an_interface_is_read_or_refused(text: bytes) -> None:
    client, _server, _fetches = client_of((200, text))
    found = outcome(ApiError, lambda: client.describe("eni-0123456789abcdef0", 3.0))
    assert isinstance(found, ApiError) or (isinstance(found, Interface) and found.interface_id)
    client.attached_for("eni-attach-1")


@given(broken(ADDRESS))
def test_an_elastic_ip_is_read_or_refused(text: bytes) -> None:
    client, _server, _fetches = client_of((200, text))
    found = outcome(ApiError, lambda: Client(client, "eipalloc-1").describe(3.0))
    assert isinstance(found, (ApiError, Association))


@given(st.sampled_from([302, 400, 403, 500, 503]), broken(error_xml("RequestLimitExceeded"), NOT_XML))
def test_a_refusal_has_a_code_of_one_line(status: int, text: bytes) -> None:
    error = outcome(ApiError, lambda: responses.parse(Response(status, text, None)))
    assert error.code
    assert "\n" not in error.code


def test_an_instance_of_another_account_has_no_id() -> None:
    text, found = re.subn(rb"<instanceId>[^<]*</instanceId>", b"", DESCRIBED)
    client, _server, _fetches = client_of((200, text))
    assert found
    assert client.describe("eni-0123456789abcdef0", 3.0).attachment.instance_id == "unknown"


def test_an_attachment_without_a_device_index_is_read() -> None:
    text, found = re.subn(rb"<deviceIndex>[^<]*</deviceIndex>", b"", DESCRIBED)
    client, _server, _fetches = client_of((200, text))
    assert (found, client.describe("eni-0123456789abcdef0", 3.0).attachment.device_index) == (1, 0)

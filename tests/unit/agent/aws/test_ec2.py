# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the EC2 client: signatures, responses, errors, credentials and timeouts."""

from __future__ import annotations

import contextlib
import email.utils
import ipaddress
import socket
import ssl
import subprocess
import threading
import time
from collections.abc import Callable
from typing import Any

import pytest

from _evernat_core.api import ApiError
from evernat.aws import ec2, resolver, responses
from evernat.aws.endpoint import aws_endpoint, ec2_endpoint, is_vpc_address
from evernat.aws.http_client import HttpClient, Response, _http_date, tls_context
from evernat.aws.imds import Metadata, find_instance_id
from evernat.aws.signature import Credentials, sign
from evernat.state import api_errors
from tests.support.node.ec2_responses import DESCRIBED, KEYS, NOW, FakeServer, Fetches, client_of, error_xml

FORM = {"Content-Type": "application/x-www-form-urlencoded"}
STS_TOKEN = (
    "AQoDYXdzEPT//////////wEXAMPLEtc764bNrC9SAPBSM22wDOk4x4HIZ8j4FZTwdQWLWsKWHGBuFqwAeMicRXmxfpSPfIeoIYRqTflfKD8YUuwthA"
    "x7mSEI/qkPpKPi/kMcGdQrmGdeehM4IC1NtBmUpp2wUE8phUZampKsburEDy0KPkyQDYwT7WZ0wq5VSXDvp75YU9HFvlRd8Tx6q6fE8YQcHNVXAkiY"
    "9q6d+xo0rKwT38xVqr7ZD0u0iPPkUL64lIZbqBAz+scqKmlzm8FDrypNC9Yjc8fPOLn9FX9KSYvKTr4rvx3iSIlTJabIQwj2ICCR/oLxBA=="
)


def signature(method: str, query: str, headers: dict[str, str], body: bytes, token: str = "") -> str:
    keys = Credentials(KEYS.access_key, KEYS.secret_key, token)
    signed = sign(
        method, "/", query, {"Host": "example.amazonaws.com", **headers}, body, keys, "us-east-1", "service", NOW
    )
    return signed["Authorization"].rpartition("Signature=")[2]


@pytest.mark.parametrize(
    ("case", "expected"),
    [
        (("GET", "", {}, b""), "5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31"),
        (("POST", "", {}, b""), "5da7c1a2acd57cee7505fc6676e4e544621c30862966e37dddb68e92efbe5d6b"),
        (("POST", "", FORM, b"Param1=value1"), "ff11897932ad3f4e8b18135d722051e5ac45fc38421b1da7b9d196a0fe09473a"),
        (("POST", "", {}, b"", STS_TOKEN), "85d96828115b5dc0cfc3bd16ad9e210dd772bbebba041836c64533a82be05ead"),
        (("GET", "Param1=value1", {}, b""), "a67d582fa61cc504c4bae71f336f98b97f1ea3c7a6bfe1b6e45aec72011b9aeb"),
    ],
    ids=["get-vanilla", "post-vanilla", "post-x-www-form-urlencoded", "post-sts-header-before", "get-vanilla-query"],
)
def test_aws_own_signature_vectors(case: tuple[Any, ...], expected: str) -> None:
    assert signature(*case) == expected


def test_the_example_of_the_iam_guide() -> None:
    headers = {"Host": "iam.amazonaws.com", "Content-Type": "application/x-www-form-urlencoded; charset=utf-8"}
    signed = sign("GET", "/", "Action=ListUsers&Version=2010-05-08", headers, b"", KEYS, "us-east-1", "iam", NOW)
    assert signed["Authorization"].endswith("5d672d79c15b13162d9279b0855cfba6789a8edb4c82c400e06b5924a6f2b5d7")


def test_describe_reads_the_interface_by_a_filter() -> None:
    client, server, _unused = client_of((200, DESCRIBED))
    interface = client.describe("eni-0123456789abcdef0", 3.0)
    assert "Filter.1.Name=network-interface-id&Filter.1.Value.1=eni-0123456789abcdef0" in server.bodies[0]
    assert (interface.mac_address, interface.private_ip) == ("02:ab:00:00:00:01", "10.0.1.100")
    assert (interface.source_dest_check, interface.requester_managed) == (False, False)
    assert interface.held is not None
    assert (interface.held.attachment_id, interface.holder) == ("eni-attach-1", "i-0aaaaaaaaaaaaaaaa")
    assert (interface.held.device_index, interface.held.status) == (1, "attached")
    assert interface.held.delete_on_termination
    assert (interface.subnet_id, interface.availability_zone) == ("subnet-1", "eu-west-1a")
    assert "Filter.2" not in server.bodies[0]
    assert client.attached_for("eni-attach-1") == pytest.approx(60.0, abs=1.0)
    assert client.attached_for("eni-attach-2") is None


def test_describe_names_the_address_too_where_it_is_known() -> None:
    """In an account with many interfaces EC2 refuses a describe by id alone."""
    server = FakeServer((200, DESCRIBED), (200, b"<r><networkInterfaceSet/></r>"))
    client = ec2.Ec2("eu-west-1", server, Fetches(), lambda: NOW, private_ip="10.0.1.100")  # type: ignore[arg-type]
    client.describe("eni-0123456789abcdef0", 3.0)
    assert "Filter.2.Name=private-ip-address&Filter.2.Value.1=10.0.1.100" in server.bodies[0]
    with pytest.raises(ApiError, match=r"no eni-0123456789abcdef0 with the address 10\.0\.1\.100 in eu-west-1"):
        client.describe("eni-0123456789abcdef0", 3.0)
    with pytest.raises(ApiError, match="there is no eni-1 in eu-west-1"):
        client_of((200, b"<r><networkInterfaceSet/></r>"))[0].describe("eni-1", 3.0)


def test_an_interface_whose_address_is_a_secondary_one_is_asked_for_by_its_mac() -> None:
    for address in ("", "10.0.1.100"):
        asked = ec2.describe_interface_call("eni-1", address, "02:00:00:00:00:01")
        assert (asked["Filter.2.Name"], asked["Filter.2.Value.1"]) == ("mac-address", "02:00:00:00:00:01")


def test_an_empty_attachment_is_none() -> None:
    text = DESCRIBED.partition(b"<attachment>")[0] + b"<attachment/>" + DESCRIBED.partition(b"</attachment>")[2]
    assert client_of((200, text))[0].describe("eni-0123456789abcdef0", 3.0).attachment is None


def test_an_interface_that_is_free_has_no_attachment() -> None:
    text = DESCRIBED.partition(b"<attachment>")[0] + DESCRIBED.partition(b"</attachment>")[2]
    assert client_of((200, text))[0].describe("eni-0123456789abcdef0", 3.0).attachment is None


def test_an_interfaces_switches_are_read_either_way_and_may_be_left_out() -> None:
    text = DESCRIBED.replace(b"<sourceDestCheck>false</sourceDestCheck>", b"").replace(b">true<", b">false<")
    text = text.replace(b"Managed>false", b"Managed>true")
    found = client_of((200, text))[0].describe("eni-0123456789abcdef0", 3.0)
    assert (found.source_dest_check, found.requester_managed, found.held.delete_on_termination) == (None, True, False)


def test_an_answer_without_a_date_is_dated_by_our_clock() -> None:
    client, _unused, _unused = client_of((200, DESCRIBED), now=None)  # type: ignore[arg-type]
    client.describe("eni-0123456789abcdef0", 3.0)
    assert client.attached_for("eni-attach-1") >= 60.0


def test_each_request_of_a_call_has_only_what_is_left_of_its_time(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(time, "monotonic", lambda: 1000.0)
    metadata, asked = metadata_of((200, b"T"), (200, b"role"), (200, CREDENTIALS))
    server = FakeServer((200, b"<r/>"))
    ec2.Ec2("eu-west-1", server, metadata.credentials).detach("eni-attach-1", False, 3.0)  # type: ignore[arg-type]
    assert max(asked.timeouts + server.timeouts) <= 3.0
    assert min(asked.timeouts + server.timeouts) > 0


def test_the_request_sent_to_the_endpoints_path_is_the_signed_one() -> None:
    client, server, _unused = client_of((200, b"<r/>"))
    server.path = "/ec2"
    client.ask({"Message": "a b"}, 3.0)
    headers = {name: server.headers[0][name] for name in ("Host", "Content-Type")}
    signed = sign("POST", "/ec2", "", headers, server.bodies[0].encode(), Fetches()(3.0), "eu-west-1", "ec2", NOW)
    assert (server.paths, server.headers) == (["/ec2"], [signed])
    assert server.bodies[0].startswith("Message=a%20b&")


def test_only_ec2s_own_errors_are_counted_and_a_yes_to_a_dry_run_is_none() -> None:
    for service, code in (("ec2", "RequestLimitExceeded"), ("ec2", "DryRunOperation"), ("sns", "Throttling")):
        server: Any = FakeServer((400, error_xml(code)))
        with pytest.raises(ApiError):
            ec2.Ec2("eu-west-1", server, Fetches(), lambda: NOW, service).ask({}, 3.0)
    assert api_errors.read() == {"RequestLimitExceeded": 1}


@pytest.mark.parametrize("codes", [["InternalError"], ["SignatureDoesNotMatch"] * 3])
def test_a_write_is_sent_again_only_where_the_clock_was_the_reason(codes: list[str]) -> None:
    """EC2 may have acted on one that failed. And a clock is corrected once."""
    client, server, _unused = client_of(*((400, error_xml(code)) for code in codes), now=NOW + 600)
    while server.answers:
        with pytest.raises(ApiError, match=codes[0]):
            client.detach("eni-attach-1", False, 3.0)
    assert len(server.bodies) == len(codes)


@pytest.mark.parametrize(
    "message",
    [
        "There is no route defined for '0.0.0.0/0'",
        "Instance 'i-1' already has an interface attached at device index '1'",
    ],
)
def test_a_missing_route_and_a_used_slot_do_not_fail_a_dry_run(message: str) -> None:
    client_of((400, error_xml("InvalidParameterValue", message)))[0].dry_run({}, 3.0)


def test_the_age_of_an_attachment_does_not_depend_on_our_clock() -> None:
    client, _unused, _unused = client_of((200, DESCRIBED), now=NOW + 3600)
    client.describe("eni-0123456789abcdef0", 3.0)
    assert client.attached_for("eni-attach-1") == pytest.approx(3660.0, abs=1.0)


def test_writes_carry_their_parameters() -> None:
    client, server, _unused = client_of(
        (200, b"<r><attachmentId>eni-attach-2</attachmentId></r>"), (200, b"<r/>"), (200, b"<r/>")
    )
    assert client.attach("eni-1", "i-1", 2, 3.0) == "eni-attach-2"
    client.detach("eni-attach-2", False, 3.0)
    client.detach("eni-attach-2", True, 3.0)
    assert server.bodies[0] == (
        "Action=AttachNetworkInterface&NetworkInterfaceId=eni-1&InstanceId=i-1&DeviceIndex=2&Version=2016-11-15"
    )
    detach = "Action=DetachNetworkInterface&AttachmentId=eni-attach-2"
    assert server.bodies[1:] == [f"{detach}&Version=2016-11-15", f"{detach}&Force=true&Version=2016-11-15"]
    assert server.headers[0]["Content-Type"].startswith(FORM["Content-Type"])
    assert "SignedHeaders=content-type;host;x-amz-date;x-amz-security-token," in server.headers[0]["Authorization"]


def test_an_attach_whose_answer_names_no_attachment_is_a_bad_answer() -> None:
    with pytest.raises(ApiError, match="BadAnswer: EC2's answer has no attachmentId"):
        client_of((200, b"<r/>"))[0].attach("eni-1", "i-1", 2, 3.0)


@pytest.mark.parametrize(
    ("answer", "code"),
    [
        ((400, error_xml("InvalidNetworkInterface.InUse")), "InvalidNetworkInterface.InUse"),
        ((503, error_xml("RequestLimitExceeded")), "RequestLimitExceeded"),
        ((403, error_xml("UnauthorizedOperation")), "UnauthorizedOperation"),
        ((503, error_xml("EC2ThrottledException")), "EC2ThrottledException"),
        ((500, error_xml("ServerInternal")), "InternalError"),
        ((502, error_xml("BadGateway")), "InternalError"),
        ((503, error_xml("Overloaded")), "Unavailable"),
        ((504, error_xml("GatewayTimeout")), "InternalError"),
        ((503, b"<html>busy</html>"), "BadAnswer"),
        ((502, b"Bad gateway"), "BadAnswer"),
        ((400, error_xml("\u202e", "")), "BadAnswer"),  # once the reason of a failure that nobody could read
        ((200, b""), "BadAnswer"),
        ((200, b"<r><networkInterfaceSet><item/></networkInterfaceSet></r>"), "BadAnswer"),
        ((200, b"<r><networkInterfaceSet/></r>"), "InvalidNetworkInterfaceID.NotFound"),
        (ApiError("Timeout"), "Timeout"),
        (ApiError("ConnectionError"), "ConnectionError"),
    ],
)
def test_each_trouble_is_an_api_error_and_is_not_repeated(answer: Any, code: str) -> None:
    client, server, _unused = client_of(answer)
    with pytest.raises(ApiError) as caught:
        client.describe("eni-0123456789abcdef0", 3.0)
    assert caught.value.code == code
    assert len(server.bodies) == 1


BILLION = b"<!DOCTYPE r [<!ENTITY a 'xxxxxxxxxx'><!ENTITY b '&a;&a;&a;&a;&a;&a;&a;&a;'>]><r>&b;</r>"


@pytest.mark.parametrize(
    "body",
    [
        b"<?xml version='1.0' encoding='nope'?><r/>",
        b"<?xml version='1.0' encoding='big5'?><r/>",
        b"<?xml version='1.0' encoding='hex'?><r/>",
        "<r>\u00e9</r>".encode("latin-1"),
        "<r/>".encode("utf-16"),
        b"<r>\xed\xa0\x80</r>",
        b"<r>" * 20_000,
        BILLION,
        BILLION.replace(b"<!DOCTYPE r", b"<?xml version='1.0'?><!DOCTYPE r"),
        b"<!DOCTYPE r SYSTEM 'file:///etc/shadow'><r/>",
    ],
    ids=["unknown", "multi-byte", "no text", "latin-1", "utf-16", "surrogate", "nest", "bomb", "bomb 2", "external"],
)
def test_xml_of_an_encoding_or_with_entities_of_its_own_is_a_bad_answer(body: bytes) -> None:
    client, _unused, _unused = client_of((200, body))
    with pytest.raises(ApiError) as caught:
        client.describe("eni-0123456789abcdef0", 3.0)
    assert caught.value.code == "BadAnswer" or (b"encoding=" in body and caught.value.code.endswith("NotFound"))
    assert "xxxxxxxxxx" not in str(caught.value)


@pytest.mark.parametrize("index", [b"one", b"-1", b"1.0", "\u00b2".encode(), "\uff11".encode(), b"1_0", b"9" * 5000])
def test_a_device_index_that_is_no_number_is_a_bad_answer(index: bytes) -> None:
    text = DESCRIBED.replace(b"<deviceIndex>1<", b"<deviceIndex>" + index + b"<")
    client, _unused, _unused = client_of((200, text))
    with pytest.raises(ApiError, match="for a device index") as caught:
        client.describe("eni-0123456789abcdef0", 3.0)
    assert caught.value.code == "BadAnswer"
    assert len(str(caught.value)) < 200


def test_an_answer_about_another_interface_is_a_bad_answer() -> None:
    client, _unused, _unused = client_of((200, DESCRIBED))
    with pytest.raises(ApiError, match="BadAnswer: requested eni-fedcba9876543210f, but EC2 returned eni-0123"):
        client.describe("eni-fedcba9876543210f", 3.0)


@pytest.mark.parametrize(
    "text",
    [
        "",
        "soon",
        "1 Jan 99999999999999999999999 1:1:1 GMT",
        "Mon, 01 Jan 2020 99999999999999999999:00:00 GMT",
        "Mon, 23 Nov 2026 01:10:41 +99999999999999999999",
        "Mon, 01 Jan 0000 10:00:00 GMT",
    ],
)
def test_a_date_header_that_is_none_is_not_believed(text: str) -> None:
    assert _http_date(text) is None


@pytest.mark.parametrize("name", [b"RequestID", b"RequestId"], ids=["EC2", "other services"])
def test_an_error_carries_message_and_request_id(name: bytes) -> None:
    client, _unused, _unused = client_of((400, error_xml("IncorrectState", "not now").replace(b"RequestID", name)))
    with pytest.raises(ApiError) as caught:
        client.detach("eni-attach-1", False, 3.0)
    assert (caught.value.message, caught.value.request_id) == ("not now", "r-1")


@pytest.mark.parametrize(("off", "signed"), [(600, "124600"), (-300, "123100")])
@pytest.mark.parametrize("code", ["RequestExpired", "AuthFailure", "InvalidSignatureException"])
def test_a_clock_that_is_off_is_corrected_by_the_answer(code: str, off: int, signed: str) -> None:
    client, server, fetches = client_of((400, error_xml(code)), (200, DESCRIBED), now=NOW + off)
    client.describe("eni-0123456789abcdef0", 3.0)
    assert server.headers[0]["X-Amz-Date"] == "20150830T123600Z"
    assert server.headers[1]["X-Amz-Date"] == f"20150830T{signed}Z"
    assert fetches.count == 1


def test_a_signature_that_is_refused_with_the_clock_right_is_an_error() -> None:
    server = FakeServer((401, error_xml("AuthFailure")))
    client = ec2.Ec2("eu-west-1", server, lambda *arguments: KEYS, lambda: NOW)
    with pytest.raises(ApiError, match="AuthFailure"):
        client.describe("eni-0123456789abcdef0", 3.0)
    assert len(server.bodies) == 1


def test_how_far_the_clocks_differ_is_known_also_where_ec2_does_not_mind() -> None:
    client, _unused, _unused = client_of((200, DESCRIBED), now=NOW - 600)
    assert client.clock_error == 0.0
    client.describe("eni-0123456789abcdef0", 3.0)
    assert client.clock_error == -600.0


@pytest.mark.parametrize("code", ["ExpiredToken", "RequestExpired"])  # EC2 says the second one of credentials, too
def test_credentials_that_have_expired_are_fetched_once_more(code: str) -> None:
    client, server, fetches = client_of((200, DESCRIBED), (400, error_xml(code)), (200, DESCRIBED))
    client.describe("eni-0123456789abcdef0", 3.0)
    client.describe("eni-0123456789abcdef0", 3.0)
    assert fetches.count == 2
    assert "Credential=ASIA2/" in server.headers[2]["Authorization"]


@pytest.mark.parametrize("code", ["ExpiredToken", "RequestExpired"])
def test_fresh_credentials_that_are_refused_are_an_error(code: str) -> None:
    server = FakeServer((400, error_xml(code)))
    with pytest.raises(ApiError, match=code):
        ec2.Ec2("eu-west-1", server, lambda *arguments: KEYS, lambda: NOW).describe("eni-0123456789abcdef0", 3.0)
    assert len(server.headers) == 1


@pytest.mark.parametrize(("code", "allowed"), [("DryRunOperation", True), ("UnauthorizedOperation", False)])
def test_dry_run(code: str, allowed: bool) -> None:
    client, server, _unused = client_of((412, error_xml(code)), (412, error_xml(code)))
    for ask in (lambda: client.may_attach("eni-1", "i-1", 1, 3.0), lambda: client.may_detach("eni-attach-1", 3.0)):
        if allowed:
            ask()
        else:
            with pytest.raises(ApiError, match="UnauthorizedOperation"):
                ask()
    assert [body.partition("&DryRun=true&")[0] for body in server.bodies] == [
        "Action=AttachNetworkInterface&NetworkInterfaceId=eni-1&InstanceId=i-1&DeviceIndex=1",
        "Action=DetachNetworkInterface&AttachmentId=eni-attach-1",
    ]


@pytest.mark.parametrize(
    ("code", "is_finding"),
    [
        ("DryRunOperation", False),
        ("RouteAlreadyExists", False),
        ("Resource.AlreadyAssociated", False),
        ("IncorrectInstanceState", False),
        ("UnauthorizedOperation", True),
        ("RequestLimitExceeded", True),  # nobody knows
        ("InternalError", True),
        ("OperationNotPermitted", True),  # a host that is protected from being stopped
        ("InvalidRouteTableID.NotFound", True),
        ("AddressLimitExceeded", True),
        ("ACodeOfNextYear", True),
    ],
)
def test_only_temporary_conditions_are_tolerated_in_a_dry_run(code: str, is_finding: bool) -> None:
    client, _unused, _unused = client_of((400, error_xml(code)))
    if is_finding:
        with pytest.raises(ApiError, match=code):
            client.dry_run({"Action": "CreateRoute"}, 3.0)
    else:
        client.dry_run({"Action": "CreateRoute"}, 3.0)


def metadata_of(*answers: tuple[int, bytes]) -> tuple[Metadata, FakeServer]:
    server = FakeServer(*answers)
    return Metadata(server), server  # type: ignore[arg-type]


HERE = b"i-0aaaaaaaaaaaaaaaa"
CREDENTIALS = b'{"Code":"Success","AccessKeyId":"ASIA1","SecretAccessKey":"hidden","Token":"hidden-too"}'


def test_credentials_come_from_imdsv2_with_a_token() -> None:
    metadata, server = metadata_of((200, b"T"), (200, b"role-a\n"), (200, CREDENTIALS))
    found = metadata.credentials(3.0)
    assert (found.access_key, found.secret_key, found.token) == ("ASIA1", "hidden", "hidden-too")
    assert "hidden" not in repr(found)
    assert "X-aws-ec2-metadata-token-ttl-seconds" in server.headers[0]
    assert all(headers["X-aws-ec2-metadata-token"] == "T" for headers in server.headers[1:])


def test_an_imds_token_that_has_expired_is_renewed() -> None:
    metadata, _unused = metadata_of((200, b"T"), (200, HERE), (401, b""), (200, b"T2"), (200, HERE))
    assert metadata.instance_id(3.0) == "i-0aaaaaaaaaaaaaaaa"
    assert metadata.instance_id(3.0) == "i-0aaaaaaaaaaaaaaaa"


@pytest.mark.parametrize("body", [b"i-1\xff", b"<html>", b"i-0BBBBBBBBBBBBBBBB", b"", b"i-" + b"0" * 5000, b"hidden"])
def test_an_instance_id_that_is_none_is_a_bad_answer(body: bytes) -> None:
    metadata, _unused = metadata_of((200, b"T"), (200, body))
    with pytest.raises(ApiError, match="invalid instance ID") as caught:
        metadata.instance_id(3.0)
    assert caught.value.code == "BadAnswer"
    assert "hidden" not in str(caught.value)  # a token, once


@pytest.mark.parametrize("token", [b"\xff\xfe", b"two\r\nlines", b"", b"a b"])
def test_a_token_that_no_header_takes_is_a_bad_answer_and_is_not_shown(token: bytes) -> None:
    metadata, _unused = metadata_of((200, token))
    with pytest.raises(ApiError) as caught:
        metadata.instance_id(3.0)
    assert str(caught.value) == "BadAnswer: the metadata service returned an invalid token"


@pytest.mark.parametrize(
    "text",
    [
        b'{"AccessKeyId":"ASIA1","SecretAccessKey":"hidden","Token":"hidden\\nX-Evil: 1"}',
        b'{"AccessKeyId":"ASIA1","SecretAccessKey":"hidden","Token":7}',
        b'{"AccessKeyId":"ASIA1","SecretAccessKey":null,"Token":"hidden"}',
        b'{"AccessKeyId":"ASIA1","SecretAccessKey":"hidden","Token":"\\ud800"}',
        b'{"AccessKeyId":"ASIA1","SecretAccessKey":"hidden","Token":"hidden"',
        b'["hidden"]',
        b"[" * 100_000,
        b"\xff",
    ],
)
def test_credentials_that_no_request_takes_are_none_and_are_not_shown(text: bytes) -> None:
    metadata, _unused = metadata_of((200, b"T"), (200, b"role"), (200, text))
    with pytest.raises(ApiError) as caught:
        metadata.credentials(3.0)
    assert str(caught.value) == "NoCredentials: the metadata service gave no credentials for role role"


def test_the_reason_for_missing_credentials_is_reported() -> None:
    text = b'{"Code":"InstanceProfileNotFound","Message":"hidden"}'
    metadata, _unused = metadata_of((200, b"T"), (200, b"role"), (200, text))
    with pytest.raises(ApiError, match=r"gave no credentials for role role: InstanceProfileNotFound$"):
        metadata.credentials(3.0)


@pytest.mark.parametrize("code", ["Success", "hidden/key", "h" * 61])
def test_unrelated_errors_are_not_shown_as_the_reason_for_missing_credentials(code: str) -> None:
    metadata, _unused = metadata_of((200, b"T"), (200, b"role"), (200, f'{{"Code":"{code}"}}'.encode()))
    with pytest.raises(ApiError, match=r"for role role$"):
        metadata.credentials(3.0)


def test_a_role_of_any_bytes_is_asked_for() -> None:
    metadata, _unused = metadata_of((200, b"T"), (200, b"r\xff/..\n"), (200, CREDENTIALS))
    assert metadata.credentials(3.0).access_key == "ASIA1"


@pytest.mark.parametrize(
    ("answers", "code"),
    [
        (((403, b""),), "ConnectionError"),
        (((200, b"T"), (404, b"")), "NoCredentials"),
        (((200, b"T"), (200, b"")), "NoCredentials"),
        (((200, b"T"), (500, b"")), "ConnectionError"),
        (((200, b"T"), (401, b"")), "ConnectionError"),
        (((200, b"T"), (200, b"role"), (200, b"<html>")), "NoCredentials"),
        (((200, b"T"), (200, b"role"), (200, b'{"Code":"Failed"}')), "NoCredentials"),
    ],
)
def test_metadata_trouble_is_an_api_error(answers: tuple[Any, ...], code: str) -> None:
    metadata, _unused = metadata_of(*answers)
    with pytest.raises(ApiError) as caught:
        metadata.credentials(3.0)
    assert caught.value.code == code


def test_the_instance_id_comes_from_dmi_or_metadata(tmp_path: Any) -> None:
    tag = tmp_path / "board_asset_tag"
    tag.write_text("i-0bbbbbbbbbbbbbbbb\n")
    assert find_instance_id(metadata_of()[0], 3.0, str(tag)) == "i-0bbbbbbbbbbbbbbbb"
    for text in (b"Not Specified\n", b"i-no-id", b"\xff\xfe", b""):
        tag.write_bytes(text)
        assert find_instance_id(metadata_of((200, b"T"), (200, HERE))[0], 3.0, str(tag)) == HERE.decode()
    assert find_instance_id(metadata_of((200, b"T"), (200, HERE))[0], 3.0, str(tmp_path / "none")) == HERE.decode()


@pytest.mark.parametrize(
    ("region", "suffix"),
    [
        ("eu-west-1", "amazonaws.com"),
        ("us-gov-west-1", "amazonaws.com"),
        ("cn-north-1", "amazonaws.com.cn"),
        ("eusc-de-east-1", "amazonaws.eu"),
        ("us-iso-east-1", "c2s.ic.gov"),
        ("us-isob-east-1", "sc2s.sgov.gov"),
        ("us-isof-south-1", "csp.hci.ic.gov"),
        ("eu-isoe-west-1", "cloud.adc-e.uk"),
    ],
)
def test_a_regions_own_endpoints(region: str, suffix: str) -> None:
    """As botocore 1.45.3 has them (partitions.json)."""
    assert aws_endpoint("ec2", region) == f"https://ec2.{region}.{suffix}"
    assert ec2_endpoint(None, region) == f"https://ec2.{region}.{suffix}"


class LoopbackServer:
    """A TCP server for one behaviour per connection: `serve` gets the socket."""

    def __init__(self, serve: Callable[[socket.socket], None]) -> None:
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"http://127.0.0.1:{self._listener.getsockname()[1]}"
        self.connections = 0
        self._serve = serve
        threading.Thread(target=self._run, daemon=True).start()

    def _run(self) -> None:
        while True:
            try:
                peer, _unused = self._listener.accept()
            except OSError:
                return
            self.connections += 1
            with peer, contextlib.suppress(OSError):
                self._serve(peer)

    def close(self) -> None:
        self._listener.close()


def get(server: LoopbackServer, timeout: float) -> Response:
    return HttpClient(server.url, "the test").request("GET", "/", {}, b"", timeout)


def trickle(peer: socket.socket) -> None:
    peer.recv(1000)
    peer.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 1000\r\n\r\n")
    for _unused in range(600):
        peer.sendall(b"x")
        time.sleep(0.05)


def never(peer: socket.socket) -> None:
    peer.recv(1000)
    time.sleep(30)


@pytest.mark.parametrize("serve", [trickle, never], ids=["trickle", "never"])
def test_a_slow_server_costs_no_more_than_the_time_given(serve: Callable[[socket.socket], None]) -> None:
    server = LoopbackServer(serve)
    began = time.monotonic()
    with pytest.raises(ApiError) as caught:
        get(server, 0.3)
    assert caught.value.code == "Timeout"
    assert time.monotonic() - began < 10
    server.close()


@pytest.mark.parametrize(
    ("reply", "code"),
    [
        (b"", "ConnectionError"),
        (b"nonsense\r\n\r\n", "BadAnswer"),
        (b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nx", "BadAnswer"),
    ],
)
def test_a_server_that_breaks_off(reply: bytes, code: str) -> None:
    def serve(peer: socket.socket) -> None:
        peer.recv(1000)
        peer.sendall(reply)

    server = LoopbackServer(serve)
    with pytest.raises(ApiError) as caught:
        get(server, 60.0)
    assert caught.value.code == code
    server.close()


def test_a_response_may_end_with_its_connection() -> None:
    """A simple webhook sends no Content-Length."""
    server = LoopbackServer(lambda peer: (peer.recv(1000), peer.sendall(b"HTTP/1.0 200 OK\r\n\r\nok")))
    assert get(server, 60.0).body == b"ok"
    server.close()


def test_a_closed_port_is_a_connection_error() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
    with pytest.raises(ApiError) as caught:
        HttpClient(f"http://127.0.0.1:{port}", "the test").request("GET", "/", {}, b"", 60.0)
    assert caught.value.code == "ConnectionError"


def keep_alive(peer: socket.socket) -> None:
    date = email.utils.formatdate(NOW, usegmt=True).encode()
    while peer.recv(1000):
        peer.sendall(b"HTTP/1.1 200 OK\r\nDate: " + date + b"\r\nContent-Length: 2\r\n\r\nok")


@pytest.mark.parametrize("early", [False, True])
def test_one_connection_serves_several_calls(early: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("evernat.aws.http_client.time.monotonic", lambda: 0.0)  # a busy machine adds no idle time
    server = LoopbackServer(keep_alive)
    http = HttpClient(server.url, "the test")
    if early:
        http.open_early(60.0)
    for _unused in range(3):
        answer = http.request("GET", "/", {}, b"", 60.0)
        assert (answer.status, answer.body, answer.server_time) == (200, b"ok", NOW)
    assert server.connections == 1
    http.close()
    server.close()


def test_the_connection_is_there_before_the_first_call() -> None:
    server = LoopbackServer(keep_alive)
    http = HttpClient(server.url, "the test")
    http.open_early(60.0)
    deadline = time.monotonic() + 60
    while not server.connections and time.monotonic() < deadline:
        time.sleep(0.01)
    assert server.connections == 1
    http.close()
    server.close()


def test_a_connection_that_cannot_be_opened_early_is_the_first_calls_error() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
    http = HttpClient(f"http://127.0.0.1:{port}", "the test")
    http.open_early(60.0)
    with pytest.raises(ApiError) as caught:
        http.request("GET", "/", {}, b"", 60.0)
    assert caught.value.code == "ConnectionError"
    with socket.create_server(("127.0.0.1", port)) as listener:
        threading.Thread(target=lambda: keep_alive(listener.accept()[0]), daemon=True).start()
        assert http.request("GET", "/", {}, b"", 60.0).status == 200


@pytest.fixture
def authority(tmp_path: Any) -> Any:
    """A folder with the certificate and the key of "localhost", signed by itself, under no hashed name yet."""
    names = ["-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost"]
    files = ["-keyout", str(tmp_path / "key.pem"), "-out", str(tmp_path / "cert.pem")]
    make = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"]
    subprocess.run([*make, *names, *files], check=True, capture_output=True, timeout=20)
    return tmp_path


def trust(monkeypatch: pytest.MonkeyPatch, authority: Any, known: bool = True) -> None:
    """The system's authorities are this one by its hashed name, or another one."""
    done = subprocess.run(
        ["openssl", "x509", "-in", authority / "cert.pem", "-noout", "-hash"],
        check=True,
        capture_output=True,
        text=True,
        timeout=20,
    )
    folder = authority / "hashed"
    folder.mkdir()
    hashed = done.stdout.strip() if known else "00000000"
    (folder / f"{hashed}.0").write_bytes((authority / "cert.pem").read_bytes())
    monkeypatch.setenv("SSL_CERT_DIR", str(folder))
    monkeypatch.setenv("SSL_CERT_FILE", str(authority / "none"))


def secure_server(authority: Any) -> LoopbackServer:
    """Has the authority's certificate."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(authority / "cert.pem", authority / "key.pem")

    def serve(peer: socket.socket) -> None:
        with context.wrap_socket(peer, server_side=True) as secure:
            keep_alive(secure)

    return LoopbackServer(serve)


def get_by_name(server: LoopbackServer, name: str) -> Response:
    http = HttpClient(server.url.replace("http://127.0.0.1", f"https://{name}"), "the test")
    try:
        return http.request("GET", "/", {}, b"", 60.0)
    finally:
        http.close()


@pytest.mark.parametrize(("name", "known"), [("localhost", True), ("localhost", False), ("127.0.0.1", True)])
def test_tls_trusts_the_systems_authorities_and_checks_the_name(
    authority: Any, monkeypatch: pytest.MonkeyPatch, name: str, known: bool
) -> None:
    """An authority by its hashed name is enough; one that is not there, or another's name, is refused."""
    trust(monkeypatch, authority, known)
    server = secure_server(authority)
    if known and name == "localhost":
        assert get_by_name(server, name).status == 200
    else:
        with pytest.raises(ApiError, match="certificate verify failed") as caught:
            get_by_name(server, name)
        assert caught.value.code == "ConnectionError"
    server.close()


def test_a_server_is_found_during_a_dns_outage(authority: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    """As where the name server reaches the internet through the pair. Its certificate has to be the name's as ever."""
    trust(monkeypatch, authority)
    server, resolve = secure_server(authority), socket.getaddrinfo
    assert get_by_name(server, "localhost").status == 200

    def only_addresses(name: str, *more: Any, **named: Any) -> Any:
        if name != "127.0.0.1":
            raise socket.gaierror(socket.EAI_AGAIN, "Temporary failure in name resolution")
        return resolve(name, *more, **named)

    monkeypatch.setattr(socket, "getaddrinfo", only_addresses)
    assert get_by_name(server, "localhost").status == 200
    with pytest.raises(ApiError, match="Temporary failure in name resolution"):
        get_by_name(server, "ec2.example")
    resolver.cache_address("ec2.example", "127.0.0.1")
    with pytest.raises(ApiError, match="certificate verify failed"):
        get_by_name(server, "ec2.example")
    server.close()


def test_tls_without_hashed_names_loads_all_authorities(monkeypatch: pytest.MonkeyPatch, tmp_path: Any) -> None:
    monkeypatch.setenv("SSL_CERT_DIR", str(tmp_path))
    monkeypatch.setattr(ssl, "create_default_context", lambda: "all of them")
    assert tls_context() == "all of them"


def test_a_name_service_that_hangs_costs_no_more_than_the_time_given(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(socket, "getaddrinfo", lambda *args, **more: time.sleep(30) or [])
    began = time.monotonic()
    with pytest.raises(ApiError, match="Timeout"):
        HttpClient("https://ec2.example", "the test").request("GET", "/", {}, b"", 0.2)
    assert time.monotonic() - began < 10


def test_a_denial_begins_with_what_was_denied() -> None:
    user = "You are not authorized to perform this operation. User: arn:aws:sts::1:assumed-role/nat/i-1"
    resource = "arn:aws:ec2:eu-west-1:1:network-interface/eni-1"
    denied = f"{user} is not authorized to perform: ec2:AttachNetworkInterface on resource: {resource} as no policy"
    assert responses.shorten_denial(denied) == f"this node's role is denied ec2:AttachNetworkInterface on {resource}"
    assert responses.shorten_denial(f"{user} is not authorized to perform: ec2:X") == "this node's role is denied ec2:X"
    for rest in ("because no policy allows it", "on resource:"):
        assert responses.shorten_denial(f"{user} is not authorized to perform: ec2:X {rest}").endswith(
            "role is denied ec2:X"
        )
    for other in ("You are not authorized.", "", f"{user} is not authorized to perform: "):
        assert responses.shorten_denial(other) == other


def test_a_signature_does_not_depend_on_the_hosts_time_zone() -> None:
    try:
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("TZ", "JST-9")
            time.tzset()
            assert signature("GET", "", {}, b"").startswith("5fa00fa31553b73e")
    finally:
        time.tzset()


@pytest.mark.parametrize("cidr", ["10.0.0.0/8", "100.64.0.0/10", "172.16.0.0/12", "192.168.0.0/16"])
def test_an_endpoint_with_a_private_address_is_in_the_vpc(cidr: str) -> None:
    first, last = (ipaddress.ip_network(cidr)[at] for at in (0, -1))
    assert [is_vpc_address(str(each)) for each in (first - 1, first, last, last + 1)] == [False, True, True, False]

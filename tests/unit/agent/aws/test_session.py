# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the endpoint and credentials that each AWS client uses."""

from __future__ import annotations

from unittest.mock import Mock

import pytest

from evernat.aws import ec2, session
from evernat.aws.http_client import HttpClient, Response
from tests.support.node.ec2_responses import KEYS


@pytest.mark.parametrize("is_urgent", [False, True])
def test_ec2_is_the_regions_or_the_one_that_is_named(monkeypatch: pytest.MonkeyPatch, is_urgent: bool) -> None:
    opened, made, metadata = Mock(), Mock(), Mock()
    monkeypatch.setattr(HttpClient, "open_early", opened)
    monkeypatch.setattr(ec2, "Ec2", made)
    session.ec2_client("eu-west-1", None, metadata, "10.0.1.100", "02:00:00:00:00:01", is_urgent)
    region, server, credentials = made.call_args.args
    assert (region, server.host_header, credentials(3.0)) == (
        "eu-west-1",
        "ec2.eu-west-1.amazonaws.com",
        metadata.credentials.return_value,
    )
    assert made.call_args.kwargs == {"private_ip": "10.0.1.100", "mac": "02:00:00:00:00:01"}
    assert opened.called == is_urgent
    session.ec2_client("eu-west-1", "https://ec2.example.com")
    assert made.call_args.args[1].host_header == "ec2.example.com"


@pytest.mark.parametrize(
    ("name", "version"), [("autoscaling", "2011-01-01"), ("monitoring", "2010-08-01"), ("sns", "2010-03-31")]
)
def test_another_service_is_asked_in_its_own_version_and_signed_for_by_its_name(
    monkeypatch: pytest.MonkeyPatch, name: str, version: str
) -> None:
    request = Mock(return_value=Response(200, b"<r/>", None))
    monkeypatch.setattr(HttpClient, "request", request)
    session.service_client(name, "eu-west-1", Mock(credentials=lambda timeout: KEYS)).ask({"Action": "Any"}, 3.0)
    headers, body = request.call_args.args[2:4]
    assert (headers["Host"], body.decode()) == (f"{name}.eu-west-1.amazonaws.com", f"Action=Any&Version={version}")
    assert f"/eu-west-1/{name}/aws4_request" in headers["Authorization"]

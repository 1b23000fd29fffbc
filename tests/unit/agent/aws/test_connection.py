# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""With which server and whose rights a connection to AWS is made."""

from __future__ import annotations

from unittest.mock import Mock

import pytest

from aws import connection, ec2
from aws.http_server import HttpServer


@pytest.mark.parametrize("is_urgent", [False, True])
def test_ec2_is_the_regions_or_the_one_that_is_named(monkeypatch: pytest.MonkeyPatch, is_urgent: bool) -> None:
    opened, made, metadata = Mock(), Mock(), Mock()
    monkeypatch.setattr(HttpServer, "open_early", opened)
    monkeypatch.setattr(ec2, "Ec2", made)
    connection.to_ec2("eu-west-1", None, metadata, "10.0.1.100", "02:00:00:00:00:01", is_urgent)
    region, server, credentials = made.call_args.args
    assert (region, server.host_header, credentials) == (
        "eu-west-1",
        "ec2.eu-west-1.amazonaws.com",
        metadata.credentials,
    )
    assert made.call_args.kwargs == {"private_ip": "10.0.1.100", "mac": "02:00:00:00:00:01"}
    assert opened.called == is_urgent
    connection.to_ec2("eu-west-1", "https://ec2.example.com")
    assert made.call_args.args[1].host_header == "ec2.example.com"

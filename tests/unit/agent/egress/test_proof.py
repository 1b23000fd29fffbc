# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Address checks, with mocks in place of the resolver and of every connection."""

from __future__ import annotations

import socket
import ssl
from unittest import mock

import pytest

from evernat.egress import proof
from evernat.egress.decision import CERTIFICATE, DNS, FOREIGN_ADDRESS, UNVERIFIED

from .samples import SERVER

CLAIM = proof.Claim("api.example", SERVER, 8443, "10.0.1.100")


@pytest.fixture(autouse=True)
def network(monkeypatch):
    fake = mock.MagicMock(EAI_NONAME=socket.EAI_NONAME, EAI_NODATA=socket.EAI_NODATA)
    monkeypatch.setattr(proof, "socket", fake)
    return fake


@pytest.mark.parametrize("address", ["127.9.9.9", "169.254.7.7", "0.0.0.0", "224.0.0.1", "255.255.255.255"])
def test_special_addresses_are_never_contacted(network, address):
    assert proof.check(mock.Mock(), CLAIM._replace(server=socket.inet_aton(address))) == FOREIGN_ADDRESS
    assert not network.mock_calls


def test_a_dns_answer_suffices(network):
    network.getaddrinfo.return_value = [(0, 0, 0, "", (address, 0)) for address in ("192.0.2.9", "192.0.2.10")]
    assert proof.check(mock.Mock(), CLAIM) == DNS
    network.create_connection.assert_not_called()


@pytest.mark.parametrize(("code", "reason"), [(socket.EAI_NONAME, FOREIGN_ADDRESS), (socket.EAI_AGAIN, UNVERIFIED)])
def test_dns_errors_without_certificates(network, code, reason):
    network.getaddrinfo.side_effect = socket.gaierror(code, "")
    assert proof.check(mock.Mock(), CLAIM._replace(tls_port=0)) == reason
    network.create_connection.assert_not_called()


@pytest.mark.parametrize(
    ("error", "reason"), [(None, CERTIFICATE), (ssl.SSLCertVerificationError, FOREIGN_ADDRESS), (OSError, UNVERIFIED)]
)
def test_the_certificate_decides_during_a_dns_outage(network, error, reason):
    network.getaddrinfo.side_effect = socket.gaierror(socket.EAI_AGAIN, "")
    assert proof.check(mock.Mock(**{"wrap_socket.side_effect": error}), CLAIM) == reason
    network.create_connection.assert_called_once_with(("192.0.2.10", 8443), proof.TIMEOUT_SECONDS, ("10.0.1.100", 0))

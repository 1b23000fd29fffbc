# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Certificate checks, with a mock in place of every connection."""

from __future__ import annotations

import socket
import ssl
from unittest import mock

import pytest

from evernat.egress import proof
from evernat.egress.decision import CERTIFICATE, FOREIGN_ADDRESS, UNVERIFIED
from tests.support.node.egress_samples import SERVER

CLAIM = proof.Claim(("api.example",), SERVER, 8443, "10.0.1.100")


@pytest.fixture(autouse=True)
def network(monkeypatch):
    fake = mock.MagicMock()
    monkeypatch.setattr(proof, "socket", fake)
    return fake


@pytest.mark.parametrize("address", ["127.9.9.9", "169.254.7.7", "0.0.0.0", "224.0.0.1", "255.255.255.255"])
def test_special_addresses_are_never_contacted(network, address):
    assert proof.check(mock.Mock(), CLAIM._replace(server=socket.inet_aton(address))) == FOREIGN_ADDRESS
    assert not network.mock_calls


@pytest.mark.parametrize(
    ("error", "reason"), [(None, CERTIFICATE), (ssl.SSLCertVerificationError, FOREIGN_ADDRESS), (OSError, UNVERIFIED)]
)
def test_the_certificate_decides(network, error, reason):
    assert proof.check(mock.Mock(**{"wrap_bio.return_value.do_handshake.side_effect": error}), CLAIM) == reason
    network.create_connection.assert_called_once_with(("192.0.2.10", 8443), proof.TIMEOUT_SECONDS, ("10.0.1.100", 0))

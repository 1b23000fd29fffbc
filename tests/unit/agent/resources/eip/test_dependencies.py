# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test how the eip agent's clients and commands are constructed."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest

from evernat.aws import session
from evernat.resources.eip import agent, dependencies
from tests.support.node.eip_bench import EIP, PARAMETERS


@pytest.fixture
def made(monkeypatch: pytest.MonkeyPatch) -> Any:
    """Of a service whose connections the second conntrackd has."""
    given = {**PARAMETERS, "link": "2", "data_path": "/usr/local/sbin/evernat-router"}
    monkeypatch.setattr(session, "ec2_client", Mock())
    return dependencies.Dependencies(
        agent.AGENT.settings_of({f"OCF_RESKEY_{name}": value for name, value in given.items()})
    )


def test_each_connection_is_opened_at_once_and_is_about_the_elastic_ip(made: Any) -> None:
    session.ec2_client.assert_called_once_with("eu-west-1", None, private_ip=PARAMETERS["private_ip"], is_urgent=True)
    another = dependencies.connect("eu-west-1", "https://ec2.example", EIP, made.api_health, (1.0, 2.0))
    session.ec2_client.assert_called_with("eu-west-1", "https://ec2.example", is_urgent=True)
    assert made.elastic_ip.allocation_id == another.allocation_id == EIP


def test_the_services_own_conntrackd_is_asked(made: Any) -> None:
    assert made.commit.keywords == {"service": EIP, "link": 2, "data_path": "/usr/local/sbin/evernat-router"}

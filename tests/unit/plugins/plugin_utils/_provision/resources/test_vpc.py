# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test completing a dedicated VPC after an interrupted run. aws-own-network.txt covers a full run."""

from __future__ import annotations

from unittest.mock import Mock

from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources import vpc


def test_a_gateway_that_a_failed_run_has_left_is_attached_and_no_second_one_made() -> None:
    pair = Mock(found={"gateways": [{"InternetGatewayId": "igw-1", "Attachments": []}]})
    assert [(step.operation, step.parameters) for step in vpc._gateway(pair, "vpc-1", {})] == [
        ("attach_internet_gateway", {"InternetGatewayId": "igw-1", "VpcId": "vpc-1"})
    ]

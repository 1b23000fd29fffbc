# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the warnings about route tables that work, but not as the user intends."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from lab import ROOT
from tests.support.terraform.deployment import Expression, deployment

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]


def test_tables_in_the_wrong_az_or_with_an_unfiltered_route(tmp_path: Path) -> None:
    with deployment(tmp_path) as root:
        shutil.copy(ROOT / "terraform/route_warnings.tofu", tmp_path / "terraform")
        net, settings = root.create_network(), {"router_egress": {"mode": "monitor"}}
        first, second = net.tables[:2]
        root.write(nat={"zones": net.zones("ab"), "settings": settings})
        root.apply()
        assert root.plan().warnings == []

        gateway = root.ec2.create_egress_only_internet_gateway(VpcId=net.vpc_id)["EgressOnlyInternetGateway"]
        target = {"EgressOnlyInternetGatewayId": gateway["EgressOnlyInternetGatewayId"]}
        root.ec2.create_route(RouteTableId=first, DestinationIpv6CidrBlock="::/0", **target)
        from_ssm = Expression(f'sensitive("{first}")')
        exchanged = {"a": net.zone(0, route_tables={"b": second}), "b": net.zone(1, route_tables={"a": from_ssm})}
        root.write(nat={"zones": exchanged, "settings": settings})
        misplaced, unfiltered = sorted(root.plan().warnings, key=lambda text: "::/0" in text)
        assert (first in misplaced, second in misplaced, "another AZ" in misplaced) == (True, True, True)
        assert f": {first} has a route for ::/0" in unfiltered

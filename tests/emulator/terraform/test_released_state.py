# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test upgrading clusters from the released module to this version. The tests run in order."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

import pytest

from tests.support.terraform.deployment import RELEASED_MODULE, Deployment, Network, deployment

pytestmark = pytest.mark.usefixtures("installed")
TOKEN = "token-of-the-webhook"


@pytest.fixture(scope="module")
def root(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Deployment]:
    with deployment(tmp_path_factory.mktemp("released")) as root:
        yield root


@pytest.fixture(scope="module")
def net(root: Deployment) -> Network:
    return root.create_network()


def lists(net: Network) -> dict[str, dict[str, Any]]:
    floating = {"subnet_ids": net.public[:1], "route_table_ids": net.tables[2:]}
    return {
        "floating": {**floating, "settings": {"monitoring_webhook_token": TOKEN}},
        "zonal": {**net.lists(2), "name": "zonal", "client_cidrs": ["10.0.100.0/24", "10.0.101.0/24"]},
    }


def identities(root: Deployment) -> dict[str, str]:
    """Return the ID of each AWS resource of both clusters, other than the wait conditions."""
    return {
        f"{label}.{address}": each["id"]
        for label in ("floating", "zonal")
        for address, each in root.state(label).items()
        if not address.startswith(("terraform_data.", "aws_cloudformation_stack."))
    }


def test_the_upgrade_replaces_nothing(root: Deployment, net: Network) -> None:
    root.use_module(RELEASED_MODULE)
    root.write(**lists(net))
    root.apply()
    root.activate("zonal-b", on="zonal-b", label="zonal")
    root.activate("zonal-a", on="zonal-b", label="zonal")
    before, routes, groups, mark = identities(root), root.routes(), root.aws.groups(), root.aws.calls.mark()

    root.use_module()
    assert TOKEN not in root.apply()
    assert before.items() <= identities(root).items()
    assert (root.routes(), root.aws.groups()) == (routes, groups)
    calls = root.aws.calls.mutating(mark)
    assert [call.action for call in calls if re.search("Disassociate|Detach|Route|Revoke.*Egress", call.action)] == []
    # The VPC's CIDR blocks replace the listed clients. The rules for TCP and UDP stay in place meanwhile.
    revoked = [call.params for call in calls if call.action == "RevokeSecurityGroupIngress"]
    assert {value for params in revoked for name, value in params.items() if name.endswith("IpProtocol")} == {"-1"}
    plan = root.plan(refresh=True)
    assert (plan.errors, plan.warnings, plan.actions) == ([], [], {})


def test_switching_from_lists_to_zones_changes_no_route(root: Deployment, net: Network) -> None:
    moves = [
        ("floating", "clients[0]", "a/web"), ("floating", "clients[1]", "a/database"),
        ("zonal", "clients_of_zone[0]", "a/private"), ("zonal", "clients_of_zone[1]", "b/private"),
    ]  # fmt: skip
    moved = "".join(
        f'moved {{\n from = module.{label}.aws_route.{old}\n to = module.{label}.aws_route.this["{key}"]\n}}\n'
        for label, old, key in moves
    )
    root.write(
        moved,
        floating={
            "zones": {"a": net.zone(0, route_tables={"web": net.tables[2], "database": net.tables[3]})},
            "settings": lists(net)["floating"]["settings"],
        },
        zonal={"name": "zonal", "zones": net.zones("ab")},
    )
    plan = root.plan(refresh=True)
    assert [*plan.of("aws_route", "aws_network_interface", "aws_eip").values()] == ["move"] * 4
    assert plan.destructive() == set()

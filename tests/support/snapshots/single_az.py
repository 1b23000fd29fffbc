# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A single-AZ cluster that the action plugins create in an emulated account."""

from __future__ import annotations

from typing import Any

from lab.account import PRIVATE_CIDR, make_account
from tests.support.snapshots.calls import Account
from tests.support.snapshots.pairs import KEY, OF_SITE

NETWORK = {"zone": "eu-west-1a", "cidr": "10.0.0.0/16", "public_cidr": "10.0.1.0/24", "private_cidrs": [PRIVATE_CIDR]}


class Cluster(Account):
    """An account with a VPC, and the minimal variables of a cluster in it."""

    def begin(self) -> None:
        super().begin()
        self.vpc = make_account(self.ec2, self.aws.settings.zone, KEY)
        self.set(name="nat", subnet_id=self.vpc.public_subnet_id, route_table_ids=[self.vpc.private_route_table_id])
        self.set(replace_hosts=False)

    def set(self, **variables: Any) -> None:
        self.variables.update({f"provision_{name}": value for name, value in variables.items()})

    def site(self, is_check: bool = False) -> dict[str, Any]:
        result = self.run("nat_pair", is_check, **OF_SITE)
        assert not result.get("failed"), result["msg"]
        return result

    def refusal(self, **variables: Any) -> str:
        before, mark = dict(self.variables), self.aws.calls.mark()
        self.set(**variables)
        result = self.run("nat_pair", **OF_SITE)
        self.variables = before
        assert not self.aws.calls.mutating(mark)
        return result["msg"]

    def problems(self) -> str:
        return self.run("nat_pair_verify").get("msg", "")

    def add_client_subnet(self, cidr: str) -> None:
        subnet = self.ec2.create_subnet(VpcId=self.vpc.vpc_id, CidrBlock=cidr)["Subnet"]["SubnetId"]
        self.ec2.associate_route_table(SubnetId=subnet, RouteTableId=self.vpc.private_route_table_id)


def clients(result: dict[str, Any]) -> list[str]:
    return result["hosts"][0]["variables"]["router_client_cidrs"]

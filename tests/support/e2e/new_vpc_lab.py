# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A lab in which the user creates the VPC."""

from __future__ import annotations

from tests.support.terraform.cluster import TofuLab


class NewVpcLab(TofuLab):
    """The newest VPC carries the packets."""

    def routed_vpc(self, snapshot):
        return [*snapshot.vpcs][-1]

    def newest_subnet(self, cidr):
        filters = {"vpc-id": self.routed_vpc(self.aws.snapshot()), "cidr-block": cidr}
        found = self.ec2.describe_subnets(Filters=[{"Name": name, "Values": [each]} for name, each in filters.items()])
        return found["Subnets"][0]["SubnetId"]

    def _make_client(self):
        """Add none, because the lab's own VPC is not used."""

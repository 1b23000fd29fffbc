# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate load balancers as they appear in EC2: an ENI and an AWS-managed public IP in each subnet."""

from __future__ import annotations

from typing import Any

from moto.elbv2.models import ELBv2Backend

from lab.aws import addresses, interfaces
from lab.aws.patching import replace


def create(self: Any, name: str, *arguments: Any, **more: Any) -> Any:
    balancer = _create(self, name, *arguments, **more)
    is_network = more.get("loadbalancer_type") == "network"
    for subnet in balancer.subnets:
        about = f"ELB {'net' if is_network else 'app'}/{name}/{balancer.arn.rpartition('/')[2]}"
        eni = interfaces.create_managed(subnet, None, about, "network_load_balancer" if is_network else "interface")
        if more.get("scheme") != "internal":
            addresses.give_own(self.ec2_backend, eni, "nlb" if is_network else "alb")
    return balancer


def apply() -> None:
    """Put all of this in moto's place."""
    global _create
    _create = replace(ELBv2Backend, "create_load_balancer", create)


_create: Any = None

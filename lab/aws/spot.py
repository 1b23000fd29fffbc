# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Emulate Spot capacity and interruptions for one-time requests, the only type that Auto Scaling uses.

Persistent requests, whose instances can be stopped, are not emulated.
"""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any

from moto.ec2.models.instances import StateReason

from lab.aws.errors import refusal
from lab.aws.world import world

SPOT = "spot"
TAKEN_BACK = "Server.SpotInstanceTermination"


def check_launch(get: Any) -> None:
    """EC2 refuses a persistent request in a group's launch template; what else one does is not known here."""
    options = get("InstanceMarketOptions") or {}
    if options and (options.get("MarketType") != SPOT or options.get("SpotOptions")):
        raise NotImplementedError(f"RunInstances with InstanceMarketOptions {options}")


def check_capacity(instance_type: str) -> None:
    if instance_type in world().settings.no_spot:
        raise refusal("InsufficientInstanceCapacity", "There is no Spot capacity available that matches your request.")


def check_stop(instance: Any) -> None:
    if instance.lifecycle == SPOT:
        raise refusal(
            "UnsupportedOperation",
            f"You can't stop the Spot Instance '{instance.id}' because it is associated with a one-time Spot Instance "
            "request. You can only stop Spot Instances associated with persistent Spot Instance requests.",
        )


def interrupt(instance: Any) -> None:
    """Tell the instance that it is taken back, and do so when the time of the notice is over."""
    if instance.lifecycle != SPOT:
        raise ValueError(f"{instance.id} is no spot instance")
    notice = world().settings.spot_notice
    instance.taken_back_at = datetime.now(UTC) + timedelta(seconds=notice)
    world().follow(notice, partial(_take_back, instance))


def _take_back(instance: Any) -> None:
    if instance.state == "running":
        instance.ec2_backend.terminate_instances([instance.id])
        instance.state_reason = StateReason(f"{TAKEN_BACK}: Spot instance termination", TAKEN_BACK)


def metadata(instance: Any) -> dict[str, Any]:
    """What the metadata service has of this: nothing below spot/ until the notice comes."""
    at = getattr(instance, "taken_back_at", None)
    shown: dict[str, Any] = {"instance-life-cycle": instance.lifecycle or "on-demand"}
    if at is not None:
        stamp = at.strftime("%Y-%m-%dT%H:%M:%SZ")
        action = f'{{"action":"terminate","time":"{stamp}"}}'
        shown["spot"] = {"instance-action": action, "termination-time": stamp}
    return shown

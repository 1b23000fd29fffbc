# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Repeat the emulator's response to a read until a write may have changed it. That saves most of a sequence's time."""

from __future__ import annotations

import copy
import json
from collections.abc import Callable, Mapping
from typing import Any

from lab.aws.calls import CallLog

ADDRESSES, GATEWAYS, INSTANCES, INTERFACES, TABLES = (
    f"describe_{each}" for each in ("addresses", "nat_gateways", "instances", "network_interfaces", "route_tables")
)
GATEWAY_CHANGE = (ADDRESSES, GATEWAYS, INTERFACES, TABLES)
# The reads that a write can affect. Any other write affects all but the constant ones.
AFFECTED = {
    **dict.fromkeys(("CreateRoute", "ReplaceRoute", "DeleteRoute"), (TABLES,)),
    **dict.fromkeys(("AllocateAddress", "ReleaseAddress"), (ADDRESSES,)),
    **dict.fromkeys(("AssociateAddress", "DisassociateAddress"), (ADDRESSES, INSTANCES, INTERFACES)),
    **dict.fromkeys(("CreateNatGateway", "DeleteNatGateway"), GATEWAY_CHANGE),
    **dict.fromkeys(("CreateTags", "DeleteTags"), (ADDRESSES, INSTANCES, INTERFACES)),  # nothing else gets a later tag
}
CONSTANT = (
    "describe_availability_zones", "describe_images", "describe_instance_type_offerings", "describe_instance_types",
    "get_caller_identity",
)  # fmt: skip
UNCACHED = ("describe_account_attributes",)  # the quota changes without a call


class Reads:
    """The current responses, and those that were current earlier in this command, for stale reads."""

    def __init__(self, calls: CallLog) -> None:
        self._calls = calls
        self._mark = calls.mark()
        self._current: dict[tuple[str, str], Any] = {}
        self._outdated: dict[tuple[str, str], Any] = {}

    def get(self, operation: str, parameters: Mapping[str, Any], call: Callable[[], Any]) -> Any:
        self._catch_up()
        key = _key(operation, parameters)
        if key not in self._current or operation in UNCACHED:
            self._current[key] = call()
        return copy.deepcopy(self._current[key])

    def outdated(self, operation: str, parameters: Mapping[str, Any]) -> Any:
        """Return the last response before a change, or None. Once a read has shown the change, that is None too."""
        self._catch_up()
        key = _key(operation, parameters)
        return None if key in self._current else copy.deepcopy(self._outdated.get(key))

    def expire(self, operations: tuple[str, ...] | None = None) -> None:
        for key in [key for key in self._current if key[0] in operations] if operations else self._variable_keys():
            self._outdated[key] = self._current.pop(key)

    def forget_outdated(self) -> None:
        self._catch_up()
        self._outdated.clear()

    def _variable_keys(self) -> list[tuple[str, str]]:
        return [key for key in self._current if key[0] not in CONSTANT]

    def _catch_up(self) -> None:
        calls = self._calls.since(self._mark)
        self._mark += len(calls)
        for call in calls:
            if call.mutates:
                self.expire(AFFECTED.get(call.action))


def _key(operation: str, parameters: Mapping[str, Any]) -> tuple[str, str]:
    return operation, json.dumps(parameters, sort_keys=True)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fake EC2 with one Elastic IP, whose reads return the state of a few seconds ago."""

from __future__ import annotations

import contextlib
import random
from collections.abc import Sequence
from typing import Any
from xml.etree import ElementTree

from ansible_collections.evernat.aws.tests.unit.virtual_time import VirtualClock

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError

EIP, TABLE = "eipalloc-0123456789abcdef0", "rtb-0aaaaaaaaaaaaaaaa"
A, B = "i-0aaaaaaaaaaaaaaaa", "i-0bbbbbbbbbbbbbbbb"
PLACES = {A: ("eni-0aaaaaaaaaaaaaaaa", "10.0.1.4"), B: ("eni-0bbbbbbbbbbbbbbbb", "10.0.101.4")}


# What may go wrong with a call. Where its answer is lost, EC2 has acted. "no": the caller waits until it gives up.
TROUBLES = ("throttled", "request lost", "answer lost", "no request", "no answer")


class StaleEc2:
    """One Elastic IP. Its reads are `age` seconds old, or with `dice` up to that; its writes are not.

    denied: actions, and keys of tags. errors: the share of calls that go wrong, from `errors_from` on. kinds: in which
    ways, of TROUBLES.
    """

    region, clock_error = "eu-west-1", 0.0

    def __init__(
        self,
        time: VirtualClock,
        age: float,
        holder: str = A,
        dice: random.Random | None = None,
        errors: float = 0.0,
        kinds: Sequence[str] = ("throttled",),
    ) -> None:
        self.time, self.age, self.dice, self.errors, self.kinds = time, age, dice, errors, kinds
        self.errors_from = 0.0
        self.denied: set[str] = set()
        self.refusals: dict[str, ApiError] = {}  # of rehearsals, by their actions
        self.away_until = 0.0
        self.calls: list[str] = []
        self.number = 0
        self.state: dict[str, Any] = {"association": "", "place": ("", ""), "tags": {}}
        self.history = [(0.0, self.state)]
        if holder:
            self.lead_to(*PLACES[holder])

    def lead_to(self, interface: str, private_ip: str) -> str:
        self.number += 1
        self._put(association=f"eipassoc-{self.number}", place=(interface, private_ip))
        return str(self.state["association"])

    def _put(self, **changes: Any) -> None:
        self.state = {**self.state, **changes}
        self.history.append((self.time.monotonic(), self.state))

    def ask(self, parameters: Any, timeout: float) -> ElementTree.Element:
        self.time.sleep(0.1)
        if self.time.monotonic() < self.away_until:
            raise ApiError("Timeout")
        action = parameters["Action"]
        self.calls.append(action)
        if self.dice is not None and self.time.monotonic() >= self.errors_from and self.dice.random() < self.errors:
            self._go_wrong(self.dice.choice(self.kinds), parameters, timeout)
        return self._answer(parameters)

    def _go_wrong(self, kind: str, parameters: Any, timeout: float) -> None:
        if kind == "throttled":
            raise ApiError("RequestLimitExceeded")
        if kind in ("answer lost", "no answer"):
            with contextlib.suppress(ApiError):
                self._answer(parameters)
        if kind in ("request lost", "answer lost"):
            raise ApiError("ConnectionError")
        self.time.sleep(max(0.0, timeout - 0.1))
        raise ApiError("Timeout")

    def _answer(self, parameters: Any) -> ElementTree.Element:
        action = parameters["Action"]
        if self.denied & {action, parameters.get("Tag.1.Key")}:
            raise ApiError(UNAUTHORIZED_CODE, f"not authorized to perform: ec2:{action}")
        return ElementTree.fromstring(getattr(self, action)(parameters))

    def dry_run(self, parameters: Any, timeout: float) -> None:
        if self.denied & {parameters["Action"], parameters.get("Tag.1.Key")}:
            raise ApiError(UNAUTHORIZED_CODE, f"not authorized to perform: ec2:{parameters['Action']}")
        if parameters["Action"] in self.refusals:
            raise self.refusals[parameters["Action"]]

    def DescribeAddresses(self, parameters: Any) -> str:
        age = self.age if self.dice is None else self.dice.uniform(0, self.age)
        seen = [state for since, state in self.history if since <= self.time.monotonic() - age][-1]
        tags = "".join(f"<item><key>{key}</key><value>{text}</value></item>" for key, text in seen["tags"].items())
        return f"""<r><addressesSet><item><allocationId>{EIP}</allocationId><associationId>{seen["association"]}
            </associationId><networkInterfaceId>{seen["place"][0]}</networkInterfaceId><privateIpAddress>
            {seen["place"][1]}</privateIpAddress><tagSet>{tags}</tagSet></item></addressesSet></r>"""

    def CreateTags(self, parameters: Any) -> str:
        self._put(tags={**self.state["tags"], parameters["Tag.1.Key"]: parameters["Tag.1.Value"]})
        return "<r/>"

    def DisassociateAddress(self, parameters: Any) -> str:
        if parameters["AssociationId"] != self.state["association"]:
            raise ApiError("InvalidAssociationID.NotFound")
        self._put(association="", place=("", ""))
        return "<r/>"

    def AssociateAddress(self, parameters: Any) -> str:
        place = parameters["NetworkInterfaceId"], parameters["PrivateIpAddress"]
        if self.state["place"] == place:
            return f"<r><associationId>{self.state['association']}</associationId></r>"
        if self.state["association"] and parameters["AllowReassociation"] == "false":
            raise ApiError("Resource.AlreadyAssociated")
        return f"<r><associationId>{self.lead_to(*place)}</associationId></r>"

    def ReplaceRoute(self, parameters: Any) -> str:
        self._put(route=parameters["NetworkInterfaceId"])
        return "<r/>"

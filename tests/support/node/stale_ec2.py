# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A fake EC2 with one Elastic IP, whose reads return the state of a few seconds ago."""

from __future__ import annotations

from typing import Any
from xml.etree import ElementTree

from _evernat_core.api import UNAUTHORIZED_CODE, ApiError
from tests.support.virtual_time import VirtualClock

EIP, TABLE = "eipalloc-0123456789abcdef0", "rtb-0aaaaaaaaaaaaaaaa"
A, B = "i-0aaaaaaaaaaaaaaaa", "i-0bbbbbbbbbbbbbbbb"
PLACES = {A: ("eni-0aaaaaaaaaaaaaaaa", "10.0.1.4"), B: ("eni-0bbbbbbbbbbbbbbbb", "10.0.101.4")}


class StaleEc2:
    """One Elastic IP. Its reads are `age` seconds old; its writes are not. `denied` lists actions and tag keys."""

    region, clock_error = "eu-west-1", 0.0

    def __init__(self, time: VirtualClock, age: float, holder: str = A) -> None:
        self.time, self.age = time, age
        self.denied: set[str] = set()
        self.refusals: dict[str, ApiError] = {}  # errors of dry runs, by action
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
        if self.denied & {action, parameters.get("Tag.1.Key")}:
            raise ApiError(UNAUTHORIZED_CODE, f"not authorized to perform: ec2:{action}")
        return ElementTree.fromstring(getattr(self, action)(parameters))

    def dry_run(self, parameters: Any, timeout: float) -> None:
        if self.denied & {parameters["Action"], parameters.get("Tag.1.Key"), parameters.get("Tag.2.Key")}:
            raise ApiError(UNAUTHORIZED_CODE, f"not authorized to perform: ec2:{parameters['Action']}")
        if parameters.get("AssociationId", self.state["association"]) != self.state["association"]:
            raise ApiError(UNAUTHORIZED_CODE, "not authorized to perform: ec2:DisassociateAddress on elastic-ip/*")
        if parameters["Action"] in self.refusals:
            raise self.refusals[parameters["Action"]]

    def DescribeAddresses(self, parameters: Any) -> str:
        seen = [state for since, state in self.history if since <= self.time.monotonic() - self.age][-1]
        tags = "".join(f"<item><key>{key}</key><value>{text}</value></item>" for key, text in seen["tags"].items())
        return f"""<r><addressesSet><item><allocationId>{EIP}</allocationId><associationId>{seen["association"]}
            </associationId><networkInterfaceId>{seen["place"][0]}</networkInterfaceId><privateIpAddress>
            {seen["place"][1]}</privateIpAddress><tagSet>{tags}</tagSet></item></addressesSet></r>"""

    def DescribeRouteTables(self, parameters: Any) -> str:
        tables = (table for name, table in parameters.items() if name.startswith("Filter.1.Value."))
        items = "".join(f"<item><routeTableId>{table}</routeTableId></item>" for table in tables)
        return f"<r><routeTableSet>{items}</routeTableSet></r>"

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
            raise ApiError("Resource.AlreadyAssociated", f"associated with associate-id {self.state['association']}")
        return f"<r><associationId>{self.lead_to(*place)}</associationId></r>"

    def ReplaceRoute(self, parameters: Any) -> str:
        self._put(route=parameters["NetworkInterfaceId"])
        return "<r/>"

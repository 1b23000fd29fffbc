# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""An Elastic IP mover with a fake EC2 and a virtual clock."""

from __future__ import annotations

import time
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any
from unittest.mock import Mock

from _evernat_core.api import ApiError
from evernat.aws.hedging import ApiHealth
from evernat.pacemaker import ocf
from evernat.resources.eip import claim_tags
from evernat.resources.eip.agent import AGENT
from evernat.resources.eip.association import Association
from evernat.resources.eip.routes import Route as ClientRoute
from evernat.resources.eip.switchover_mover import SwitchoverMover
from evernat.state.flags import UNCLAIMED, UNRENEWED, Flag
from evernat.util.deadline import Deadline
from tests.support.node.fixtures import Recorder
from tests.support.virtual_time import VirtualClock

EIP, OWN_ENI, PEER_ENI = "eipalloc-0123456789abcdef0", "eni-0aaaaaaaaaaaaaaaa", "eni-0bbbbbbbbbbbbbbbb"
ME, PEER = "i-0aaaaaaaaaaaaaaaa", "i-0bbbbbbbbbbbbbbbb"
OWN_IP, PEER_IP = "10.0.1.4", "10.0.101.4"
TABLES = ["rtb-0aaaaaaaaaaaaaaaa", "rtb-0bbbbbbbbbbbbbbbb"]
PARAMETERS = {
    "allocation_id": EIP,
    "public_ip": "198.51.100.1",
    "route_tables": ",".join(TABLES),
    "mark": "70",
    "interface_id": OWN_ENI,
    "mac_address": "02:00:00:00:00:01",
    "private_ip": OWN_IP,
    "peer_ip": PEER_IP,
    "subnet": "10.0.1.0/24",
    "region": "eu-west-1",
}


def a_mark() -> str:
    return claim_tags.mark(EIP, ME, time.time())["Tag.1.Value"]


class FakeEc2:
    """One Elastic IP and the clients' route tables. `errors` has the error codes for an action's next calls."""

    region, clock_error = "eu-west-1", 0.0
    has_predecessor = False

    def __init__(self, holder: str = "") -> None:
        self.place = {"": ("", "", ""), PEER: (PEER_ENI, PEER_IP, PEER), ME: (OWN_ENI, OWN_IP, ME)}[holder]
        self.association = f"eipassoc-{holder}" if holder else ""
        self.claim, self.health = "", ApiHealth()
        self.mark = a_mark()  # the watcher has asked a moment ago
        self.targets, self.ec2 = {}, Mock()
        self.routes: dict[str, str] = {}
        self.errors: dict[str, list[str]] = {}
        self.calls: list[str] = []
        self.before: Callable[[str], None] = lambda action: None
        self.wait: Callable[[str, float], None] = lambda action, timeout: None

    def describe(self, timeout: float) -> Association:
        self._called("describe", timeout)
        interface, address, instance = self.place
        return Association(EIP, self.association, interface, address, instance, self.claim, self.mark)

    def describe_consistent(self, instance_id: str, timeout: float) -> Association:
        self._called("mark", timeout)
        self.mark = a_mark()
        return self.describe(timeout)

    def call_with_retries(self, call: Callable[[float], Any], timeout: float = 1.0) -> Any:
        return call(timeout)

    def is_replaced(self, interface_id: str, private_ip: str) -> bool:
        return self.has_predecessor

    def keep(self, interface_id: str, private_ip: str, timeout: float) -> bool:
        self._called("keep", timeout)
        return self.place == (interface_id, private_ip, ME)

    def disassociate(self, association_id: str, timeout: float) -> None:
        self._called("disassociate", timeout)
        if association_id != self.association:
            raise ApiError("InvalidAssociationID.NotFound")
        self.end()

    def associate(self, interface_id: str, private_ip: str, timeout: float, from_other: bool = False) -> str:
        self._called("associate", timeout)
        if self.association and not from_other:
            raise ApiError("Resource.AlreadyAssociated")
        self.place, self.association = (interface_id, private_ip, ME), "eipassoc-new"
        return self.association

    def reassociate(self, interface_id: str, private_ip: str, timeout: float) -> str:
        self._called("reassociate", timeout)
        self.place, self.association = (interface_id, private_ip, ME), "eipassoc-new"
        return self.association

    def read_routes(self, tables, timeout):
        return self.targets

    def put_route(self, route: ClientRoute, interface_id: str, timeout: float) -> None:
        self._called("route", timeout)
        self.routes[route.table] = interface_id

    def now(self) -> float:
        return 1000.0

    def end(self) -> None:
        self.place, self.association = ("", "", ""), ""

    def _called(self, action: str, timeout: float) -> None:
        self.before(action)
        self.calls.append(action)
        self.wait(action, timeout)
        if self.errors.get(action):
            error = ApiError(self.errors[action].pop(0), "says the test")
            if error.lost or error.busy:
                self.health.record_error(error.lost)
            raise error


class Bench:
    def __init__(self, log: Recorder, holder: str, answers: bool = False, swaps: bool = False) -> None:
        """With `swaps`, no read can be proven fresh, so a failover uses the compare-and-swap."""
        self.ec2, self.clock, self.log = FakeEc2(holder), VirtualClock(), log
        environ = {f"OCF_RESKEY_{name}": value for name, value in PARAMETERS.items()}
        tools: Any = SimpleNamespace(
            elastic_ip=self.ec2, api_health=self.ec2.health, clock=self.clock, answers=lambda: answers,
            instance_id=lambda timeout: ME, are_members=lambda hosts: "split" not in hosts,
            count_joins=lambda hosts: ["1"], connect_separately=lambda: self.ec2,
        )  # fmt: skip
        self.deps = tools
        call = ocf.Call("start", environ, AGENT.settings_of(environ), Deadline(60), log)  # type: ignore[arg-type]
        Flag(EIP, UNCLAIMED).set()  # as the watcher does before it allows a failover
        Flag(EIP, UNRENEWED).set_if(swaps)
        self.service = SwitchoverMover(call, tools)

    def take(self, fenced: bool = False) -> Any:
        return self.service.take(fenced, Deadline(30, self.clock.now))

    def switch_over(self, unfit: str = "", has_arrived: bool = False) -> Any:
        until = Deadline(140, self.clock.now)
        self.service.check(lambda _timeout: unfit, until)
        return self.service.switch_over(lambda: has_arrived, until)

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""zones: evernat.aws in two Availability Zones, deployed by `ansible-playbook evernat.aws.site` with defaults.

Each host handles the clients in its own AZ. The benchmark measures the first AZ's egress IP, which is on its home node
before each fault. A switchover uses the command that the `switchover` playbook runs on a host.
"""

from __future__ import annotations

import time
from typing import Any

from lab import ROOT
from lab.benchmark.contenders.contender import Contender
from lab.benchmark.contenders.instances import instance_with
from lab.benchmark.contenders.totem import running_on
from lab.pair import Pair
from lab.services import Services


class Zones(Contender):
    title = "evernat.aws, two zones"
    two_zones = True
    source = ROOT  # the checkout to deploy

    def build(self) -> None:
        pair = Pair(self.lab)
        pair.install(self.source)
        pair.playbook("site")
        self._services = Services(pair)
        self._service = pair.name(self.lab.pair()[0])
        wanted = [{"Name": "tag:Name", "Values": [self._service]}]
        (address,) = self.lab.ec2.describe_addresses(Filters=wanted)["Addresses"]
        self._elastic_ip: str = address["PublicIp"]
        self.restore()

    def settings(self) -> dict[str, Any]:
        return running_on(self.lab.hosts[self.holder()])

    def holder(self) -> str:
        return instance_with(self.lab, self._elastic_ip)

    def switch_over(self) -> float:
        other = self._services.pair.name(self.lab.peer(self.holder()))
        moment = time.monotonic()
        self._services.move(self._service, other)
        return moment

    def settle(self) -> None:
        self._services.wait_settled()

    def restore(self) -> None:
        self._services.bring_home()

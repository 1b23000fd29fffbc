# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""ours: evernat.aws, installed from its tarball and deployed by `ansible-playbook evernat.aws.site` with defaults.

lab.Lab sets only the variables that a user must provide (VPC, subnet, route table, address, image, key). A switchover
is `evernat move`. After a power failure, the host boots and rejoins the cluster automatically.
"""

from __future__ import annotations

import time
from typing import Any

from lab.benchmark.contenders.contender import Contender
from lab.benchmark.contenders.totem import running_on
from lab.cluster import wait_settled
from lab.journal import since as before
from lab.pair import Pair
from lab.takeover import failed_starts_in

SWITCH_LIMIT = 60.0  # seconds
SETTLE_LIMIT = 120.0  # seconds


class Ours(Contender):
    title = "evernat.aws"

    def build(self) -> None:
        self.pair = Pair(self.lab)
        self.pair.install()
        self.pair.playbook("site")
        self.restore()

    def settings(self) -> dict[str, Any]:
        return running_on(self.lab.hosts[self.holder()])

    def switch_over(self) -> float:
        return self.lab.switch_over(self.lab.peer(self.holder()), time.monotonic() + SWITCH_LIMIT)

    def failed_starts(self, since: float) -> int:
        lines = (
            line for host in self.lab.pair_hosts() for line in host.journal("--output=json", before(since)).splitlines()
        )
        return len(failed_starts_in(lines, since))

    def settle(self) -> None:
        wait_settled(self.lab.pair_hosts()[0], SETTLE_LIMIT)

    def restore(self) -> None:
        self.pair.restore()
        self.pair.wait_replicated()

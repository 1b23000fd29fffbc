# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""released, last-release: the first release, deployed like `ours`, and the latest one, deployed like `elastic-ip`.

They reveal performance regressions. A switchover of the first release follows its playbook: ban the active node until
the other node is active.
"""

from __future__ import annotations

import time

from lab.benchmark.contenders.elastic_ip import ElasticIp
from lab.benchmark.contenders.ours import SWITCH_LIMIT, Ours
from lab.pair import Pair
from lab.released import RELEASES, also_typed, unpack


class LastRelease(ElasticIp):
    title = f"evernat.aws, {RELEASES[-1]}"

    def build(self) -> None:
        self.source = self.lab.state / "released"
        self.source.mkdir()
        unpack(RELEASES[-1], self.source)
        super().build()


class FirstRelease(Ours):
    commit = RELEASES[0]
    title = f"evernat.aws, {commit}"

    def build(self) -> None:
        self.lab.aws.settings.large_account = False  # in one the first release builds no pair
        source = self.lab.state / "released"
        source.mkdir()
        unpack(self.commit, source)
        self.pair = Pair(self.lab)
        self.pair.install(source)
        self.pair.set_variables(also_typed(self.lab.account))
        self.pair.playbook("site")
        self.restore()

    def switch_over(self) -> float:
        to, moment = self.pair.standby, time.monotonic()
        ban = ("crm_resource", "--resource", "eni", "--ban", "--node", self.pair.name(self.pair.holder))
        self.pair.run(to, *ban)
        try:
            self.pair.wait_serving(to, SWITCH_LIMIT)
        finally:
            self.pair.run(to, "crm_resource", "--resource", "eni", "--clear")
        return moment

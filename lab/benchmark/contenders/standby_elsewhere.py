# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""standby-elsewhere: the contender elastic-ip, with its second node in an Availability Zone that has no clients."""

from __future__ import annotations

from lab.benchmark.contenders.elastic_ip import ElasticIp
from lab.pair import Pair


class StandbyElsewhere(ElasticIp):
    title = "evernat.aws, standby in another AZ"

    def build(self) -> None:
        Pair(self.lab).place_standby_elsewhere()
        super().build()

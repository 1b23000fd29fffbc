# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""elastic-ip: evernat.aws in one subnet, deployed by the playbook `site` with `provision_failover: elastic_ip`.

A failover moves the Elastic IP and the route. The first node is active before each fault.
"""

from __future__ import annotations

from lab.benchmark.contenders.zones import Zones
from lab.pair import Pair


class ElasticIp(Zones):
    title = "evernat.aws, Elastic IP and route"
    two_zones = False

    def build(self) -> None:
        Pair(self.lab).set_variables({"provision_failover": "elastic_ip"})
        super().build()

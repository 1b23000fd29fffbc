# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `site` deploys a working NAT from only a name, a subnet and the clients' route tables."""

from __future__ import annotations

import json

from lab.lab import QUICK_DELAYS, Lab, LabSettings
from tests.support.e2e.names import lab_name
from tests.support.e2e.pair_under_test import PairUnderTest

NEEDED = ("provision_name", "provision_subnet_id", "provision_route_table_ids")


def test_three_values_are_enough() -> None:
    with Lab(LabSettings(name=lab_name("three"), delays=QUICK_DELAYS)) as lab:
        pair = PairUnderTest(lab)
        pair.install()
        given = json.loads(lab.pair_file.read_text())
        lab.pair_file.write_text(json.dumps({name: given[name] for name in NEEDED}))
        pair.playbook("site")
        with pair.traffic() as traffic:
            assert traffic.stop().connects_failed == 0
        assert pair.playbook("site").changed == 0

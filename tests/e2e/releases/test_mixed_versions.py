# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a cluster halfway through an upgrade, in which each node fails over with its own version."""

from __future__ import annotations

import time
from functools import partial

import pytest

from lab.lab import Delays, Lab, LabSettings
from lab.pair import Pair
from lab.services import Services, harmed
from tests.support.e2e.names import lab_name
from tests.support.e2e.released_cluster import build

PARTITION_SECONDS = 20  # longer than a lease


def watcher_libraries(pair):
    return {pair.run(host, "ps", "-o", "args=", "-C", "evernat-watch").split(" watch ")[0] for host in pair.lab.pair()}


def partition(lab, instance):
    number = lab.fabric.isolate(instance, ["ring"])
    time.sleep(PARTITION_SECONDS)
    lab.fabric.heal(number)


@pytest.mark.parametrize(("release", "release_swaps"), [("660631d7", True), ("0a3eb19e", False)])
def test_a_partition_and_a_power_cut_are_safe_in_both_directions(tmp_path, release, release_swaps):
    with Lab(LabSettings(name=lab_name("releasemixed"), delays=Delays(api=0.05, association=1.0, route=1.0))) as lab:
        lab.aws.settings.unseen = ("instance-profile",)
        pair = Pair(lab)
        pair.set_variables({"provision_failover": "elastic_ip"})
        build(release, pair, tmp_path)
        services = Services(pair)
        services.wait_settled()
        pair.playbook("site", "--limit", "localhost,nat-b")

        for name, swaps in (("nat-a", False), ("nat-b", release_swaps)):
            services.wait_settled()
            assert (len(watcher_libraries(pair)), services.holders()) == (2, {"nat-a": name})
            (active,) = (host for host in lab.pair() if pair.name(host) == name)

            mark = lab.aws.calls.mark()
            assert not harmed(services.play(partial(partition, lab, active)))
            services.wait_settled()
            assert services.node_writes_since(mark) == {"CreateTags"}

            seen = services.play(partial(lab.power_cut, active))
            assert all(each.has_all_connections() for each in seen.values()), seen
            assert ("DisassociateAddress" in services.node_writes_since(mark)) == swaps

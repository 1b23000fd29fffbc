# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test an update that breaks forwarding, on a cluster in two AZs with alarms and a maintenance window."""

from __future__ import annotations

import pytest

from tests.support.e2e import unattended
from tests.support.terraform.cluster import cluster_on_lab

pytestmark = pytest.mark.usefixtures("installed")


def test_the_clients_of_both_azs_keep_their_nat_and_the_alarms_fire(tmp_path):
    with cluster_on_lab("tfbad", tmp_path, zones=2) as cluster:
        cluster.apply(
            zones={key: cluster.zone(number) for number, key in enumerate("ab")},
            alarm_topic_arns=[unattended.TOPIC],
            settings={"cluster_maintenance_window": unattended.window(starts_in=86400)},
        )
        instances = cluster.instances()
        unattended.check_bad_update(cluster, spared=instances["nat-a"], first=instances["nat-b"])

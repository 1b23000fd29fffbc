# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the upgrade of a cluster that has a maintenance window."""

from __future__ import annotations

import pytest

from lab.hosts.image import MIRROR
from lab.lab import QUICK_DELAYS, Lab, LabSettings
from lab.pair import Pair
from lab.services import Services
from tests.support.e2e import unattended
from tests.support.e2e.names import lab_name
from tests.support.e2e.released_cluster import build


@pytest.mark.parametrize("release", ["660631d7", "0a3eb19e", "231d6ad4", "b7f770dd", "04dfcc98", "9af6290c"])
def test_the_upgrade_loses_no_packet_and_keeps_the_last_result(tmp_path, release):
    with Lab(LabSettings(name=lab_name(f"window{release[:4]}"), delays=QUICK_DELAYS)) as lab:
        lab.aws.settings.unseen = ("instance-profile",)
        pair = Pair(lab)
        pair.set_variables({"provision_failover": "elastic_ip", "cluster_maintenance_window": unattended.window(86400)})
        build(release, pair, tmp_path)
        services = Services(pair)
        services.wait_settled()
        before = unattended.patch_now(pair, lab.pair()[0])
        assert before["result"] == "succeeded"

        seen = services.play(lambda: pair.playbook("site"))
        assert all(each.is_unharmed() and each.connects_failed == 0 for each in seen.values()), seen
        for instance in lab.pair():
            status = unattended.status(pair, instance)
            assert (status["patching"]["last_run"], status["troubles"]) == (before, [])

        # A retired source stops neither a deployment that installs a package, nor a patch run.
        for instance in lab.pair():
            pair.run(instance, "sh", "-c", f"rm -r /{MIRROR}/backports && touch --date=@0 /var/lib/apt/lists")
        assert "despite an error" in pair.playbook("site", "-e", '{"monitoring_exporters": ["node"]}').output
        unattended.offer(pair, "nftables", "a", "")
        assert unattended.patch_now(pair, lab.pair()[0])["result"] == "succeeded"
        assert all(unattended.has_update(pair, each, "a", "nftables") for each in lab.pair())
        assert [each["kind"] for each in unattended.status(pair, instance)["troubles"]] == ["apt-source"]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Roll a cluster with a maintenance window back to the last release with each tool, as docs/upgrading.md describes."""

from evernat import __version__
from lab import released
from lab.lab import QUICK_DELAYS, Lab, LabSettings
from lab.pair import Pair
from lab.services import Services
from tests.support.e2e import unattended
from tests.support.e2e.names import lab_name
from tests.support.terraform.cluster import Clients, cluster_on_lab

RELEASE = "9af6290c"
VERSION = "0.8.0"


def assert_rolled_back(pair):
    """Check that the nodes run the release, keep their window, can be patched and can fail over."""
    services = Services(pair)
    services.wait_settled()
    for node in pair.lab.pair():
        status = unattended.status(pair, node)
        assert (status["version"], status["troubles"]) == (VERSION, [])
        assert unattended.WINDOW_CONF in pair.run(node, "ls", "/etc/apt/apt.conf.d")

    assert unattended.patch_now(pair, node)["result"] == "succeeded"

    services.bring_home()
    [active] = [node for node in pair.lab.pair() if pair.name(node) == "nat-a"]
    seen = services.play(lambda: pair.lab.power_cut(active))
    assert all(each.has_all_connections() for each in seen.values()), seen


def test_a_rollback_with_ansible_loses_no_packet(tmp_path):
    with Lab(LabSettings(name=lab_name("rollback"), delays=QUICK_DELAYS)) as lab:
        pair = Pair(lab)
        pair.install()
        pair.set_variables({"provision_failover": "elastic_ip", "cluster_maintenance_window": unattended.window(86400)})
        pair.playbook("site")
        services = Services(pair)
        services.wait_settled()
        released.unpack(RELEASE, tmp_path)

        def roll_back():
            pair.install(tmp_path)
            pair.playbook("site")

        seen = services.play(roll_back)

        assert all(each.is_unharmed() and each.connects_failed == 0 for each in seen.values()), seen
        assert pair.playbook("site").changed == 0
        assert_rolled_back(pair)


def test_an_upgrade_and_a_rollback_with_terraform_replace_nothing_and_lose_no_packet(installed, tmp_path):
    window = {"cluster_maintenance_window": unattended.window(86400)}
    with cluster_on_lab(lab_name("tfrollback"), tmp_path) as cluster:
        cluster.use_module(RELEASE)
        cluster.apply(zones={"a": cluster.zone(0)}, failover="elastic_ip", settings=window)
        before = cluster.identity()
        with Clients(cluster.lab) as clients:
            clients.add("client")

            cluster.use_module()
            cluster.apply()
            for node in cluster.lab.pair():
                status = unattended.status(cluster, node)
                assert (status["version"], status["troubles"]) == (__version__, [])

            cluster.use_module(RELEASE)
            assert cluster.lab.aws.settings.idle_seconds, "the emulator must close idle connections, as AWS does"
            cluster.apply(settings=window)

            [record] = clients.stop().values()
        assert (record.died(), record.outages) == ([], ())
        assert cluster.identity() == before
        assert_rolled_back(cluster)

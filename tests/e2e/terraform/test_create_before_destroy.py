# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove a zone under a caller's create_before_destroy, with which its instance keeps running until both waits end."""

from __future__ import annotations

from tests.support.terraform.cluster import Clients, cluster_on_lab, dead_connections

DEPENDENT = """
resource "terraform_data" "allow_list" {
  input = module.nat.nat_public_ips
  lifecycle { create_before_destroy = true }
}
"""


def test_a_zone_is_removed_and_the_others_lose_no_packet(installed, tmp_path):
    with cluster_on_lab("tfcbd", tmp_path, zones=3) as cluster:
        cluster.tofu.folder.joinpath("dependent.tf").write_text(DEPENDENT)
        cluster.apply(zones={key: cluster.zone(number) for number, key in enumerate("abc")})
        with Clients(cluster.lab) as clients:
            clients.add(*(zone.client for zone in cluster.lab.account.zones[1:]))

            cluster.apply(zones={"b": cluster.zone(1), "c": cluster.zone(2)})

            records = clients.stop()
        assert dead_connections(records) == {}
        assert [record.outages for record in records.values()] == [(), ()]
        assert sorted(cluster.instances()) == ["nat-b", "nat-c"]
        assert len(cluster.lab.ec2.describe_addresses()["Addresses"]) == 4
        assert [cluster.status(name)["troubles"] for name in cluster.instances()] == [[], []]

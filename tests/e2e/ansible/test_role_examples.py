# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the examples of the node roles' READMEs as printed, on instances that the user has created."""

from __future__ import annotations

from lab.lab import QUICK_DELAYS, Lab, LabSettings
from tests.support.docs import examples
from tests.support.e2e import existing_objects
from tests.support.e2e.names import lab_name
from tests.support.e2e.pair_under_test import PairUnderTest


def test_the_examples_build_a_cluster_that_forwards() -> None:
    with Lab(LabSettings(name=lab_name("readme"), delays=QUICK_DELAYS)) as lab:
        pair = PairUnderTest(lab)
        pair.install()
        existing = existing_objects.make(lab)
        eni, (first, second) = existing.interface, existing.hosts.values()
        values = {
            "10.0.1.100": eni["PrivateIpAddress"],
            "10.0.1.10": first["PrivateIpAddress"],
            "10.0.1.11": second["PrivateIpAddress"],
            "eni-0123456789abcdef0": eni["NetworkInterfaceId"],
            "06:00:00:00:00:01": eni["MacAddress"],
        }
        inventory, playbook = lab.state / "inventory.ini", lab.state / "playbook.yml"
        lines = [f"{name} ansible_host={host['PublicIpAddress']}\n" for name, host in existing.hosts.items()]
        inventory.write_text("".join(lines))
        printed = "".join(map(examples.of_role, ("router", "cluster", "monitoring")))
        playbook.write_text(examples.filled(printed, values))
        arguments = (str(playbook), "-i", str(inventory), "-u", "admin")
        for name in existing.hosts:  # the user's instances have been running for a while
            lab.operator.run(["ansible", name, *arguments[1:], "-m", "wait_for_connection"], timeout=660)

        lab.operator.playbook(*arguments)

        assert lab.operator.playbook(*arguments).changed_tasks() == []
        route = {"RouteTableId": existing.route_table_id, "DestinationCidrBlock": "0.0.0.0/0"}
        lab.ec2.create_route(**route, NetworkInterfaceId=eni["NetworkInterfaceId"])
        pair.prepare()
        with pair.traffic() as traffic:
            assert traffic.stop().egress_addresses() == [existing.elastic_ip["PublicIp"]]
        assert pair.run(pair.holder, "systemctl", "is-active", "prometheus-node-exporter") == "active\n"

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the manual's migrations with real instances, under traffic that includes a fixed-port UDP flow."""

from __future__ import annotations

import time
from contextlib import contextmanager

import pytest

from lab import nat_instance
from lab.lab import Delays
from lab.migration import observe
from tests.support.terraform import migration
from tests.support.terraform.cluster import RELEASED_WITH_ZONES, cluster_on_lab

pytestmark = pytest.mark.usefixtures("installed")
DELAYS = Delays(association=1.0, route=1.0)
AWS_SECONDS = 2 * DELAYS.api + max(DELAYS.association, DELAYS.route)
TAKE_BACK_SECONDS = 25.0  # long enough for a failover and the reconciler's passes
ELASTIC_IP = '  failover = "elastic_ip"\n'


class Migration:
    """A root module that is edited step by step, on a lab with a client in each AZ."""

    def __init__(self, cluster):
        self.cluster, self.lab, self.tofu = cluster, cluster.lab, cluster.tofu
        self.start, self.steps, self.arguments, self.egress_ip = migration.VPC, (), "", ""
        zones = self.lab.account.zones
        self.clients = [zone.client for zone in zones]
        tables = [zone.private_route_table_id for zone in zones]
        migration.write_stand_ins(self.tofu.folder.parent, [zone.public_subnet_id for zone in zones], tables)
        (self.tofu.folder / "main.tf.json").unlink()

    def apply(self, *steps):
        self.steps += steps
        text = migration.configuration(self.start, self.steps, self.arguments)
        text = text.replace(migration.EGRESS_IP, self.egress_ip)
        for_lab = '"../terraform"\n  instance_types = ["t3.small"]'
        (self.tofu.folder / "main.tf").write_text(text.replace(f'"{migration.SOURCE}"', for_lab))
        self.tofu("init", "-no-color")
        self.tofu.apply()

    def observe(self, action):
        """Return what each client experiences during an action."""
        seen = observe(self.lab.fabric, self.clients, action)
        print(self.steps[-1:], seen, flush=True)
        return [seen[name] for name in self.clients]

    def step(self, *steps):
        return self.observe(lambda: self.apply(*steps))

    def elastic_ips(self):
        """Return the account's Elastic IPs with their tag Name."""
        return {
            each["PublicIp"]: next((tag["Value"] for tag in each.get("Tags", ()) if tag["Key"] == "Name"), "")
            for each in self.lab.ec2.describe_addresses()["Addresses"]
        }

    def elastic_ip(self, name):
        [address] = [address for address, tag in self.elastic_ips().items() if tag == name]
        return address

    def crash_active(self, name):
        """Cut the power of the active instance of a single-AZ cluster, and give the standby time to act."""
        [active] = [each["name"] for each in self.cluster.status(f"{name}-a")["hosts"] if each["serves"]]
        self.lab.power_cut(self.cluster.instances()[active])
        time.sleep(TAKE_BACK_SECONDS)

    def check_settled(self, elastic_ips):
        assert self.tofu.changes() == ""
        assert len(self.elastic_ips()) == elastic_ips
        for name in self.cluster.instances():
            assert [each for each in self.cluster.status(name)["troubles"] if each["level"] != "info"] == []


@contextmanager
def migrating(name, folder, zones):
    with cluster_on_lab(name, folder, zones, delays=DELAYS) as cluster:
        yield Migration(cluster)


def check_undisturbed(observations, addresses):
    for seen, address in zip(observations, addresses, strict=True):
        seen.check_undisturbed(address)


def check_cutover(observations, before, after):
    for seen, old, new in zip(observations, before, after, strict=True):
        seen.check([*dict.fromkeys((old, new))], AWS_SECONDS)
        assert seen.resets <= 1, seen


@pytest.mark.parametrize("names", [["nat-a"], ["nat-eu-west-1a", "nat-eu-west-1b"]], ids=["single-AZ", "multi-AZ"])
def test_clients_have_nat_after_every_step(tmp_path, names):
    """Migrate from NAT gateways, and end with their Elastic IPs."""
    with migrating(f"tfgateway{len(names)}", tmp_path, len(names)) as run:
        run.start = migration.VPC_WITH_GATEWAYS
        run.apply()
        added = run.step("add")
        kept, temporary = [seen.addresses[0] for seen in added], [run.elastic_ip(name) for name in names]
        check_undisturbed(added, kept)
        check_cutover(run.step("switch"), kept, temporary)
        check_undisturbed(run.step("remove", "keep"), temporary)
        check_cutover(run.step("reuse"), temporary, kept)
        run.check_settled(elastic_ips=2 + len(names))
        assert run.elastic_ips().keys().isdisjoint(temporary)


@pytest.mark.parametrize("failover", [ELASTIC_IP, migration.FLOATING_ENI], ids=["elastic_ip", "floating_eni"])
def test_from_a_nat_instance_to_one_az_and_then_to_several(tmp_path, failover):
    with migrating("tfinstance", tmp_path, zones=2) as run:
        lab, old = run.lab, nat_instance.launch(run.lab, [], "")
        run.start, run.arguments = run.start + migration.OLD_INSTANCE % old.interface_id, failover
        run.apply()
        lab.ec2.associate_address(AllocationId=run.tofu.outputs()["allocation_id"], NetworkInterfaceId=old.interface_id)
        [run.egress_ip] = run.elastic_ips()
        kept = [run.egress_ip] * 2

        lab.aws.settings.elastic_ip_quota = 3
        check_cutover(run.step("instance"), kept, kept)
        lab.ec2.terminate_instances(InstanceIds=[old.instance_id])
        check_undisturbed(run.step("instance_gone"), kept)
        run.check_settled(elastic_ips=3)

        lab.aws.settings.elastic_ip_quota = 6
        seen = run.step("hand_over", "several_zones")
        addresses = [kept[0], run.elastic_ip("egress-b")]
        check_cutover(seen, kept, addresses)
        check_undisturbed(run.observe(lambda: run.crash_active("nat")), addresses)
        check_undisturbed(run.step("old_gone"), addresses)
        run.check_settled(elastic_ips=4)


def test_from_a_released_floating_eni_to_elastic_ip_failover(tmp_path):
    with migrating("tfmethod", tmp_path, zones=2) as run:
        lab, zone = run.lab, run.lab.account.zones[0]
        lab.aws.settings.elastic_ip_quota = 5
        run.start += migration.OLD_CLUSTER
        run.cluster.use_module(RELEASED_WITH_ZONES)
        run.apply()
        run.egress_ip = run.elastic_ip("nat")
        kept = [run.egress_ip] * 2
        run.cluster.use_module()
        check_undisturbed(run.step(), kept)

        check_cutover(run.step("hand_over", "one_zone"), kept, kept)
        assert run.tofu.changes() == ""
        check_undisturbed(run.observe(lambda: run.crash_active("nat")), kept)
        check_undisturbed(run.step("old_gone"), kept)
        run.check_settled(elastic_ips=3)

        print("A new subnet has NAT without a rollout, and the new cluster fails over with its connections.")
        for instance in lab.pair():
            run.cluster.run(instance, "systemctl", "stop", "evernat-apply.timer", "evernat-apply.service")
        subnet = lab.ec2.create_subnet(VpcId=lab.account.vpc_id, CidrBlock="10.0.50.0/24", AvailabilityZone=zone.name)
        lab.ec2.associate_route_table(SubnetId=subnet["Subnet"]["SubnetId"], RouteTableId=zone.private_route_table_id)
        lab.fabric.add_client(subnet["Subnet"]["SubnetId"], "10.0.50.10", "later")
        run.clients.append("later")
        for seen in run.observe(lambda: run.crash_active("egress")):
            assert (seen.addresses, seen.dead_flows, seen.resets) == (kept[:1], [], 0)

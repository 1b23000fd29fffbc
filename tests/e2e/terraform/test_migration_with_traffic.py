# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the manual's migrations with real instances, under traffic that includes a fixed-port UDP flow."""

from __future__ import annotations

import re
import time
from contextlib import contextmanager

import pytest

from lab import ROOT, nat_instance
from lab.lab import Delays
from lab.migration import observe
from lab.pair import Pair
from tests.support.e2e.logs import connection_errors
from tests.support.e2e.migration_manual import Manual
from tests.support.terraform import migration
from tests.support.terraform.cluster import RELEASED_WITH_ZONES, cluster_on_lab

pytestmark = pytest.mark.usefixtures("installed")
DELAYS = Delays(association=1.0, route=1.0)
AWS_SECONDS = 2 * DELAYS.api + max(DELAYS.association, DELAYS.route)
GATEWAY_SECONDS = 8.0  # to create or delete a NAT gateway
TAKE_BACK_SECONDS = 25.0  # long enough for a failover and the reconciler's passes
ELASTIC_IP = '  failover = "elastic_ip"\n'


class Migration:
    """A root module that is edited step by step, on a lab with a client in each AZ."""

    def __init__(self, cluster, has_one_table):
        self.cluster, self.lab, self.tofu = cluster, cluster.lab, cluster.tofu
        self.start, self.steps, self.arguments, self.egress_ip = migration.VPC, (), "", ""
        zones = self.lab.account.zones
        self.clients = [zone.client for zone in zones]
        tables = [zone.private_route_table_id for zone in zones]
        if has_one_table:
            self._share_table(tables.pop(), tables[0])
        self.lab.aws.settings.nat_gateway_delay = GATEWAY_SECONDS
        (self.tofu.folder / "evernat").symlink_to(ROOT)  # for the plan check
        migration.write_stand_ins(self.tofu.folder.parent, [zone.public_subnet_id for zone in zones], tables)
        (self.tofu.folder / "main.tf.json").unlink()

    def _share_table(self, unused, shared):
        [table] = self.lab.ec2.describe_route_tables(RouteTableIds=[unused])["RouteTables"]
        for each in table["Associations"]:
            self.lab.ec2.replace_route_table_association(
                AssociationId=each["RouteTableAssociationId"], RouteTableId=shared
            )

    def edit(self, *steps):
        self.steps += steps
        text = migration.configuration(self.start, self.steps, self.arguments)
        text = text.replace(migration.EGRESS_IP, self.egress_ip)
        for_lab = '"../terraform"\n  instance_types = ["t3.small"]'
        (self.tofu.folder / "main.tf").write_text(text.replace(f'"{migration.SOURCE}"', for_lab))
        self.tofu("init", "-no-color")

    def apply(self, *steps):
        self.edit(*steps)
        self.tofu.apply()

    def safe_step(self, *steps, check_options=""):
        """Apply a step with the manual's commands, which write its moved blocks."""
        self.edit(*steps)
        return self.observe(lambda: migration.apply_safely(self.tofu, steps[-1], check_options))

    def observe(self, action):
        """Return what each client experiences during an action, and until its last AWS call has taken effect."""
        seen = observe(self.lab.fabric, self.clients, lambda: (action(), time.sleep(2 * AWS_SECONDS)))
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
def migrating(name, folder, zones, has_one_table=False):
    with cluster_on_lab(name, folder, zones, delays=DELAYS) as cluster:
        yield Migration(cluster, has_one_table)


def check_undisturbed(observations, addresses):
    for seen, address in zip(observations, addresses, strict=True):
        seen.check_undisturbed(address)


def check_cutover(observations, before, after):
    for seen, old, new in zip(observations, before, after, strict=True):
        seen.check([*dict.fromkeys((old, new))], AWS_SECONDS)
        assert seen.resets <= 1, seen


def check_outage(observations, addresses):
    for seen, address in zip(observations, addresses, strict=True):
        assert (seen.addresses, seen.dead_flows) == ([address], [])


def leave(run, addresses, step="leave"):
    """Go back to gateways. Terraform polls a new gateway about every ten seconds."""
    observations = run.safe_step(step)
    check_outage(observations, addresses)
    assert all(max(seen.downtime, seen.udp_downtime) < GATEWAY_SECONDS + 60 for seen in observations), observations
    check_undisturbed(run.safe_step("left"), addresses)
    assert run.elastic_ips().keys() == {*addresses}


def test_from_three_gateways_and_back(tmp_path):
    with migrating("tfgateway3", tmp_path, zones=3) as run:
        run.lab.aws.settings.elastic_ip_quota = 6
        run.start = migration.VPC_WITH_GATEWAYS
        run.apply()
        first, second, last = original = [seen.addresses[0] for seen in run.observe(lambda: None)]
        check_cutover(run.safe_step("cover"), original, [last] * 3)
        check_cutover(run.safe_step("several"), [last] * 3, [first, second, first])
        check_cutover(run.safe_step("last"), [first, second, first], original)
        run.check_settled(elastic_ips=6)
        leave(run, original)


def test_from_one_gateway_through_a_bypass_and_back(tmp_path):
    with migrating("tfgateway1", tmp_path, zones=2, has_one_table=True) as run:
        lab = run.lab
        run.start = migration.VPC_WITH_GATEWAYS
        run.apply()
        added = run.safe_step("add")
        kept, temporary = [seen.addresses[0] for seen in added], [run.elastic_ip("nat-a")] * 2
        check_undisturbed(added, kept)
        check_cutover(run.safe_step("switch"), kept, temporary)
        check_cutover(run.safe_step("reuse", check_options=f"--release {temporary[0]}"), temporary, kept)
        run.check_settled(elastic_ips=3)

        print("An apply that changes the instances' settings keeps the bypass.")
        Pair(lab).install()
        manual = Manual(lab)
        bypassed = run.observe(lambda: manual.follow("bypass"))
        detour = [seen.addresses[-1] for seen in bypassed]
        check_cutover(bypassed, kept, detour)
        run.arguments = "  settings = { cluster_check_interval = 60 }\n"
        check_undisturbed(run.step(), detour)
        bypass_id = re.search(r'end_bypass = \\?"(\w+)', manual.output)[1]
        run.arguments += f'  end_bypass = "{bypass_id}"\n'
        check_cutover(run.step(), detour, kept)
        check_undisturbed(run.observe(lambda: manual.follow("bypass-finish")), kept)
        assert len(run.elastic_ips()) == 3
        assert connection_errors(lab) == []
        leave(run, kept)


def test_one_address_and_two_tables_go_to_one_gateway(tmp_path):
    with migrating("tfshared", tmp_path, zones=2) as run:
        run.start += migration.ONE_ADDRESS
        run.apply()
        leave(run, run.tofu.outputs()["vpc"]["addresses"] * 2, "leave_shared")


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
        check_cutover(run.safe_step("instance"), kept, kept)
        lab.ec2.terminate_instances(InstanceIds=[old.instance_id])
        check_undisturbed(run.safe_step("instance_gone"), kept)
        run.check_settled(elastic_ips=3)

        lab.aws.settings.elastic_ip_quota = 6
        seen = run.safe_step("hand_over", "several_zones")
        addresses = [kept[0], run.elastic_ip("egress-b")]
        check_cutover(seen, kept, addresses)
        check_undisturbed(run.observe(lambda: run.crash_active("nat")), addresses)
        check_undisturbed(run.safe_step("old_gone"), addresses)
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

        check_cutover(run.safe_step("hand_over", "one_zone"), kept, kept)
        assert run.tofu.changes() == ""
        check_undisturbed(run.observe(lambda: run.crash_active("nat")), kept)
        check_undisturbed(run.safe_step("old_gone"), kept)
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

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster that the Terraform module creates on a lab, with instances that boot and configure themselves."""

from __future__ import annotations

import json
import shutil
import time
from contextlib import ExitStack, contextmanager

from lab import released
from lab.aws import AwsSettings
from lab.cluster import wait_for
from lab.hosts import image
from lab.lab import Lab, LabError, LabSettings
from lab.logs import save_logs
from lab.services import Services
from lab.vpc.traffic import Traffic, TrafficSettings
from tests.support.e2e.pair_under_test import PairUnderTest
from tests.support.terraform.signed_repository import signed_repository
from tests.support.terraform.tofu import MODULE_DIRECTORIES, copy_module, tofu

RELEASED = "3a49e224"  # the first release with the module
RELEASED_WITH_ZONES = "4feba8cc"  # a release with the inputs `zones` and `failover`
READY_SECONDS = 900.0  # on a busy machine: an instance installs packages and runs a playbook
RECOVERY_SECONDS = 90.0
NO_MIRRORS = "deb file:/srv/unreachable trixie main\n"
# Light enough to run beside booting instances for an hour.
LONG_TRAFFIC = {
    "udp_interval": 0.05,
    "tcp_interval": 2.0,
    "echo_flows": 3,
    "download_flows": 2,
    "bulk": False,
    "maximum": 5400.0,
}


class TofuLab(Lab):
    """A lab whose package repository is signed like Debian's, and can be made unreachable for new instances."""

    has_mirrors = True

    def files_for(self, instance):
        repository = signed_repository(image.ensure(self.settings.release), self.settings.release)
        unreachable = {} if self.has_mirrors else {"/etc/apt/sources.list": NO_MIRRORS}
        return {**super().files_for(instance), **repository, **unreachable}

    def interface(self, address=""):
        """Return the ENI to which the first client's route leads."""
        found = self.aws.snapshot()
        for route in found.route_tables[self.account.private_route_table_id].routes:
            if route.target_id in found.interfaces:
                return found.interfaces[route.target_id]
        raise LabError("no route leads to the cluster yet")

    def elastic_ip(self):
        [address] = self.interface().public_ips.values()
        return address


class Cluster(PairUnderTest):
    def __init__(self, lab, run):
        super().__init__(lab)
        self.tofu = run
        # The lab's instances are x86 machines.
        self.arguments = {"source": "../terraform", "instance_types": ["t3.small"]}

    def zone(self, number, **more):
        """Return an entry of the input `zones` for one of the lab's AZs."""
        zone = self.lab.account.zones[number]
        return {"subnet_id": zone.public_subnet_id, "route_tables": {"private": zone.private_route_table_id}, **more}

    def create_with(self, commit, zones=1):
        """Create the cluster with a released module, whose apply does not wait, and with the list inputs."""
        chosen = self.lab.account.zones[:zones]
        self.set(
            subnet_ids=[zone.public_subnet_id for zone in chosen],
            route_table_ids=[zone.private_route_table_id for zone in chosen],
            client_cidrs=[zone.private_cidr for zone in chosen] if zones > 1 else None,
        )
        self.use_module(commit)
        self.tofu.apply()
        self.wait_until(
            "both instances have applied the configuration",
            lambda: [bool(report["applied"]) for report in self.reports().values()] == [True, True],
        )
        Services(self).bring_home() if zones > 1 else self.wait_replicated()

    def identity(self):
        """Return what an upgrade must keep: instances, ENIs, Elastic IPs with their associations, and routes."""
        ec2 = self.lab.ec2
        return (
            self.instances(),
            set(self.lab.aws.snapshot().interfaces),
            {(each["AllocationId"], each.get("AssociationId")) for each in ec2.describe_addresses()["Addresses"]},
            {table["RouteTableId"]: table["Routes"] for table in ec2.describe_route_tables()["RouteTables"]},
        )

    def set(self, **arguments):
        """Change the module's arguments. None removes one."""
        self.arguments = {name: value for name, value in {**self.arguments, **arguments}.items() if value is not None}
        outputs = {name: {"value": f"${{try(module.nat.{name}, null)}}"} for name in ("nat_public_ips", "inventory")}
        configuration = {"module": {"nat": self.arguments}, "output": outputs}
        self.tofu.folder.joinpath("main.tf.json").write_text(json.dumps(configuration))

    def apply(self, **arguments):
        """Apply changed arguments, and check that nothing is left to do."""
        self.set(**arguments)
        output = self.tofu.apply()
        assert self.tofu.changes() == ""
        return output

    def playbook(self, name, *arguments, **options):
        """Run a playbook of the installed collection with the module's output `inventory`."""
        inventory = self.lab.state / "nat.yml"
        inventory.write_text(self.tofu.outputs()["inventory"])
        return self.lab.operator.playbook(f"evernat.aws.{name}", "-i", str(inventory), *arguments, **options)

    def run_stop_trial(self):
        """Stop and start an instance with the playbook `trial`, and check that the cluster is unchanged."""
        before, folder = self.instances(), str(self.lab.state)
        trial = {"trial_confirm": False, "trial_runs": 1, "trial_faults": ["stop"], "trial_folder": folder}
        self.playbook("trial", "-e", json.dumps(trial))
        self.wait_in_service()
        assert self.instances() == before
        assert self.tofu.changes() == ""

    def use_module(self, commit=None):
        """Put a released version of the module in place, or by default this checkout's."""
        # The rollouts of 0.7.0 and earlier stall on a closed connection. An upgrade from them gets no such help.
        stalls = commit in released.RELEASES[: released.RELEASES.index("231d6ad4")]
        self.lab.aws.settings.idle_seconds = None if stalls else AwsSettings.idle_seconds
        root = self.tofu.folder.parent
        for part in MODULE_DIRECTORIES:
            shutil.rmtree(root / part, ignore_errors=True)
        released.unpack(commit, root) if commit else copy_module(root)
        self.tofu("init", "-no-color")

    def instances(self):
        """Return the IDs of the instances that are not terminated, by name."""
        known = self.lab.aws.snapshot().instances
        return {known[each].tags["Name"]: each for each in self.lab.pair()}

    def status(self, name):
        return Services(self).said(self.instances()[name])

    def objects(self, prefix=""):
        """Return the objects in the cluster's bucket."""
        s3 = self.lab.client("s3")
        [bucket] = s3.list_buckets()["Buckets"]
        names = [each["Key"] for each in s3.list_objects_v2(Bucket=bucket["Name"], Prefix=prefix).get("Contents", [])]
        return {name: s3.get_object(Bucket=bucket["Name"], Key=name)["Body"].read() for name in names}

    def reports(self):
        return {
            name[len("hosts/") : -len(".json")]: json.loads(body) for name, body in self.objects("hosts/nat-").items()
        }

    def wait_until(self, what, holds):
        wait_for(what, lambda: holds() or time.sleep(1), READY_SECONDS, self.journals)

    def wait_in_service(self, without=()):
        """Wait until each Auto Scaling group has an instance InService, none of which is in `without`."""

        def holds():
            groups = [group.instances for group in self.lab.aws.groups().values()]
            return all([*each.values()] == ["InService"] and each.keys().isdisjoint(without) for each in groups)

        self.wait_until("all instances are InService", holds)

    def wait_mirror_saved(self):
        self.wait_until("the packages are saved in the bucket", lambda: bool(self.objects("hosts/mirror-")))

    def journals(self, lines=25):
        hosts = [self.lab.hosts[each] for each in self.lab.pair() if each in self.lab.hosts]
        return "\n".join(host.journal("--unit=evernat-apply", f"--lines={lines}") for host in hosts if host.is_on())

    def destroy(self):
        save_logs(self.lab)
        self.tofu.destroy()

    def leftovers(self):
        """Return what the module has left in the account."""
        client, found = self.lab.client, self.lab.aws.snapshot()
        left = {
            "instances": self.lab.pair(),
            "interfaces": [*found.interfaces],
            "addresses": self.lab.ec2.describe_addresses()["Addresses"],
            "launch templates": self.lab.ec2.describe_launch_templates()["LaunchTemplates"],
            "security groups": [
                group["GroupName"]
                for group in self.lab.ec2.describe_security_groups()["SecurityGroups"]
                if group["GroupName"] != "default"
            ],
            "routes": [
                route
                for table in self.lab.ec2.describe_route_tables()["RouteTables"]
                for route in table["Routes"]
                if route["State"] == "blackhole" or route.get("NetworkInterfaceId")
            ],
            "groups": [*self.lab.aws.groups()],
            "stacks": [name for name, stack in self.lab.aws.stacks().items() if stack.status != "DELETE_COMPLETE"],
            "buckets": client("s3").list_buckets()["Buckets"],
            "roles": client("iam").list_roles()["Roles"],
        }
        return {kind: each for kind, each in left.items() if each}


class Clients:
    """Long-lived connections of clients that join one after the other."""

    def __init__(self, lab):
        self._lab, self._stack = lab, ExitStack()
        self._traffic = {}

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self._stack.close()

    def add(self, *names):
        for name in names:
            record = self._lab.state / f"{name}-{time.monotonic_ns()}.jsonl"
            traffic = Traffic(self._lab.fabric, record, name, TrafficSettings(serve=not self._traffic, **LONG_TRAFFIC))
            self._traffic[name] = self._stack.enter_context(traffic)
            traffic.start(time.monotonic() + RECOVERY_SECONDS)
            traffic.wait_until_established(time.monotonic() + RECOVERY_SECONDS)

    def wait_flowing(self, connections_survive=True):
        """Wait until each connection has had new data, or has been closed."""
        now = time.monotonic()
        for traffic in self._traffic.values():
            traffic.wait_until_flowing(now + RECOVERY_SECONDS, since=now)
            if connections_survive:
                traffic.wait_for_flows(now + 2 * RECOVERY_SECONDS, since=now)

    def stop(self, connections_survive=True):
        """Return each client's record. The first client also runs the servers, so it stops last."""
        self.wait_flowing(connections_survive)
        records = {name: self._traffic[name].stop() for name in reversed(self._traffic)}
        for name, record in records.items():
            print(f"{name}: outages of {[round(each.milliseconds or 0) for each in record.outages]} ms")
        return records


def dead_connections(records):
    return {name: record.died() for name, record in records.items() if record.died()}


@contextmanager
def cluster_on_lab(name, folder, zones=1, **settings):
    """Yield a cluster on a lab with an empty VPC. Nothing is applied yet. The instances' logs end up in lab/out."""
    main = folder / "main"
    main.mkdir()
    lab = TofuLab(LabSettings(name=name, zones=zones, **settings))
    with lab, tofu(main, lab._endpoint, lab.aws.settings.region) as run:
        cluster = Cluster(lab, run)
        cluster.set()
        cluster.use_module()
        try:
            yield cluster
        finally:
            save_logs(cluster.lab)

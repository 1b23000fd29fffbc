# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the printed examples that need no node, and the role provision as a user's own playbook calls it.

tests/e2e/ansible/test_own_playbooks.py and test_role_examples.py run the others.
"""

from __future__ import annotations

import json
import textwrap

import pytest

from lab.account import make_subnet
from lab.aws.settings import DEBIAN_13_AMI
from tests.support.docs import examples, roles
from tests.support.emulator.emulated_site import PROVISION

PLAY = "- hosts: localhost\n  gather_facts: false\n  tasks:\n"
MODULES = examples.of_public_modules()
UNREACHABLE = 4  # ansible-playbook's exit code


@pytest.fixture
def ssh(tmp_path):
    """The ssh command of the playbooks. It connects to nothing, and logs its arguments to ssh.log."""
    command = tmp_path / "ssh"
    command.write_text('#!/bin/sh\necho "$@" >>"$0.log"\n')
    command.chmod(0o755)
    return command


@pytest.fixture
def play(site, ssh, tmp_path, monkeypatch):
    """Empty the account, and return a function that runs the text of a playbook."""
    site.fill()
    monkeypatch.setitem(site.operator.environment, "ANSIBLE_SSH_EXECUTABLE", str(ssh))

    def run(text, *arguments, check=True, **variables):
        playbook = tmp_path / "playbook.yml"
        playbook.write_text(text)
        given = {"verify_egress_url": site.variables()["verify_egress_url"], **variables}
        return site.operator.playbook(str(playbook), "-e", json.dumps(given), *arguments, check=check)

    return run


class Instances:
    """Two instances, of which the first holds the ENI."""

    def __init__(self, site):
        self._ec2, subnet = site.ec2, site.account.public_subnet_id
        wanted = {"ImageId": DEBIAN_13_AMI, "InstanceType": "t3.small", "MinCount": 2, "MaxCount": 2}
        launched = self._ec2.run_instances(SubnetId=subnet, **wanted)["Instances"]
        self.first, self.second = (each["InstanceId"] for each in launched)
        self._ec2.get_waiter("instance_running").wait(InstanceIds=[self.first, self.second], WaiterConfig={"Delay": 1})
        self.eni = self._ec2.create_network_interface(SubnetId=subnet)["NetworkInterface"]["NetworkInterfaceId"]
        self._ec2.create_tags(Resources=[self.eni], Tags=[{"Key": "Name", "Value": "nat"}])
        self._ec2.attach_network_interface(NetworkInterfaceId=self.eni, InstanceId=self.first, DeviceIndex=1)
        self.values = {
            "i-0123456789abcdef0": self.first,
            "i-0fedcba9876543210": self.second,
            "eni-0123456789abcdef0": self.eni,
            "subnet-0123456789abcdef0": subnet,
        }

    def _interfaces(self, name, value):
        return self._ec2.describe_network_interfaces(Filters=[{"Name": name, "Values": [value]}])["NetworkInterfaces"]

    def holder(self):
        (eni,) = self._interfaces("network-interface-id", self.eni)
        return eni.get("Attachment", {}).get("InstanceId")

    def checks(self, instance):
        """Return the source/destination check of each of an instance's ENIs, by device index."""
        found = self._interfaces("attachment.instance-id", instance)
        return {each["Attachment"]["DeviceIndex"]: each["SourceDestCheck"] for each in found}


@pytest.fixture
def instances(site, play):
    return Instances(site)


def as_playbook(tasks):
    return PLAY + textwrap.indent(tasks, "    ")


def entry_point(name):
    return as_playbook(f"- ansible.builtin.import_role: {{name: evernat.aws.provision, tasks_from: {name}}}\n")


def provision_example(site):
    values = {
        "subnet-0123456789abcdef0": site.account.public_subnet_id,
        "rtb-0123456789abcdef0": site.account.private_route_table_id,
    }
    return examples.filled(examples.of_role("provision"), values)


@pytest.fixture
def key(site):
    """The public key. A user's is in ~/.ssh, where the role finds it."""
    return {"provision_public_key": site.public_key}


def test_no_example_is_left_out():
    assert sorted(MODULES) == ["eni_move", "nat_pair_info", "nat_sourcedest"]
    pages = {role: (roles.ROLES / role / "README.md").read_text() for role in roles.NAMES}
    assert {role: text.count("```") // 2 for role, text in pages.items()} == {
        "cluster": 1,
        "monitoring": 1,
        "provision": 1,
        "router": 1,
        "trial": 0,
    }


@pytest.mark.parametrize("task", MODULES["eni_move"].strip().split("\n\n"), ids=lambda task: task.split("\n")[0][8:40])
def test_each_example_of_eni_move(play, instances, task):
    assert play(as_playbook(examples.filled(task, instances.values))).changed == 1
    assert instances.holder() == (None if "state: detached" in task else instances.second)


def test_the_examples_of_nat_sourcedest(play, instances):
    assert play(as_playbook(examples.filled(MODULES["nat_sourcedest"], instances.values))).changed == 2
    assert instances.checks(instances.first) == {0: True, 1: False}
    assert instances.checks(instances.second) == {0: False}


def test_the_examples_of_nat_pair_info(site, play):
    site.provision()
    example = as_playbook(MODULES["nat_pair_info"])
    assert "nat: " in play(example, check=False).output.partition("failed: [localhost]")[2], "the ENI is detached"
    eni, node = site.eni()["NetworkInterfaceId"], site.hosts()[0]["InstanceId"]
    site.ec2.attach_network_interface(NetworkInterfaceId=eni, InstanceId=node, DeviceIndex=1)
    assert play(example).changed == 0


def test_the_example_of_the_readme(play, instances):
    (tasks,) = examples.blocks("README.md")
    play(as_playbook(examples.filled(tasks, instances.values)))
    assert (instances.holder(), instances.checks(instances.second)[0]) == (instances.second, False)


def test_the_manuals_module_defaults_override_the_environment(site, play, instances, monkeypatch):
    for name in ("AWS_REGION", "AWS_DEFAULT_REGION"):
        monkeypatch.delitem(site.operator.environment, name, raising=False)
    playbook = examples.filled(examples.MODULES_PLAYBOOK, instances.values)
    assert play(playbook).changed == 2
    assert (instances.holder(), instances.checks(instances.second)) == (instances.second, {0: False, 1: False})
    assert play(playbook).changed == 0


def test_the_example_of_the_role_provision_waits_for_its_instances_and_sets_no_route(site, play, ssh, key):
    mark = site.aws.calls.mark()
    play(provision_example(site), **key)
    assert {"CreateRoute", "ReplaceRoute"}.isdisjoint(site.writes(mark))
    waits = [line for line in ssh.with_suffix(".log").read_text().splitlines() if "/bin/sh" in line]
    assert [any(host["PublicIpAddress"] in line for line in waits) for host in site.hosts()] == [True, True]
    assert play(provision_example(site), **key).changed == 0


def test_the_manuals_playbook_previews_a_new_cluster(site, play):
    mark = site.aws.calls.mark()
    output = play(examples.BUILD_PLAYBOOK, "--check", **site.variables()).output
    assert "would point 0.0.0.0/0" in output
    assert "would make an image of nat-a" in output
    assert site.writes(mark) == []


@pytest.mark.parametrize("source", ["play", "ansible.cfg"])
def test_provision_refuses_the_strategy_free_before_any_change(site, play, key, source, monkeypatch):
    playbook = provision_example(site)
    if source == "play":
        playbook = examples.with_keywords(playbook, "localhost", strategy="free")
    else:
        monkeypatch.setitem(site.operator.environment, "ANSIBLE_STRATEGY", "free")
    mark = site.aws.calls.mark()
    assert "Set `strategy: linear` in this play." in play(playbook, check=False, **key).output
    assert site.writes(mark) == []
    assert play(examples.with_keywords(playbook, "localhost", strategy="linear"), **key).changed == 1


@pytest.mark.parametrize("before", [["main"], []], ids=["after main", "alone"])
def test_routes_changes_nothing_before_a_node_forwards(site, play, before):
    variables = site.variables(provision_put_routes=False)
    play(entry_point("main"), **variables)
    mark = site.aws.calls.mark()
    run = play("".join(map(entry_point, [*before, "routes"])), check=False, **variables)
    assert run.rc != 0
    assert "run the roles provision, router and cluster before `tasks_from: routes`" in run.output
    assert site.writes(mark) == []


def test_with_its_defaults_provision_adds_a_missing_route_but_replaces_no_working_one(site, play):
    route = {"RouteTableId": site.account.private_route_table_id, "DestinationCidrBlock": "0.0.0.0/0"}
    (gateway,) = site.ec2.describe_internet_gateways()["InternetGateways"]
    site.ec2.create_route(**route, GatewayId=gateway["InternetGatewayId"])
    variables = site.variables(provision_replace_default_routes=True)
    mark = site.aws.calls.mark()
    run = play(entry_point("main"), check=False, **variables)
    assert f"This would switch {route['RouteTableId']} to the cluster before its nodes are configured" in run.output
    assert site.writes(mark) == []

    play(entry_point("main"), **variables, provision_put_routes=False)
    assert "ReplaceRoute" not in site.writes(mark)

    site.ec2.delete_route(**route)
    play(entry_point("main"), **variables)
    assert "CreateRoute" in site.writes(mark)


def test_replacement_does_not_succeed_without_the_nodes(site, play, ssh):
    site.provision()
    ssh.write_text("#!/bin/sh\nexit 255\n")
    assert play(entry_point("replacement"), check=False, **site.variables()).rc == UNREACHABLE
    assert play(entry_point("replacement"), **site.variables(provision_replace_hosts=False)).changed == 0


def test_provision_leaves_the_move_of_a_route_table_to_site(site, play):
    ec2, account = site.ec2, site.account
    first = account.private_route_table_id
    second, moving = (make_subnet(ec2, account.vpc_id, f"10.0.{n}.0/24", site.aws.settings.zone)[1] for n in (7, 8))

    def variables(of_a, of_b):
        hosts = [
            {"name": name, "subnet_id": account.public_subnet_id, "route_table_ids": tables}
            for name, tables in (("a", of_a), ("b", of_b))
        ]
        unset = dict.fromkeys(
            f"provision_{each}" for each in ("subnet_id", "route_table_ids", "eni_ip", "client_cidrs")
        )
        return site.variables(**unset, provision_hosts=hosts)

    play(entry_point("main"), **variables([first, moving], [second]))
    for name, tables in {"nat-a": [first, moving], "nat-b": [second]}.items():  # as the nodes do
        named = [{"Name": "tag:Name", "Values": [name]}]
        (address,) = ec2.describe_addresses(Filters=named)["Addresses"]
        found = ec2.describe_network_interfaces(Filters=named)["NetworkInterfaces"]
        (eni,) = (each["NetworkInterfaceId"] for each in found if each["Attachment"]["DeviceIndex"] == 1)
        ec2.associate_address(AllocationId=address["AllocationId"], NetworkInterfaceId=eni)
        for table in tables:
            ec2.create_route(RouteTableId=table, DestinationCidrBlock="0.0.0.0/0", NetworkInterfaceId=eni)
    assert play(entry_point("main"), **variables([first, moving], [second])).changed == 0

    mark = site.aws.calls.mark()
    run = play(entry_point("main"), check=False, **variables([first], [second, moving]))
    assert f"The roles cannot move {moving} to another egress IP" in run.output
    assert site.writes(mark) == []
    moved = json.dumps(variables([first], [second, moving]))
    as_site = ("-e", "__provision_routes_come_last=true", "-e", moved, "--check")  # its first play needs no node
    advised = site.operator.playbook(str(PROVISION), *as_site, check=False)
    assert advised.rc == 0, advised.tail()

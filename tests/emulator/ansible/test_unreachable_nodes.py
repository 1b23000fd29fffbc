# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the playbooks when SSH fails. Ansible then ends the nodes' play, but still runs those on the control node."""

from __future__ import annotations

import json

import pytest

pytestmark = pytest.mark.slow

UNREACHABLE = 4  # ansible-playbook's exit code
TERRAFORM_INVENTORY = {
    "evernat_hosts": {
        "hosts": {"nat-a": {"ansible_host": "198.51.100.11"}, "nat-b": {"ansible_host": "198.51.100.12"}},
        "vars": {"cluster_name": "nat", "cluster_region": "eu-west-1", "evernat_owner": "nat-20261201"},
    }
}


def move_elastic_ip_to_a_node(site):
    """Make the calls with which the resource agent starts the NAT."""
    (eni,) = (each for each in site.hosts()[0]["NetworkInterfaces"] if each["Attachment"]["DeviceIndex"] == 1)
    (elastic_ip,) = site.elastic_ips()
    target = {"NetworkInterfaceId": eni["NetworkInterfaceId"]}
    site.ec2.associate_address(AllocationId=elastic_ip["AllocationId"], **target)
    site.ec2.create_route(RouteTableId=site.account.private_route_table_id, DestinationCidrBlock="0.0.0.0/0", **target)


@pytest.fixture(scope="module", params=["elastic_ip", "eni", "terraform"])
def variables(request, site):
    """Provision a cluster, and return the variables of its failover method. A Terraform cluster has none."""
    site.fill()
    if request.param == "elastic_ip":
        variables = {"provision_failover": "elastic_ip", "provision_eni_ip": None}
        site.provision(**variables)
        move_elastic_ip_to_a_node(site)
        return variables
    site.provision()
    interface, node = site.eni()["NetworkInterfaceId"], site.hosts()[0]["InstanceId"]
    site.ec2.attach_network_interface(NetworkInterfaceId=interface, InstanceId=node, DeviceIndex=1)
    return None if request.param == "terraform" else {}


@pytest.fixture
def play(site, variables, tmp_path, monkeypatch):
    """Return a function that runs a playbook on either tool's cluster, with an ssh command that always fails."""
    ssh, inventory = tmp_path / "ssh", tmp_path / "nat.json"
    ssh.write_text("#!/bin/sh\nexit 255\n")
    ssh.chmod(0o755)
    inventory.write_text(json.dumps(TERRAFORM_INVENTORY))
    monkeypatch.setitem(site.operator.environment, "ANSIBLE_SSH_EXECUTABLE", str(ssh))

    def run(playbook, *arguments):
        mark = site.aws.calls.mark()
        if variables is not None:
            result = site.play(playbook, *arguments, check=False, **variables)
        else:
            result = site.operator.playbook(playbook, "-i", str(inventory), *arguments, check=False, timeout=300)
        assert result.rc == UNREACHABLE, result.tail()
        assert site.writes(mark) == []
        return result

    return run


def test_trial_names_the_nodes_and_injects_no_fault(play):
    result = play("evernat.aws.trial", "-e", "trial_confirm=false", "-e", "trial_timeout=10")
    for node in ("nat-a", "nat-b"):
        assert f"The trial has not started, because SSH could not reach {node}." in result.output, result.tail()


def test_verify_reports_only_the_ssh_errors(play):
    result = play("evernat.aws.verify")
    assert result.output.count("UNREACHABLE!") == 2
    assert "FAILED!" not in result.output, result.tail()


def test_upgrade_changes_nothing(play):
    result = play("evernat.aws.upgrade")
    assert "FAILED!" not in result.output, result.tail()

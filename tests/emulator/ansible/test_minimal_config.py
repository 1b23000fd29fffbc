# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test a cluster configured with only a name, a subnet and the clients' route tables. The tests run in order."""

from __future__ import annotations

import ipaddress
from typing import Any

import pytest

from lab.account import PUBLIC_CIDR, VPC_CIDR
from tests.support.emulator.emulated_site import PROVISION, Site, groups_of, rules
from tests.support.emulator.refusals import assert_refused

DERIVED = (
    "provision_vpc_id", "provision_eni_ip", "provision_client_cidrs", "provision_admin_cidrs", "provision_key_name",
)  # fmt: skip
THREE_VALUES = dict.fromkeys(DERIVED)


def ssh_from(site: Site) -> set[Any]:
    return {source for _, first, _, source in rules(groups_of(site)["nat-hosts"]) if first == 22}


@pytest.mark.parametrize(
    ("changes", "sentence"),
    [
        (
            {"provision_subnet_id": "subnet-0123456789abcdef0"},
            "There is no subnet subnet-0123456789abcdef0 (provision_subnet_id) in",
        ),
        (
            {"ansible_ssh_private_key_file": "/nowhere/key"},
            "no key that EC2 accepts in /nowhere/key.pub.",
        ),
        (
            {"ansible_ssh_common_args": "-J ops@192.0.2.1"},
            "your SSH settings may reach the hosts through a proxy. Set it to",
        ),
        (
            {"verify_egress_url": "http://127.0.0.1:1"},
            "(verify_egress_url) did not return the control node's public IP",
        ),
    ],
)
def test_values_that_cannot_be_derived_are_required(site: Site, changes: dict[str, Any], sentence: str) -> None:
    mark = site.aws.calls.mark()
    assert_refused(site, site.provision(check=False, **THREE_VALUES | changes), mark, sentence)


def test_a_cluster_without_clients_is_refused(site: Site) -> None:
    unused = site.ec2.create_route_table(VpcId=site.account.vpc_id)["RouteTable"]["RouteTableId"]
    mark = site.aws.calls.mark()
    run = site.provision(check=False, **THREE_VALUES, provision_route_table_ids=[unused])
    assert_refused(site, run, mark, f"No subnet uses {unused}, so the NAT would have no clients.")


def test_check_mode_shows_the_plan(site: Site) -> None:
    mark = site.aws.calls.mark()
    run = site.provision("--check", **THREE_VALUES)
    assert site.writes(mark) == []
    for step in ("create the floating ENI with an address that EC2 chooses", "start the instance nat-a"):
        assert f"nat: would {step}" in run.output


def test_site_gets_to_its_end_in_check_mode(site: Site) -> None:
    """`site` judges the description a second time, when it puts the clients' routes."""
    run = site.play("evernat.aws.site", "--check", **THREE_VALUES)
    assert "Ansible could not reach the hosts" not in run.output


def test_three_values_make_a_pair(site: Site) -> None:
    site.provision(**THREE_VALUES)
    eni = site.eni()
    assert ipaddress.IPv4Address(eni["PrivateIpAddress"]) in ipaddress.IPv4Network(PUBLIC_CIDR)
    assert eni["VpcId"] == site.account.vpc_id
    assert "Association" in eni
    assert ssh_from(site) == {"192.0.2.50/32"}
    assert ("-1", None, None, VPC_CIDR) in rules(groups_of(site)["nat-nat"])
    assert {host["KeyName"] for host in site.hosts()} == {"nat"}


def test_a_second_run_changes_nothing(site: Site) -> None:
    """Nor does a third one in the same playbook, which finds the groups that the second one has added."""
    twice = site.work / "twice.yml"
    twice.write_text(f"- import_playbook: {PROVISION}\n" * 2)
    mark = site.aws.calls.mark()
    assert site.play(str(twice), **THREE_VALUES).changed == 0
    assert site.writes(mark) == []


def test_a_run_from_another_address_is_allowed_to_log_in(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(site.egress, "seen", "198.51.100.9")
    site.provision(**THREE_VALUES)
    assert ssh_from(site) == {"198.51.100.9/32"}
    # The address is not told: those who may log in still can.
    site.provision(**THREE_VALUES, verify_egress_url="http://127.0.0.1:1")
    assert ssh_from(site) == {"198.51.100.9/32"}

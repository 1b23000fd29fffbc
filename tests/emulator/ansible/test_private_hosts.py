# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test instances that are not exposed to the internet and are accessed without an EC2 key pair."""

from __future__ import annotations

import json

import pytest

from lab.aws import ACCOUNT_ID
from tests.support.emulator.emulated_site import Site

pytestmark = pytest.mark.slow

POLICY = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "ssm:*", "Resource": "*"}]}
USER_DATA = "#cloud-config\npackages: [amazon-ssm-agent]\n"


def test_they_have_no_public_address_and_no_key_pair(site: Site) -> None:
    site.iam.create_policy(PolicyName="sessions", PolicyDocument=json.dumps(POLICY))
    policy = f"arn:aws:iam::{ACCOUNT_ID}:policy/sessions"
    private = {
        "provision_public_addresses": False,
        "provision_use_key": False,
        "provision_key_name": None,
        "provision_user_data": USER_DATA,
        "provision_managed_policies": [policy],
        "provision_permissions_boundary": policy,
        "provision_role_path": "network/nat",
    }
    made = site.provision(**private)
    hosts = site.hosts()
    assert len(hosts) == 2
    for host in hosts:
        assert not host.get("PublicIpAddress")
        assert not host.get("KeyName")
    assert f"reached at {' '.join(sorted(host['PrivateIpAddress'] for host in hosts))}" in made.output
    (role,) = site.iam.list_roles()["Roles"]
    attached = site.iam.list_attached_role_policies(RoleName=role["RoleName"])["AttachedPolicies"]
    assert [each["PolicyArn"] for each in attached] == [policy]
    assert role["Path"] == "/network/nat/"
    assert (
        site.iam.get_role(RoleName=role["RoleName"])["Role"]["PermissionsBoundary"]["PermissionsBoundaryArn"] == policy
    )

    again = site.provision(**private)
    assert again.changed == 0, again.changed_tasks()

    site.play("evernat.aws.teardown", **private)
    assert site.left_of_pair() == []

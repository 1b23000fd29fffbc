# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run `teardown` with a second VPC's copy of the settings. tests/emulator/plugins/test_same_name.py has the details."""

from __future__ import annotations

import pytest

from lab.account import make_subnet
from tests.support.emulator.emulated_site import Site

pytestmark = pytest.mark.slow
ELASTIC_IP = {"provision_failover": "elastic_ip", "provision_eni_ip": None, "provision_client_cidrs": None}


def test_teardown_names_its_cluster_and_removes_no_other(site: Site) -> None:
    cluster = f"cluster nat in {site.account.vpc_id}, eu-west-1 of account 123456789012"
    assert cluster in site.provision(**ELASTIC_IP).output
    vpc = site.ec2.create_vpc(CidrBlock="10.9.0.0/16")["Vpc"]["VpcId"]
    subnet, table = make_subnet(site.ec2, vpc, "10.9.1.0/24", site.aws.settings.zone)
    place = {"provision_vpc_id": None, "provision_subnet_id": subnet, "provision_route_table_ids": [table]}
    staging = {**ELASTIC_IP, **place}

    mark = site.aws.calls.mark()
    for run in (site.provision(check=False, **staging), site.play("evernat.aws.teardown", check=False, **staging)):
        assert run.rc != 0
        assert all(text in run.output for text in (site.account.vpc_id, vpc, "another provision_name"))
    assert site.writes(mark) == []
    assert f"To remove from the {cluster}:" in site.play("evernat.aws.teardown", teardown_wait=0, **ELASTIC_IP).output
    assert site.ec2.describe_addresses()["Addresses"] == []

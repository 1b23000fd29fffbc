# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow docs/tutorials/terraform.md, with a client in its private subnet."""

import re
import shutil

from lab import ROOT
from lab.lab import LabSettings
from tests.support.acceptance import inventory
from tests.support.docs import tutorial
from tests.support.e2e.logs import connection_errors
from tests.support.e2e.names import lab_name
from tests.support.e2e.new_vpc_lab import NewVpcLab
from tests.support.terraform.cluster import Clients
from tests.support.terraform.tofu import copy_module, tofu


def test_the_tutorial_works_and_connections_survive_its_failover(installed, tmp_path):
    copy_module(tmp_path / "evernat")
    shutil.copytree(ROOT / "tests/support/terraform/vpc", tmp_path / "vpc")
    with (
        NewVpcLab(LabSettings(name=lab_name("tftutorial"))) as lab,
        tofu(tmp_path, lab._endpoint, lab.aws.settings.region) as terraform,
        Clients(lab) as clients,
    ):
        empty = inventory(lab.client)
        records = {}

        def run(script):
            with_local_vpc = re.sub(r'"terraform-aws-modules/vpc/aws"\n +version += .*', '"./vpc"', script)
            return terraform.shell(f"{with_local_vpc}# needs the aws CLI")

        def observe(command):
            if "stop-instances" in command:
                lab.fabric.add_client(lab.newest_subnet("10.0.2.0/24"), "10.0.2.10", "client")
                clients.add("client")
            if "terraform plan" in command:
                records.update(clients.stop())
                assert connection_errors(lab) == []

        tutorial.follow("terraform", run, str(tmp_path / "variables"), observe)

        assert (records["client"].died(), len(records["client"].outages)) == ([], 1)
        assert inventory(lab.client) == empty

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""A lab for the acceptance command, which creates its own VPC."""

from __future__ import annotations

import re
import shutil
from contextlib import ExitStack, contextmanager

from lab.aws.settings import ACCOUNT_ID
from lab.hosts.host import File
from lab.lab import OUT, LabSettings
from lab.profiles import PROFILES
from lab.vpc.fabric import OPERATOR_ADDRESS
from tests.support.acceptance import User, add_load_balancer, inventory, user_credentials
from tests.support.e2e.names import lab_name
from tests.support.e2e.new_vpc_lab import NewVpcLab
from tools.acceptance.report import WRITES

STAGES = 10
LOCALE = {"LANG": "de_DE.ISO-8859-1", "LC_ALL": "de_DE.UTF-8"}  # neither the user's machine nor the nodes have it
BANNER = {
    "/etc/ssh/sshd_config.d/banner.conf": File("Banner /etc/banner\n"),
    "/etc/banner": File("Authorized use only. Activity is logged.\n"),
    "/etc/ssh/sshrc": File("echo 'Your password expires in 7 days.' >&2\n"),  # LogLevel does not hide this one
}


class AcceptanceLab(NewVpcLab):
    """`more_files` has files for a node's disk, by its name's end."""

    def __init__(self, settings):
        super().__init__(settings)
        self.more_files = {}

    def files_for(self, instance):
        return {**super().files_for(instance), **BANNER, **self.more_files.get(instance.tags.get("Name", "")[-2:], {})}

    def _boot(self, instance):
        """Boot no host for the questions, which use only the API."""
        if not re.search(r"-q\d\d", instance.tags.get("Name", "")):
            super()._boot(instance)


@contextmanager
def user_on_lab(tool, folder, profile="default"):
    """Yield a user and the lab. Afterwards, check that the account is unchanged and that the report can be shared."""
    with ExitStack() as stack:
        lab = stack.enter_context(AcceptanceLab(LabSettings(name=lab_name("acc"))))
        settings = lab.aws.settings
        settings.adopt(PROFILES[profile])
        settings.elastic_ip_quota, settings.nat_gateway_delay = 4, 8.0
        settings.image_delay = 30.0  # AWS takes minutes; this outlasts a request into a vanished connection
        settings.vcpu_quota, settings.stale_reads = 10, 2.0
        add_load_balancer(lab.client, settings.region)
        credentials = user_credentials(lab.client, tool)
        user = User(
            folder, {**lab.operator.environment, **credentials, **LOCALE}, ["ip", "netns", "exec", lab.operator_netns]
        )
        if tool == "terraform":
            stack.enter_context(user.with_opentofu(lab._endpoint, settings.region))
        before = inventory(lab.client)
        try:
            yield user, lab
        finally:
            for report in folder.glob("nat-test-*.md"):
                shutil.copy(report, OUT)
        assert inventory(lab.client) == before
        text, data = user.report()
        assert "The endpoint was not AWS" in text
        assert [each for each in (ACCOUNT_ID, OPERATOR_ADDRESS, *credentials.values()) if each in f"{text}{data}"] == []


def assert_passed(user):
    text, data = user.report()
    assert [stage["result"] for stage in data["stages"]] == ["passed"] * STAGES
    assert all(version[0].isdigit() for version in data["versions"].values()), data["versions"]
    faults = data["trial"]["faults"]
    assert {name: each["connections_alive"] for name, each in faults.items()} == dict.fromkeys(
        ("terminate", "planned move", "crash"), 22
    )
    assert faults["crash"]["worst_ms"] > 1000
    assert all(run["phases"] for run in data["trial"]["runs"]), "the measurement ended before the move"
    there, back = (each["addresses"] for each in data["bypass"].values())
    assert (len(there), there[0], back) == (2, *faults["crash"]["addresses"], there[::-1])
    assert all(f"The call {action}, from a node" in text for action in WRITES.values())
    assert "Launching a new EC2 instance" in text.partition("## AWS's delays")[2].partition("\n## ")[0]
    return {answer["assumption"] for answer in data["answers"] if answer["holds"] is not True}

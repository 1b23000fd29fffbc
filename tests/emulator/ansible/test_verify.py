# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the `verify` playbook prints little when healthy, and otherwise every problem. The hosts are localhost."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from tests.support.emulator.emulated_site import Site
from tests.support.emulator.stubbed_cluster import SOUND, said, trouble

LINES = 42  # 3 of them for the play that only Terraform and configure clusters need, and 9 for the image check
REVISION_MODULE = "ansible_collections/evernat/aws/plugins/modules/nat_host_revision.py"
FIXED_REVISION = """#!/usr/bin/python
from ansible.module_utils.basic import AnsibleModule
AnsibleModule({}, supports_check_mode=True).exit_json(revision="3f0c9a1be27d", system="debian-13")
"""


@pytest.fixture(scope="module")
def pair(site: Site) -> Site:
    """As AWS has it while nat-a serves."""
    site.provision()
    interface, host = site.eni()["NetworkInterfaceId"], site.hosts()[0]["InstanceId"]
    site.ec2.attach_network_interface(NetworkInterfaceId=interface, InstanceId=host, DeviceIndex=1)
    (elastic_ip,) = site.elastic_ips()
    site.egress.seen = elastic_ip["PublicIp"]
    return site


@pytest.fixture
def fixed_revision(pair: Site) -> Iterator[None]:
    """Replace the installed module that would hash this machine's files."""
    module = Path(pair.operator.environment["ANSIBLE_COLLECTIONS_PATH"], REVISION_MODULE)
    original = module.read_text()
    module.write_text(FIXED_REVISION)
    yield
    module.write_text(original)


def verify(pair: Site, folder: Path, *arguments: str, **commands: str) -> Any:
    """Run it where each command of the hosts is a line of shell."""
    for name, line in {**SOUND, **commands}.items():
        command = folder / name
        command.parent.mkdir(parents=True, exist_ok=True)
        command.write_text(f"#!/bin/sh\n{line}\n")
        command.chmod(0o755)
    here = {
        "ansible_connection": "local",
        "ansible_become": False,
        "__cluster_ocf": str(folder),
        "__cluster_command": str(folder / "evernat"),
        "cluster_data_path": str(folder / "evernat-router"),
        "cluster_eni_ip": "127.0.0.9",
        "cluster_subnet_cidr": "127.0.0.0/24",
        "cluster_timeout": 4,
        "provision_replace_hosts": False,  # the fixture creates no Auto Scaling groups
    }
    return pair.play("evernat.aws.verify", *arguments, check=False, **here)


@pytest.mark.usefixtures("fixed_revision")
@pytest.mark.parametrize("arguments", [(), ("--check",)])
def test_the_report_of_a_healthy_cluster_is_short(pair: Site, tmp_path: Path, arguments: tuple[str, ...]) -> None:
    run = verify(pair, tmp_path, *arguments)
    assert run.rc == 0, run.output
    lines = run.output.splitlines()
    assert len(lines[lines.index("") :]) <= LINES, run.output  # without what Python may say of Ansible
    (last,) = (line for line in lines if "is healthy" in line)
    assert "is healthy: nat-a is active for " in last
    assert ", and the other node could take over. To log in: ssh admin@198.51.100." in last


def test_every_trouble_of_a_host_has_its_line(pair: Site, tmp_path: Path) -> None:
    found = said(trouble("maintenance", ""), trouble("ec2", "nat-b"))
    run = verify(pair, tmp_path, **{"evernat": found, "evernat-router": "echo 'rule 1 is missing'; exit 1"})
    assert run.rc != 0
    for line in (
        "nat-a: the pair is maintenance. Fix: mend maintenance.",
        "nat-b: nat-b is ec2. If the cause persists, this run's dry run reports it.",  # its fix is to run `verify`
        "nat-b: the data path: rule 1 is missing",
    ):
        assert line in run.output
    assert "is healthy" not in run.output

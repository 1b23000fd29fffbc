# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that common settings in ansible.cfg or an inventory do not change the playbooks' behavior."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.support.emulator.emulated_site import Site

pytestmark = pytest.mark.slow

# Each by itself made a playbook end after it had begun, or told nonsense.
SETTINGS = """
[defaults]
strategy = free
any_errors_fatal = true
forks = 1
gathering = explicit
inject_facts_as_vars = false
private_role_vars = true
force_handlers = true
task_timeout = 1
duplicate_dict_key = error
remote_user = nobody
transport = local
[privilege_escalation]
become = true
become_user = nobody
become_method = su
become_allow_same_user = true
"""
ALL = {"ansible_become": True, "ansible_connection": "ssh", "ansible_user": "nobody"}


@pytest.fixture
def unusual(site: Site, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Site:
    """A pair as AWS has it, then such settings, and an ssh that reaches nobody."""
    site.provision()
    interface, host = site.eni()["NetworkInterfaceId"], site.hosts()[0]["InstanceId"]
    site.ec2.attach_network_interface(NetworkInterfaceId=interface, InstanceId=host, DeviceIndex=1)
    file, ssh = tmp_path / "ansible.cfg", tmp_path / "ssh"
    file.write_text(SETTINGS)
    ssh.write_text(f'#!/bin/sh\necho "$@" >>{tmp_path}/reached\nexit 255\n')
    ssh.chmod(0o755)
    for name, value in {"ANSIBLE_CONFIG": file, "ANSIBLE_SSH_EXECUTABLE": ssh}.items():
        monkeypatch.setitem(site.operator.environment, name, str(value))
    return site


def test_the_controllers_part_works_as_ever_and_the_hosts_are_asked(unusual: Site, tmp_path: Path) -> None:
    site = unusual
    inventory = tmp_path / "all.json"
    inventory.write_text(json.dumps({"all": {"vars": ALL, "children": {"evernat_pairs": {"hosts": {"nat": {}}}}}}))
    for arguments in ([], ["-i", str(inventory)]):
        run = site.play("evernat.aws.verify", *arguments, check=False)
        assert run.output.count("UNREACHABLE!") == 2, run.tail()
        assert "failed=1" not in run.output
    site.play("evernat.aws.teardown", "-i", str(inventory))
    assert site.left_of_pair() == []

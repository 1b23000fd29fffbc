# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the connections to nodes with real inventories, Ansible's ssh plugin and `ssh -G`, which does not connect."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible.errors import AnsibleActionFail
from ansible.inventory.manager import InventoryManager
from ansible.parsing.dataloader import DataLoader
from ansible.template import Templar
from ansible.vars.manager import VariableManager
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import role_input
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.factory import build_cluster
from ansible_collections.evernat.aws.plugins.plugin_utils._ssh.access import Inspection, SshAccess
from ansible_collections.evernat.aws.plugins.plugin_utils._ssh.connection import ACCEPT_NEW
from ansible_collections.evernat.aws.plugins.plugin_utils._ssh.inventory import variables_of

from tests.support.plugins.sample_pair import FOUND, PLACE, WANTED

SYSTEMS = {"__provision_systems": {"debian-13": {"owner": WANTED["image_owner"], "user": "admin"}}}
INSTANCE_ID = {"ansible_host": "{{ evernat_instance_id }}"}


class Home:
    """A control node with its own inventory, ssh_config and keys."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.wanted = {**WANTED, "system": "debian-13", "user_data": "", "key_name": "", "ssh_port": None}
        self.write("ssh", f'#!/bin/sh\nexec {shutil.which("ssh")} -F {path}/.ssh/config "$@"\n').chmod(0o755)
        self.write(".ssh/config", "")
        self.inventory()

    def write(self, name: str, text: str) -> Path:
        (self.path / name).parent.mkdir(exist_ok=True)
        (self.path / name).write_text(text)
        return self.path / name

    def inventory(self, **groups: dict[str, Any]) -> None:
        self.write("hosts.yml", json.dumps({name: {"vars": each} for name, each in {"all": {}, **groups}.items()}))

    def key(self, name: str) -> str:
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.path / ".ssh" / name], check=True)
        return (self.path / ".ssh" / f"{name}.pub").read_text().strip()

    def _access(self) -> SshAccess:
        loader = DataLoader()
        manager = VariableManager(loader, InventoryManager(loader, [str(self.path / "hosts.yml")]))
        task = SimpleNamespace(get_variable_manager=lambda: manager, get_loader=lambda: loader)
        return SshAccess(task, Templar(loader), SYSTEMS, self.wanted)

    def inspect(self) -> Inspection:
        return self._access().inspect(build_cluster(self.wanted, {**PLACE, "keys": []}))

    def added(self) -> dict[str, Any]:
        """Return the variables that nat-a gets in addition to the inventory's."""
        return self._access().entries(role_input.hosts(build_cluster(self.wanted, FOUND)))[0]["connection"]


@pytest.fixture
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Home:
    created = Home(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    monkeypatch.delenv("SSH_AUTH_SOCK", raising=False)
    return created


@pytest.mark.parametrize(
    ("general", "specific", "expected"),
    [
        ({}, {}, {"ansible_host": "203.0.113.10", "ansible_user": "admin", "ansible_ssh_extra_args": ACCEPT_NEW}),
        ({}, INSTANCE_ID, {"ansible_host": None}),
        ({}, {"ansible_ssh_host": "{{ evernat_private_ip }}"}, {"ansible_host": "10.0.1.10"}),
        ({"ansible_ssh_host": "{{ undefined }}"}, {}, {"ansible_ssh_host": "203.0.113.10"}),
        ({"ansible_ssh_user": "ubuntu"}, {}, {"ansible_ssh_user": "admin"}),
        ({"ansible_ssh_user": "ubuntu"}, {"ansible_user": "ops"}, {"ansible_ssh_user": "ops", "ansible_user": None}),
        ({"ansible_user": "ops"}, {"ansible_user": "ops"}, {"ansible_user": None}),
        ({"ansible_ssh_port": 2849}, {"ansible_port": 22}, {"ansible_ssh_port": 22}),
        ({"ansible_connection": "local"}, {}, {"ansible_connection": "ssh"}),
        ({"ansible_python_interpreter": "/opt/python"}, {}, {"ansible_python_interpreter": "/usr/bin/python3"}),
        ({}, {"ansible_pipelining": False}, {"ansible_pipelining": None}),
        ({"ansible_ssh_extra_args": "-4"}, {}, {"ansible_ssh_extra_args": f"-4 {ACCEPT_NEW}"}),
        ({"ansible_ssh_extra_args": "-o StrictHostKeyChecking=yes"}, {}, {"ansible_ssh_extra_args": None}),
    ],
)
def test_specific_settings_are_kept(home: Home, general: Any, specific: Any, expected: dict[str, Any]) -> None:
    home.inventory(all=general, evernat_hosts=specific)
    added = home.added()
    assert {name: added.get(name) for name in expected} == expected


def test_variable_files_apply_without_their_group_or_host(home: Home) -> None:
    home.write("group_vars/evernat_nat.yml", "ansible_ssh_user: ops")
    home.write("host_vars/nat-a.yml", "ansible_ssh_extra_args: -C")
    assert {"ansible_user": "ops", "ansible_ssh_common_args": ACCEPT_NEW}.items() <= home.added().items()


def test_a_later_play_updates_the_address(home: Home) -> None:
    home.write("hosts.yml", json.dumps({"evernat_hosts": {"hosts": {"nat-a": (first := home.added())}}}))
    home.wanted["public_addresses"] = False
    assert {**first, **home.added()} == {**first, "ansible_host": "10.0.1.10"}


@pytest.mark.parametrize(
    ("admins", "address"),
    [
        (["10.8.0.0/16", "100.64.0.0/10"], "10.0.1.10"),
        (["10.8.0.0/16", "192.0.2.50/32"], "203.0.113.10"),
        ([], "203.0.113.10"),
    ],
)
def test_private_admin_networks_select_the_private_address(home: Home, admins: list[str], address: str) -> None:
    home.wanted["admin_cidrs"] = admins
    assert home.added()["ansible_host"] == address


@pytest.mark.parametrize(
    ("specific", "config", "is_indirect"),
    [
        (
            {"cluster_token": 2000, "ansible_ssh_common_args": "-o ServerAliveInterval=30", "ansible_port": ""},
            "",
            False,
        ),
        ({"ansible_ssh_common_args": "-J bastion"}, "", True),
        ({}, "ProxyJump bastion", True),
        ({}, "Host other\nProxyJump bastion", False),
        (INSTANCE_ID, "Host i-*\nProxyCommand false", True),
        ({"ansible_host": "localhost", "ansible_port": 2201}, "", True),
    ],
)
def test_indirect_routes_are_detected(home: Home, specific: Any, config: str, is_indirect: bool) -> None:
    home.inventory(evernat_hosts=specific)
    home.write(".ssh/config", config)
    found = home.inspect()
    assert (found.is_indirect, found.port, found.problems) == (is_indirect, 22, [])


@pytest.mark.parametrize(
    ("specific", "config", "port", "problem"),
    [
        ({"ansible_ssh_port": 2849}, "", None, "use port 2849, but the image of debian-13 listens on port 22"),
        ({}, "Port 2849", None, "use port 2849"),
        ({"ansible_port": 2849}, "", 2222, "port 2849 of nat-a, but provision_ssh_port is 2222"),
        (INSTANCE_ID, "", None, "no ProxyCommand"),
        ({"ansible_ssh_common_args": "-o Misspelled=1"}, "", None, "ssh rejects its options"),
        ({"ansible_connection": "missing"}, "", None, "no such plugin"),
    ],
)
def test_a_login_that_must_fail_is_refused(home: Home, specific: Any, config: str, port: Any, problem: str) -> None:
    home.inventory(evernat_hosts=specific)
    home.write(".ssh/config", config)
    home.wanted["ssh_port"] = port
    assert problem in home.inspect().problems[0]


@pytest.mark.parametrize(
    ("wanted", "port"), [({"ssh_port": 22}, 22), ({"image_id": "ami-1"}, 2849), ({"user_data": "Port 2849"}, 2849)]
)
def test_the_security_group_and_ssh_use_the_same_port(home: Home, wanted: Any, port: int) -> None:
    home.inventory(all={"ansible_port": 2849})
    home.wanted.update(wanted)
    found = home.inspect()
    assert (found.port, home.added().get("ansible_port", 2849), found.problems) == (port, port, [])


def test_a_user_that_the_image_lacks_gets_a_warning(home: Home) -> None:
    home.inventory(evernat_hosts={"ansible_user": "ops"})
    assert "log in as ops, but the user of new instances is admin" in home.inspect().warnings[0]


def test_an_invalid_template_is_named(home: Home) -> None:
    home.inventory(evernat_hosts={"ansible_host": "{{ misspelled }}"})
    with pytest.raises(AnsibleActionFail, match="ansible_host of nat-a cannot be rendered"):
        home.inspect()


def test_new_instances_get_the_key_that_ssh_offers(home: Home) -> None:
    default, configured, listed, inline = map(home.key, ("id_ed25519", "configured", "listed", "inline"))
    home.write(".ssh/config", "Host 10.0.1.*\nIdentityFile ~/.ssh/configured")
    assert home.inspect().public_key == default
    home.wanted["admin_cidrs"] = ["10.8.0.0/16"]
    assert home.inspect().public_key == configured
    (home.path / ".ssh/listed.pub").unlink()
    home.inventory(evernat_hosts={"ansible_ssh_private_key_file": "~/.ssh/listed"})
    assert home.inspect().public_key == listed
    home.inventory(evernat_hosts={"ansible_private_key": (home.path / ".ssh/inline").read_text()})
    assert home.inspect().public_key == (inline if variables_of("private_key") else configured)  # ansible-core 2.19+


def test_different_keys_are_refused(home: Home) -> None:
    assert home.key("nat-a") != home.key("nat-b")
    home.inventory(evernat_hosts={"ansible_private_key_file": "~/.ssh/{{ inventory_hostname }}"})
    assert "different SSH keys" in home.inspect().problems[0]


def test_the_agent_is_the_last_resort(home: Home, monkeypatch: pytest.MonkeyPatch) -> None:
    home.write("ssh-add", "#!/bin/sh\necho ecdsa-sha2-nistp256 AAAAE2; echo ssh-rsa AAAAB3\n").chmod(0o755)
    assert home.inspect().public_key == ""
    monkeypatch.setenv("SSH_AUTH_SOCK", "unused")
    assert home.inspect().public_key == "ssh-rsa AAAAB3"
    assert home.key("id_ed25519") == home.inspect().public_key

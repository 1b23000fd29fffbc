# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which changes alter a node's revision and therefore require a new image."""

from __future__ import annotations

from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._impl.host_revision import files, revision, settings, system
from ansible_collections.evernat.aws.plugins.modules import nat_host_revision

from tests.support.plugins.fake_module import Module

CIB = """
<cib epoch="{epoch}"><configuration>
  <crm_config>
    <cluster_property_set id="ours"><nvpair id="a" name="dc-deadtime" value="{deadtime}"/></cluster_property_set>
    <cluster_property_set id="own"><nvpair id="b" name="last-lrm-refresh" value="{epoch}"/></cluster_property_set>
  </crm_config>
  <nodes><node id="1" uname="nat-a"/></nodes>
  <resources><primitive id="eni" class="ocf" provider="evernat" type="eni"/></resources>
  <constraints>{constraints}</constraints>
  {defaults}
</configuration><status><node_state id="{epoch}"/></status></cib>"""
HOLDER = (
    '<rsc_defaults><meta_attributes id="o"><nvpair id="h" name="{}" value="nat-b"/></meta_attributes></rsc_defaults>'
)
BANNED = '<rsc_location id="cli-ban-eni-on-nat-a" rsc="eni" node="nat-a" score="-INFINITY"/>'


def cib(epoch: int = 1, deadtime: str = "2s", constraints: str = "", defaults: str = "") -> str:
    return CIB.format(epoch=epoch, deadtime=deadtime, constraints=constraints, defaults=defaults)


@pytest.fixture
def host(tmp_path: Path) -> Path:
    """A host's files, of which the last three are not the roles'."""
    for name in (
        "etc/evernat/hosts.json",
        "etc/corosync/authkey",
        "usr/local/sbin/evernat-router",
        "var/log/evernat.log",
        "etc/motd",
        "usr/bin/x",
    ):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(name)
    return tmp_path


def test_runtime_changes_to_the_cib_keep_the_revision() -> None:
    for later in (
        cib(epoch=2),
        cib().replace("</nodes>", '<node id="2" uname="nat-b"/></nodes>'),
        cib().replace("\n", ""),
        cib(constraints=BANNED),
        cib(defaults=HOLDER.format("holder")),
        cib(defaults=HOLDER.format("holder-nat-a")),
    ):
        assert settings(later) == settings(cib())


def test_a_changed_setting_is_another_revision() -> None:
    for changed in (
        cib(deadtime="5s"),
        cib(constraints=BANNED.replace("cli-", "my-")),
        cib(defaults=HOLDER.format("priority")),
    ):
        assert settings(changed) != settings(cib())
        assert revision([], [], changed) != revision([], [], cib())


def test_packages_and_the_roles_files_count_and_no_others(host: Path) -> None:
    def now(*packages: str) -> str:
        return revision(packages, files(host), cib())

    first = now("a 1", "b 1")
    assert now("b 1", "a 1") == first
    assert now("a 2", "b 1") != first
    (host / "etc/motd").write_text("changed")
    (host / "var/log/evernat.log").write_text("changed")
    (host / "etc/evernat/__pycache__").mkdir()
    (host / "etc/evernat/__pycache__/a.pyc").touch()
    assert now("a 1", "b 1") == first
    (host / "etc/corosync/authkey").write_text("changed")
    second = now("a 1", "b 1")
    assert second != first
    (host / "etc/evernat/hosts.json").chmod(0o600)
    third = now("a 1", "b 1")
    assert third != second
    (host / "usr/lib/ocf/lib").mkdir(parents=True)
    (host / "usr/lib/ocf/lib/evernat-current").symlink_to("evernat-0123456789ab")
    assert now("a 1", "b 1") != third


def write(root: Path, name: str, text: str) -> None:
    (root / name).parent.mkdir(parents=True, exist_ok=True)
    (root / name).write_text(text)


@pytest.mark.parametrize(
    ("name", "text", "counts"),
    [
        ("srv/admin/.ssh/authorized_keys", "ssh-ed25519 NEW\n", True),
        ("srv/admin/.ssh/authorized_keys", "# ssh-ed25519 OLD\n", True),
        ("srv/admin/.ssh/authorized_keys", "", True),
        ("root/.ssh/authorized_keys2", "ssh-ed25519 NEW\n", True),
        ("etc/ssh/sshd_config.d/50-company.conf", "MaxAuthTries 2\n", True),
        ("etc/shadow", "deploy:!:20000::::::\n", True),
        ("etc/sudoers.d/90-cloud-init-users", "admin ALL=/bin/true\n", True),
        ("etc/hosts", "127.0.0.1 localhost\n10.0.0.9 mirror\n", True),
        ("usr/local/bin/backup", "#!/bin/sh\n", True),
        ("var/spool/cron/crontabs/root", "@daily backup\n", True),
        ("srv/admin/.ssh/authorized_keys", "\nssh-ed25519  OLD", False),
        ("srv/admin/.ssh/known_hosts", "nat-b\n", False),
        ("root/.ssh/authorized_keys", "\n", False),
        ("etc/sudoers.d/90-cloud-init-users", "admin ALL=ALL\n\n# User rules\nadmin ALL=ALL\n", False),
        ("etc/hosts", "127.0.1.1 ip-10-0-1-5\n127.0.0.1 localhost\n", False),
        ("etc/netplan/50-cloud-init.yaml", "network: {}\n", False),
        ("etc/shadow-", "backup\n", False),
        ("etc/machine-id", "0123\n", False),
    ],
)
def test_changes_by_administrators_count_but_not_those_of_a_boot(
    host: Path, name: str, text: str, counts: bool
) -> None:
    write(host, "etc/passwd", "root:x:0:0::/root:/bin/sh\nadmin:x:1000:1000::/srv/admin:/bin/sh\n\n")
    write(host, "srv/admin/.ssh/authorized_keys", "ssh-ed25519 OLD\n")
    write(host, "etc/sudoers.d/90-cloud-init-users", "admin ALL=ALL\n")
    write(host, "etc/hosts", "127.0.0.1 localhost\n")
    before = revision([], files(host), cib())
    write(host, name, text)
    assert (revision([], files(host), cib()) != before) is counts


def test_the_system_is_named_as_in_the_settings(host: Path) -> None:
    assert system(host) == ""
    write(host, "etc/os-release", 'VERSION_ID="24.04"\nID=ubuntu\nID_LIKE=debian\n')
    assert system(host) == "ubuntu-24.04"


@pytest.mark.parametrize(
    ("said", "paths", "told"),
    [
        ({"dpkg-query": (2, "", "broken")}, [], "broken"),
        ({"cibadmin": (102, "", "not connected")}, [], "not connected"),
        ({"cibadmin": (0, "<cib", "")}, [], "Could not compute this node's revision: ParseError"),
        ({"cibadmin": (0, "<cib/>", "")}, [], "Could not compute this node's revision: ValueError"),
        ({"cibadmin": (0, cib(), "")}, ["/"], "Could not compute this node's revision: IsADirectoryError"),
    ],
)
def test_a_node_with_incomplete_state_has_no_revision(said: dict[str, Any], paths: list[str], told: str) -> None:
    with mock.patch.object(nat_host_revision, "files", return_value=paths):
        assert told in Module(said, check_mode=True).run(nat_host_revision)["msg"]


def test_a_file_that_is_deleted_after_the_listing_is_ignored(host: Path) -> None:
    assert revision([], [*files(host), str(host / "etc/sedX4f2Qa")], cib()) == revision([], files(host), cib())

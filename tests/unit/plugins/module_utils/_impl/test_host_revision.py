# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which changes alter a node's revision and therefore require a new image."""

from __future__ import annotations

from pathlib import Path
from typing import Any
from unittest import mock

import pytest
from ansible_collections.evernat.aws.plugins.module_utils._impl.host_revision import files, revision, settings
from ansible_collections.evernat.aws.plugins.modules import nat_host_revision
from ansible_collections.evernat.aws.tests.unit.plugins.modules.fake_module import Module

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


def test_what_the_cluster_writes_while_it_runs_is_the_same_revision() -> None:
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


@pytest.mark.parametrize(
    ("said", "paths", "told"),
    [
        ({"dpkg-query": (2, "", "broken")}, [], "broken"),
        ({"cibadmin": (102, "", "not connected")}, [], "not connected"),
        ({"cibadmin": (0, "<cib", "")}, [], "Could not compute this node's revision: ParseError"),
        ({"cibadmin": (0, "<cib/>", "")}, [], "Could not compute this node's revision: ValueError"),
        ({"cibadmin": (0, cib(), "")}, ["/nowhere"], "Could not compute this node's revision: FileNotFoundError"),
    ],
)
def test_a_host_that_cannot_tell_all_has_no_revision(said: dict[str, Any], paths: list[str], told: str) -> None:
    with mock.patch.object(nat_host_revision, "files", return_value=paths):
        assert told in Module(said, check_mode=True).run(nat_host_revision)["msg"]

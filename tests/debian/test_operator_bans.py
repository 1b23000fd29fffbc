# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which of an operator's constraints the role's CIB script keeps, with Debian's Pacemaker tools on a file."""

from __future__ import annotations

from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.support.cib_file import CibFile, render
from tests.support.local_playbook import multi_az

LIFETIME = ("--lifetime", "PT1H")


@pytest.fixture(scope="module")
def scripts(tmp_path_factory):
    three = multi_az(["nat-a", "nat-b", "nat-c"])
    return {
        "three nodes": render(tmp_path_factory.mktemp("three"), three),
        "two nodes": render(tmp_path_factory.mktemp("two"), multi_az(["nat-a", "nat-b"])),
        "a new nat-b": render(tmp_path_factory.mktemp("new"), three, "-e", "__cluster_is_replacement=true"),
    }


class Cib(CibFile):
    """The configuration of a cluster with three nodes."""

    def __init__(self, environment: dict[str, str], file: Path, scripts: dict[str, str]) -> None:
        super().__init__(environment, file, ["nat-a", "nat-b", "nat-c"])
        self._scripts = scripts
        self.configure("three nodes")

    def configure(self, script: str) -> bool:
        return self.apply(self._scripts[script])

    def ban(self, resource: str, host: str, *options: str) -> None:
        self.run("crm_resource", "--resource", resource, "--ban", "--node", host, *options)

    def add(self, name: str, attributes: str) -> None:
        xml = f'<rsc_location id="{name}" {attributes}/>'
        self.run("cibadmin", "--create", "--scope", "constraints", "--xml-text", xml)

    def constraints(self, *prefixes: str) -> list[str]:
        names = [each.attrib["id"] for each in ElementTree.parse(self.file).iterfind(".//rsc_location")]
        return [name for name in names if name.startswith(prefixes)]


@pytest.fixture
def cib(host, tmp_path, scripts):
    return Cib(host[1], tmp_path / "cib.xml", scripts)


def test_bans_stay_and_are_no_change(cib):
    cib.ban("eip-nat-a", "nat-b")
    cib.ban("eip-nat-c", "nat-a", *LIFETIME)
    cib.ban("watch-nat-b-clone", "nat-c")
    cib.add("my-own", 'rsc="eip-nat-b" node="nat-c" score="-INFINITY"')
    before = cib.constraints("cli-", "my-")

    assert not cib.configure("three nodes")
    assert len(before) == 4
    assert cib.constraints("cli-", "my-") == before


def test_preferences_are_removed_beside_a_ban(cib):
    cib.run("crm_resource", "--resource", "eip-nat-b", "--move", "--node", "nat-c")
    cib.ban("eip-nat-a", "nat-b")
    cib.add("my-own", 'rsc="eip-nat-b" node="nat-b" score="50"')
    assert "cli-prefer-eip-nat-b" in cib.constraints("cli-")

    assert cib.configure("three nodes")
    assert cib.constraints("cli-", "my-") == ["cli-ban-eip-nat-a-on-nat-b"]
    assert not cib.configure("three nodes")


@pytest.mark.parametrize("options", [(), LIFETIME], ids=["lasting", "with a lifetime"])
def test_a_ban_ends_with_its_resource_or_its_node(cib, options):
    cib.ban("eip-nat-c", "nat-a", *options)
    cib.ban("eip-nat-b", "nat-c", *options)
    cib.ban("eip-nat-a", "nat-b", *options)

    assert cib.configure("two nodes")
    assert cib.constraints("cli-") == ["cli-ban-eip-nat-a-on-nat-b"]
    assert not [name for name in cib.constraints("") if "strange" in name], "the role's own bans are outdated"


@pytest.mark.parametrize("options", [(), LIFETIME], ids=["lasting", "with a lifetime"])
def test_a_new_instance_ends_only_the_bans_of_its_node(cib, options):
    cib.ban("eip-nat-a", "nat-b", *options)
    cib.ban("eip-nat-b", "nat-c", *options)

    assert cib.configure("a new nat-b")
    assert cib.constraints("cli-") == ["cli-ban-eip-nat-b-on-nat-c"]

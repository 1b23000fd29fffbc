# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that values that must be duplicated across files, such as the version, are consistent."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest
import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model import route_record

from lab import ROOT
from lab.operator import amazon_tarball
from tests.support.import_paths import amazon_aws

AGENTS = ROOT / "agent"
AMAZON = amazon_aws()


def load(path: Path) -> Any:
    return yaml.safe_load(path.read_text())


def galaxy() -> dict[str, Any]:
    return load(ROOT / "galaxy.yml")


def core_floor(collection: Path) -> str:
    """The oldest line of ansible-core that a collection allows, as 2.18."""
    allowed = load(collection / "meta" / "runtime.yml")["requires_ansible"]
    found = re.match(r">=(\d+\.\d+)\.0\b", allowed)
    assert found, allowed
    return found[1]


def as_numbers(version: str) -> tuple[int, ...]:
    return tuple(int(part) for part in version.split("."))


@pytest.mark.parametrize("agent", ["eni", "watch"])
def test_the_agents_have_the_collections_version(agent: str) -> None:
    asked = [sys.executable, "-S", "-B", str(AGENTS), agent, "meta-data"]
    with_core = {"PYTHONPATH": str(ROOT / "plugins/module_utils")}
    said = subprocess.check_output(asked, env=with_core, text=True, timeout=20)
    assert ElementTree.fromstring(said).get("version") == galaxy()["version"]


def test_the_changelog_ends_with_the_collections_version() -> None:
    releases = load(ROOT / "changelogs" / "changelog.yaml")["releases"]
    assert max(releases, key=as_numbers) == galaxy()["version"]


def test_the_floor_of_ansible_core() -> None:
    floor = core_floor(ROOT)
    assert as_numbers(floor) >= as_numbers(core_floor(AMAZON))
    for role in (ROOT / "roles").iterdir():
        assert load(role / "meta" / "main.yml")["galaxy_info"]["min_ansible_version"] == floor
    for page in ("README.md", "docs/supported-systems.md"):
        assert f"ansible-core {floor}" in (ROOT / page).read_text()


def test_the_range_of_amazon_aws_ends_with_the_newest_that_is_tested() -> None:
    found = re.fullmatch(r">=(\d+\.\d+)\.0,<(\d+)\.0\.0", galaxy()["dependencies"]["amazon.aws"])
    assert found
    newest = int(found[2]) - 1
    assert as_numbers(amazon_tarball().name.removeprefix("amazon-aws-").removesuffix(".tar.gz"))[0] == newest
    assert f"amazon.aws {found[1]} to {newest}." in (ROOT / "docs/supported-systems.md").read_text()


def test_terraform_ignores_each_tag_that_records_a_bypass() -> None:
    ignored = re.findall(r'tags\["(evernat:bypass-[\w-]+)"\]', (ROOT / "terraform/network.tf").read_text())
    assert ignored == [*route_record.TAGS]

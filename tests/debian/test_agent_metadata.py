# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validate the agents' OCF metadata against the schemas of its consumers.

The resource-agents and pcs schemas come from their Debian packages. The resource-agents schemas cover OCF 1.0, so the
OCF 1.1 additions are removed first: the reloadable attribute and the reload-agent action. The OCF 1.1 ra-api.rng is
under the GNU Free Documentation License and is not packaged, so its rules are reimplemented here.
"""

from __future__ import annotations

import copy
import subprocess
from pathlib import Path
from typing import Any

import pytest
from lxml import etree

from tests.support.debian_files import unpacked
from tests.support.netns.agent_world import install_agent

SCHEMAS = {
    "resource-agents": ("resource-agents", "usr/share/resource-agents/metadata.rng"),
    "pcs": ("pcs", "usr/share/pcs/data/ocf-1.1.rng"),
}
DTD = ("resource-agents", "usr/share/resource-agents/ra-api-1.dtd")
PARTS = ["version", "longdesc", "shortdesc", "parameters", "actions"]
CONTENT_TYPES = {"boolean", "string", "integer"}


@pytest.fixture(scope="module")
def agents(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return install_agent(tmp_path_factory.mktemp("ocf"))


@pytest.fixture(params=["eip", "eni", "watch"])
def metadata(agents: Path, request: pytest.FixtureRequest) -> Any:
    """As it is printed by the process, with no environment at all."""
    done = subprocess.run([agents / request.param, "meta-data"], env={}, capture_output=True, timeout=20, check=True)
    assert done.stderr == b""
    return etree.fromstring(done.stdout)


def in_terms_of_ocf_1_0(metadata: Any) -> Any:
    older = copy.deepcopy(metadata)
    reloadable = [parameter for parameter in older.iter("parameter") if parameter.attrib.pop("reloadable", None)]
    assert reloadable
    (reload_agent,) = older.findall("actions/action[@name='reload-agent']")
    reload_agent.getparent().remove(reload_agent)
    return older


@pytest.mark.parametrize("schema", SCHEMAS)
def test_the_schema_accepts_it(metadata: Any, schema: str) -> None:
    package, path = SCHEMAS[schema]
    judged = in_terms_of_ocf_1_0(metadata) if schema == "resource-agents" else metadata
    etree.RelaxNG(file=str(unpacked(package) / path)).assertValid(judged)


def test_the_dtd_of_ocf_tester_accepts_it(metadata: Any) -> None:
    package, path = DTD
    etree.DTD(str(unpacked(package) / path)).assertValid(in_terms_of_ocf_1_0(metadata))


def test_it_follows_ocf_1_1(metadata: Any) -> None:
    assert metadata.tag == "resource-agent"
    assert metadata.get("name")
    assert [part.tag for part in metadata] == PARTS
    assert metadata.findtext("version") == "1.1"
    assert all(part.get("lang") for part in metadata.iter("longdesc", "shortdesc"))
    for parameter in metadata.find("parameters"):
        assert set(parameter.attrib) <= {"name", "unique", "unique-group", "required", "reloadable"}
        assert all(parameter.get(flag) in ("0", "1", None) for flag in ("unique", "required", "reloadable"))
        assert [part.tag for part in parameter] == ["longdesc", "shortdesc", "content"]
        assert parameter.find("content").get("type") in CONTENT_TYPES
        assert set(parameter.find("content").attrib) <= {"type", "default"}
    for action in metadata.find("actions"):
        assert (
            {"name", "timeout"} <= set(action.attrib) <= {"name", "timeout", "interval", "start-delay", "depth", "role"}
        )
    names = {action.get("name") for action in metadata.find("actions")}
    assert {"start", "stop", "monitor", "meta-data"} <= names


def test_cached_metadata_is_printed_and_used_for_no_other_action(tmp_path: Path) -> None:
    agents = install_agent(tmp_path)
    (tmp_path / "lib/evernat/eni.xml").write_text("written down\n")

    def run(*arguments: str) -> bytes:
        return subprocess.run([agents / "eni", *arguments], env={}, capture_output=True, timeout=20, check=False).stdout

    assert run("meta-data") == b"written down\n"
    assert run("usage").startswith(b"usage: eni {")
    assert run("meta-data", "twice") == b""

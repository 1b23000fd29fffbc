# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module's documentation matches its code. tests/packaging/test_manual.py checks the links."""

from __future__ import annotations

import dataclasses
import re
from pathlib import Path

from rollout import model, store

from lab import ROOT
from tests.support.docs import terraform_module
from tests.support.docs.terraform_module import MODULE, README
from tests.support.terraform import migration

REFERENCE = ROOT / "docs/reference/terraform.md"
CODE = "\n".join(file.read_text() for file in MODULE.glob("*.tf"))
RESOURCES = {f"{kind}.{name}" for kind, name in re.findall(r'^resource "(\w+)" "(\w+)"', CODE, re.M)}


def first_column(page: Path, heading: str) -> set[str]:
    """Return the names in the first column of a section's table."""
    section = page.read_text().partition(f"## {heading}\n")[2].partition("\n##")[0]
    return {name for cell in re.findall(r"^\| (.+?) \|", section, re.M) for name in re.findall(r"`(.+?)`", cell)}


def test_each_attribute_of_a_zone_is_described() -> None:
    attributes = re.findall(r"^    (\w+) *=", terraform_module.blocks("variable")["zones"]["type"], re.M)
    assert first_column(ROOT / "docs/reference/settings.md", "Attributes of a zone") == set(attributes)


def test_the_reference_lists_each_resource() -> None:
    assert first_column(REFERENCE, "Resources") == {each for each in RESOURCES if each.startswith("aws_")}


def test_the_reference_lists_each_report_field_and_shared_object() -> None:
    assert first_column(REFERENCE, "Report fields") == {field.name for field in dataclasses.fields(model.Report)}
    objects = {value for value in vars(store).values() if isinstance(value, str) and value.startswith("hosts/")}
    assert objects
    assert {each.format("NAME") for each in objects} <= first_column(REFERENCE, "Bucket objects")


def test_the_tasks_name_only_resources_and_outputs_that_exist() -> None:
    pages = "".join(page.read_text() for page in (*ROOT.glob("docs/*.md"), REFERENCE))
    named = set(re.findall(r"module\.nat\.(\w+(?:\.\w+)?)", pages))
    assert named
    assert named <= {*RESOURCES, *terraform_module.blocks("output")}


def test_the_readme_links_each_section_that_an_error_names() -> None:
    titles = re.findall(r'\\"([^"]+)\\" in the module\'s documentation', CODE)
    assert titles
    for title in titles:
        assert f"[{title}](../docs/migration-terraform.md#" in README.read_text()
        assert f"\n## {title}\n" in migration.PAGE.read_text()

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module's documentation matches its code. tests/packaging/test_manual.py checks the links."""

from __future__ import annotations

import dataclasses
import re
import shutil
from pathlib import Path

import pytest
from rollout import model, store

from lab import ROOT
from lab.aws import Aws
from tests.support.docs import terraform_module
from tests.support.docs.terraform_module import MODULE, README
from tests.support.terraform import migration
from tests.support.terraform.tofu import copy_module, tofu

REFERENCE = ROOT / "docs/reference/terraform.md"
CODE = "\n".join(file.read_text() for file in MODULE.glob("*.tf"))
RESOURCES = {f"{kind}.{name}" for kind, name in re.findall(r'^resource "(\w+)" "(\w+)"', CODE, re.M)}
VPC = """
module "vpc" {
  source          = "./vpc"
  name            = "example"
  cidr            = "10.0.0.0/16"
  azs             = ["eu-west-1a", "eu-west-1b", "eu-west-1c"]
  public_subnets  = ["10.0.1.0/24", "10.0.2.0/24", "10.0.3.0/24"]
  private_subnets = ["10.0.11.0/24", "10.0.12.0/24", "10.0.13.0/24"]
}
"""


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
    assert objects <= first_column(REFERENCE, "Bucket objects")


def test_the_tasks_name_only_resources_and_outputs_that_exist() -> None:
    pages = "".join(page.read_text() for page in ROOT.glob("docs/*.md"))
    named = set(re.findall(r"module\.nat\.(\w+(?:\.\w+)?)", pages))
    assert named
    assert named <= {*RESOURCES, *terraform_module.blocks("output")}


def test_the_readme_links_each_section_that_an_error_names() -> None:
    titles = re.findall(r'\\"([^"]+)\\" in the module\'s documentation', CODE)
    assert titles
    for title in titles:
        assert f"[{title}](../docs/migration-terraform.md#" in README.read_text()
        assert f"\n## {title}\n" in migration.PAGE.read_text()


@pytest.mark.usefixtures("installed")
def test_each_usage_block_of_the_readme_plans(tmp_path: Path) -> None:
    usages = re.findall(r'^module "nat" \{\n.*?^\}\n', README.read_text(), re.M | re.S)
    blocks = [block.replace('"nat"', f'"nat{number}"') for number, block in enumerate(usages)]
    tmp_path.joinpath("main.tf").write_text("".join([VPC, *blocks]))
    copy_module((tmp_path / migration.SOURCE).parent)
    shutil.copytree(ROOT / "tests/support/terraform/vpc", tmp_path / "vpc")
    with Aws() as aws, tofu(tmp_path, "http://{}:{}".format(*aws.listen("127.0.0.1", 0)), aws.settings.region) as run:
        run("init", "-no-color")
        planned = run.planned()
    # The figures of docs/planning.md: three Elastic IPs for one AZ, otherwise two per AZ.
    addresses = [
        sum(each.startswith(f"module.nat{number}.aws_eip.") for each in planned) for number in range(len(blocks))
    ]
    assert addresses == [3, 6]

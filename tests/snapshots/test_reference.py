# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the generated pages are current and complete."""

import os
import re

import pytest

from _evernat_core.problems import KINDS
from lab import ROOT
from tests.support.docs import reference, roles, terraform_module
from tests.support.docs.reference import metrics, settings


def assert_current(path, text):
    if os.environ.get("EXPECTED_WRITE"):
        path.write_text(text)
    assert path.read_text() == text, (
        f"{path.name} is stale. Run: tests/snapshots/write tests/snapshots/test_reference.py"
    )


@pytest.mark.parametrize("page", reference.PAGES)
def test_the_page_is_current(page):
    assert_current(reference.FOLDER / page, reference.render(page))


@pytest.mark.parametrize("role", roles.NAMES)
def test_the_roles_readme_is_current(role):
    assert_current(roles.ROLES / role / "README.md", settings.role_readme(role))


def test_each_generated_page_has_a_template():
    generated = [path.name for path in reference.FOLDER.glob("*.md") if "Generated from the code" in path.read_text()]
    assert sorted(generated) == reference.PAGES


def test_each_problem_has_a_section():
    assert re.findall(r"^### `([\w-]+)`$", reference.render("problems.md"), re.M) == [*KINDS]


def test_each_metric_and_alert_is_listed():
    page = reference.render("metrics.md")
    code = (ROOT / "agent/evernat/health/metrics.py").read_text()
    defined = re.findall(r'"(\w+)",\s+(?:GAUGE|COUNTER),', code)
    assert set(re.findall(r"^\| `evernat_(\w+)`", page, re.M)) == set(defined)
    assert sorted(re.findall(r"^### (Evernat\w+)$", page, re.M)) == sorted(metrics.alert_names())


def test_the_groups_name_only_settings_that_exist():
    known = {name for role in roles.NAMES for name in roles.options(role)}
    assert known >= settings.COMMON_NAMES | settings.DERIVED_NAMES
    assert terraform_module.blocks("variable").keys() >= settings.COMMON_INPUTS


def test_the_settings_that_terraform_refuses_are_set_by_the_tools():
    [reserved] = re.findall(
        r'regex\("(\^\(monitoring_alarm_cluster.*?)", name', (ROOT / "terraform/settings.tf").read_text()
    )
    refused = [name for role in roles.NAMES for name in roles.options(role) if re.match(reserved, name)]
    assert {*map(settings.group_of, refused)} == {settings.SET_BY_TOOLS}

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the validation of router_egress in egress.tf with Ansible's. The file is evaluated without a provider."""

from __future__ import annotations

import json
import shutil
from collections.abc import Callable
from itertools import chain
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._egress import settings
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.entries import NAMELESS_PORTS, UDP_PORTS
from ansible_collections.evernat.aws.plugins.plugin_utils._egress.plan import plan

from evernat.egress import allow_list
from evernat.egress.decision import NO_NAME
from evernat.egress.policy import Policy
from evernat.egress.seen import Row
from lab import ROOT
from tests.support.plugins import egress_settings as cases
from tests.support.plugins.egress_settings import enforce
from tests.support.terraform.deployment import Expression, hcl
from tests.support.terraform.tofu import LAZY_GC, Tofu, install

Validate = Callable[..., list[list[str]]]
WRAPPER = """
variable "value" {}
locals { setting = { router_egress = var.value } }
output "problems" { value = local.egress_problems }
output "widenings" { value = local.egress_widenings }
"""


@pytest.fixture
def validate(installed: None, tmp_path: Path) -> Validate:
    """Return a function that returns the problems of each value."""
    (tmp_path / "egress").mkdir()
    (tmp_path / "egress/main.tf").write_text(WRAPPER)
    for name in ("egress.tf", "egress_warnings.tofu"):
        shutil.copy(ROOT / "terraform" / name, tmp_path / "egress")
    run = Tofu([str(install() / "bin/tofu")], tmp_path, {"HOME": str(tmp_path), "CHECKPOINT_DISABLE": "1", **LAZY_GC})

    def problems(*values: Any, output: str = "problems") -> list[list[str]]:
        blocks = [
            f'module "m{n}" {{\nsource = "./egress"\nvalue = {hcl(value)}\n}}\n'
            f'output "m{n}" {{ value = module.m{n}.{output} }}\n'
            for n, value in enumerate(values)
        ]
        (tmp_path / "main.tf").write_text("".join(blocks), encoding="utf-8")
        run("init", "-no-color")
        run.apply()
        outputs = run.outputs()
        return [outputs[f"m{n}"] for n in range(len(values))]

    return problems


def test_valid_values_are_accepted(validate: Validate) -> None:
    entries = [*cases.NAMES, *cases.NETWORKS]
    rows = [Row("ci", entry, NO_NAME, "10.0.2.1", 2, 3) for entry in ("192.0.2.1 icmp", "192.0.2.1 tcp/443")]
    groups = {"ci": {"clients": ["10.0.2.0/24"]}, "idle": {"clients": ["10.0.3.0/24"]}}
    policy = Policy(json.dumps(plan(enforce(*cases.NAMES, groups=groups), [])["policy"]))
    pasted = allow_list.render(rows, policy, hcl=True)
    values = [
        *cases.OFF,
        "",
        enforce(*entries, verify=None, groups={"ci": {"clients": [" 10.0.2.1", "10.0.3.0/24"], "allow": entries}}),
        enforce(groups={"ci": {"clients": [" 2001:DB8:0:0::/64", "2001:0db8::5", "::/0", "fd00:1::/48"]}}),
        enforce(groups={"unset": None, "ci": {"clients": Expression('toset(["10.0.2.1"])'), "allow": None}}),
        Expression(f"jsonencode({hcl(enforce('a.example'))})"),
        Expression(f"{{\n{pasted}}}.router_egress"),
    ]
    assert validate(*values) == [[]] * len(values)


def test_each_invalid_entry_gets_the_same_error_as_from_ansible(validate: Validate) -> None:
    entries = [entry for each in cases.INVALID.values() for entry in each]
    [found] = validate(enforce("a.example", *entries))
    expected = settings.Egress(enforce("a.example", *entries)).problems
    assert found == [text.replace(repr(entry), hcl(entry), 1) for entry, text in zip(entries, expected, strict=True)]


def test_warnings_are_the_same_as_from_ansible(validate: Validate) -> None:
    ports = [f"a.example:{port}" for port in (*NAMELESS_PORTS, *UDP_PORTS)]
    values = [*cases.EMPTY, enforce(*cases.CLEAR, *cases.WITH_PATH, *ports, *chain(*cases.DOUBTFUL.values()))]
    expected = [[text.replace("'", '"') for text in settings.Egress(value).warnings] for value in values]
    assert validate(*values, output="egress_warnings") == expected


def test_paths_get_the_same_errors_as_from_ansible(validate: Validate) -> None:
    enforced = enforce(*cases.CLEAR, *cases.WITH_PATH)
    expected = [text.replace("'", '"') for text in settings.widenings(enforced)]
    assert len(expected) == len(cases.WITH_PATH)
    assert validate(enforced, {**enforced, "mode": "monitor"}, None, output="widenings") == [expected, [], []]


def test_secrets_in_urls_are_not_shown(validate: Validate) -> None:
    value = enforce(*cases.WITH_SECRETS)
    assert validate(value) == [[text.replace("'", '"') for text in settings.problems(value)]]


def test_each_invalid_structure_gets_one_error_with_the_same_fix_as_from_ansible(validate: Validate) -> None:
    def essence(problems: list[str]) -> list[tuple[str, ...]]:
        return [(each.split()[0], each.partition(", but ")[2], each.rpartition(". ")[2]) for each in problems]

    values = [value for value, _text in cases.INVALID_STRUCTURES]
    assert [*map(essence, validate(*values))] == [essence(settings.problems(value)) for value in values]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the module's reading of generated settings (settings_for_aws.tf) with the roles'. No provider is needed."""

from __future__ import annotations

import shutil

import pytest
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.values.conversion import convert_all

from lab import ROOT
from tests.support.settings.examples import example
from tests.support.settings.values import generated
from tests.support.terraform.deployment import hcl
from tests.support.terraform.tofu import LAZY_GC, Tofu, install

# The expression for what the IAM policy and the security group get.
READ_AS = {
    "cluster_repair_drift": "[for kind, is_on in local.repairs : kind if is_on]",
    "cluster_session_manager": "local.has_session_manager",
    "monitoring_cloudwatch_namespace": "local.cloudwatch_namespace",
    "monitoring_topic_arn": "local.topic_arn",
    "router_sync_port": "local.sync_port",
}
OPTIONS = {name: specs.options(name.partition("_")[0])[name] for name in READ_AS}
DEFAULTS = {name: option["default"] for name, option in OPTIONS.items()}
WRAPPER = f"""
variable "given" {{}}
locals {{
  options = {hcl({name: {key: option.get(key) for key in ("default", "choices")} for name, option in OPTIONS.items()})}
  setting = merge({hcl(DEFAULTS)}, var.given)
}}
output "problems" {{ value = local.aws_setting_problems }}
output "values" {{ value = {{ {", ".join(f"{name} = {expression}" for name, expression in READ_AS.items())} }} }}
"""
TYPED_DIFFERENTLY = [
    ("cluster_repair_drift", ["Route", "elastic-ip"]),
    ("cluster_repair_drift", "[route, elastic_ip]"),
    ("cluster_session_manager", "yes # for support"),
    ("monitoring_topic_arn", "arn:aws:sns:eu-west-1:123456789012:nat\u200b"),
    ("router_sync_port", " 3790\n"),
    *((name, None) for name in READ_AS),
]
TEMPLATES = [(name, "{{ own_variable }}") for name in READ_AS]
GENERATED = [
    (name, value) for name, option in OPTIONS.items() for value in generated(name, option, example(name, option))
]
UNUSABLE_PORTS = [("router_sync_port", port) for port in (0, 5405, 65536)]
CASES = [*UNUSABLE_PORTS, *TYPED_DIFFERENTLY, *TEMPLATES, *GENERATED]


@pytest.fixture(scope="module")
def results(installed, tmp_path_factory):
    folder = tmp_path_factory.mktemp("settings")
    (folder / "check").mkdir()
    (folder / "check/main.tf").write_text(WRAPPER)
    shutil.copy(ROOT / "terraform/settings_for_aws.tf", folder / "check")
    given = hcl([{name: value} for name, value in CASES])
    (folder / "main.tf").write_text(
        f'module "m" {{\nsource = "./check"\ncount = {len(CASES)}\ngiven = {given}[count.index]\n}}\n'
        'output "results" { value = module.m }\n'
    )
    run = Tofu([str(install() / "bin/tofu")], folder, {"HOME": str(folder), "CHECKPOINT_DISABLE": "1", **LAZY_GC})
    run("init", "-no-color")
    run.apply()
    return list(zip(CASES, run.outputs()["results"], strict=True))


def test_a_value_is_refused_by_name_or_read_as_the_instances_read_it(results):
    for (name, value), result in results:
        if result["problems"]:
            assert [each.split()[0] for each in result["problems"]] == [f"settings.{name}"], value
            continue
        converted, problems = convert_all({name: value}, OPTIONS)
        if not problems:  # otherwise the instances refuse it
            meant = sorted({*converted[name]}) if isinstance(converted[name], list) else converted[name]
            assert result["values"][name] == meant, (name, value)


def test_a_value_that_is_only_typed_differently_is_accepted(results):
    assert [case for case, result in results if case in TYPED_DIFFERENTLY and result["problems"]] == []


def test_a_template_is_refused_because_only_the_instances_could_expand_it(results):
    assert [case for case, result in results if case in TEMPLATES and result["problems"]] == TEMPLATES


def test_an_unusable_port_is_refused_before_the_security_group_loses_the_working_one(results):
    assert [case for case, result in results[: len(UNUSABLE_PORTS)] if result["problems"]] == UNUSABLE_PORTS

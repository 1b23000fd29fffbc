# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow generated values of each setting of the role provision to the AWS calls that create a cluster.

A value is either refused with its setting's name, or gives the calls of its validated value, which botocore's API
models accept. tests/support/settings/values.py generates the values.
"""

from __future__ import annotations

import copy
import functools
import json
import re

import botocore.session
import pytest
from ansible_collections.evernat.aws.plugins.action import nat_pair
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Refused, walk
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.checks import preflight
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.model.factory import build_cluster
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.plan.factory import build_plan
from ansible_collections.evernat.aws.plugins.plugin_utils._provision.resources.account import Account, ControlNode
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import specs
from botocore.validate import ParamValidator

from tests.support.plugins.role_variables import judged
from tests.support.plugins.sample_pair import PLACE
from tests.support.settings.examples import example
from tests.support.settings.values import generated

OPTIONS = specs.options("provision")
USUAL = {
    "provision_name": "nat",
    "provision_region": "eu-west-1",
    "provision_subnet_id": "subnet-public",
    "provision_route_table_ids": ["rtb-clients"],
    "provision_admin_cidrs": ["192.0.2.50/32"],
    "provision_key_name": "me",
}
# This refusal is about the VPC and not about a value, so it names the network and the route table.
MISSING_ROUTE = "has no route back to them"
# The usual settings that another one replaces.
REPLACED = {
    "provision_network": ("provision_subnet_id", "provision_route_table_ids"),
    "provision_route_table_tags": ("provision_route_table_ids",),
    "provision_subnet_tags": ("provision_subnet_id",),
}


def validated(name, value):
    replaced = REPLACED.get(name, ()) if value and str(value).strip() else ()
    given = {each: usual for each, usual in USUAL.items() if each not in replaced}
    wanted, problems, _warnings = judged({**given, name: value})
    if not (problems or wanted["admin_cidrs"]):
        problems = [nat_pair.NO_ADMINS_MESSAGE]
    if problems:
        raise Refused("\n".join(problems))
    return wanted


@functools.cache
def calls(wanted_json):
    """Return the calls that create the cluster in the sample account."""
    wanted, steps = json.loads(wanted_json), []
    account = Account(build_cluster({"ssh_port": 22, **wanted}, copy.deepcopy(PLACE)), ControlNode())
    if errors := preflight.problems(account)[0]:
        raise Refused("\n".join(errors))

    def answer(more):
        steps.extend(more)
        return [{} for _step in more]  # as in check mode

    walk(build_plan(account, wanted["user_data"]).steps(), answer)
    return steps


@functools.cache
def model(service):
    return botocore.session.get_session().get_service_model(service)


def faults(step):
    shape = model(step.service).operation_model(step.permission.partition(":")[2]).input_shape
    report = ParamValidator().validate(dict(step.parameters), shape)
    if report.has_errors():
        yield report.generate_report()
    # botocore leaves these limits to AWS.
    for key, text in step.parameters.items():
        limits = shape.members[key].metadata if isinstance(text, str) else {}
        if limits and not (
            len(text) <= limits.get("max", len(text)) and re.fullmatch(limits.get("pattern", "(?s).*"), text)
        ):
            yield f"{key} is {text}"
    for statement in json.loads(step.parameters.get("PolicyDocument", "{}")).get("Statement", ()):
        resources = statement["Resource"] if isinstance(statement["Resource"], list) else [statement["Resource"]]
        yield from (f"the policy names {each}" for each in resources if each != "*" and not each.startswith("arn:"))


@pytest.mark.parametrize("name", OPTIONS)
def test_a_value_is_refused_by_name_or_sent_as_validated(name):
    found, accepted = [], 0
    for value in generated(name, OPTIONS[name], example(name, OPTIONS[name])):
        try:
            wanted = validated(name, value)
            accepted += 1
            steps = calls(json.dumps(wanted))
        except Refused as refusal:
            if name not in str(refusal) and MISSING_ROUTE not in str(refusal):
                found.append(f"{value!r}: refused without its name: {refusal}")
            continue
        assert validated(name, wanted.get(name.removeprefix("provision_"))) == wanted, value
        found += [f"{value!r}: {step.operation}: {fault}" for step in steps for fault in faults(step)]
    assert not found, "\n".join(found)
    assert accepted

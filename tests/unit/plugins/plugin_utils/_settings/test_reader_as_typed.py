# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a setting either has the effect that the user meant, or causes a warning."""

import re

import pytest
import yaml
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.names import misnamed

from lab import ROOT
from tests.support.plugins.role_variables import inside, judged, read

PAIR = {
    "provision_name": "nat",
    "provision_subnet_id": "subnet-0123456789abcdef0",
    "provision_route_table_ids": ["rtb-0123456789abcdef0"],
    "provision_failover": "elastic_ip",
}
TOPIC = "arn:aws:sns:eu-west-1:123456789012:pages"


def warnings(text):
    found = judged({**PAIR, **yaml.safe_load(text)})
    assert found.problems == []
    return found.warnings


@pytest.mark.parametrize(
    ("name", "value", "meant"),
    [
        ("session_manager", "true", "cluster_session_manager"),
        ("alarm_topic_arn", TOPIC, "monitoring_alarm_topic_arn"),
        ("alarm_topic_arns", TOPIC, "monitoring_alarm_topic_arn"),
        ("maintenance_window", "Sun 03:00", "cluster_maintenance_window"),
        ("fast_path", "false", "router_fast_path"),
        ("provision_session_manager", "true", "cluster_session_manager"),
        ("provision_alarm_topic_arn", TOPIC, "monitoring_alarm_topic_arn"),
        ("provision_repair_drift", "[route]", "cluster_repair_drift"),
    ],
)
def test_following_the_hint_turns_the_whole_feature_on(name, value, meant):
    [warning] = warnings(f"{name}: {value}")
    assert meant in warning
    assert warnings(f"{meant}: {value}") == []


def test_each_derived_variable_has_its_source():
    defaults = (ROOT / "roles/provision/defaults/main.yml").read_text()
    derived = re.findall(r'^(provision_\w+): "{{ ((?:cluster|monitoring|router)_\w+)', defaults, re.MULTILINE)
    assert dict(derived) == misnamed.SOURCES


@pytest.mark.parametrize("typed", ["0123", "1.10", "no", "2027-01-01", "12:30"])
@pytest.mark.parametrize("name", ["provision_tags", "provision_vpc_tags"])
def test_a_tag_that_yaml_converts_gets_a_warning_until_it_is_quoted(name, typed):
    [warning] = warnings(f"{name}:\n  Note: {typed}")
    assert f"{name}.Note" in warning
    assert warnings(f'{name}:\n  Note: "{typed}"') == []


@pytest.mark.parametrize(
    ("role", "name"), [("provision", "provision_tags"), ("provision", "provision_vpc_tags"), ("trial", "trial_tags")]
)
def test_a_blank_tag_is_empty_text(role, name):
    variables = inside(role, {**PAIR, name: {"Note": None, "team": "net"}})
    found = read(variables, role)
    assert (found.settings[name.partition("_")[2]], found.warnings) == ({"Note": "", "team": "net"}, [])


def test_the_trial_inherits_a_blank_tag_as_empty_text():
    variables = inside("trial", {**PAIR, "provision_tags": {"Note": None}})
    assert read(variables, "trial").settings["tags"] == {"Note": ""}


@pytest.mark.parametrize(
    ("line", "subject"),
    [
        ("provision_hosts: [{name: a}, {name: b, subnet_id: }]", "provision_hosts has a blank subnet_id"),
        ("provision_tags: {no: x}", "A key of provision_tags is False"),
        ("provision_key_name: 0123", "provision_key_name is 83"),
        ("cluster_maintenance_window: Sun 23:00-Sun 01:00", "lasts 146 hours"),
    ],
)
def test_other_surprises_get_a_warning(line, subject):
    [warning] = warnings(line)
    assert subject in warning


@pytest.mark.parametrize(
    "line",
    [
        "provision_image_owner: 136693071363",
        "provision_hosts: [{name: 1}, {name: 2}]",
        "cluster_maintenance_window: Sun 23:00-01:00",
        "provision_session_manager: false",
        "port: 80",
        "managed_by: ansible",
        "switchover_from: nat-a",
        "switchover_service: nat-a",
    ],
)
def test_ordinary_input_gets_none(line):
    assert warnings(line) == []

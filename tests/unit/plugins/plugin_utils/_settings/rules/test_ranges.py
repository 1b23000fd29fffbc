# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that a value that cannot work stops a deployment before any change, and stops nothing else."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.action import role_settings
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import commands, provisioned, specs
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.problem import failure
from ansible_collections.evernat.aws.plugins.plugin_utils._settings.rules.ranges import RANGES

from tests.support.plugins.fake_host import action
from tests.support.plugins.role_variables import context, inside, judged, read

PAIR = {
    "provision_name": "nat",
    "provision_region": "eu-west-1",
    "provision_subnet_id": "subnet-0123456789abcdef0",
    "provision_route_table_ids": ["rtb-0123456789abcdef0"],
}
FENCED = {"cluster_fencing": "aws"}
CLOUDWATCH = {"monitoring_cloudwatch_namespace": "NAT"}
RING = {"router_hosts": ["10.0.1.4", "10.0.2.4", "10.0.3.4"]}
ENTRIES = {
    "router_services": {"public_ip": "192.0.2.1", "address": "10.0.1.5", "mark": 70, "client_cidrs": ["10.0.2.0/24"]},
    "cluster_services": {
        "name": "nat-a",
        "public_ip": "192.0.2.1",
        "allocation_id": "eipalloc-00000001",
        "route_table_ids": [],
        "mark": 70,
        "hosts": {},
    },
}
# These are checked together with the nodes or with the AWS resources, and have tests of their own.
CHECKED_ELSEWHERE = {
    *("cluster_nodes.node_id", "router_node_ids"),
    *("provision_eni_ip_count", "provision_open_ports.port", "provision_ssh_port"),
}

REFUSED = [
    ("cluster_endpoint", "ec2.eu-west-1.amazonaws.com", {}),
    ("cluster_endpoint", "HTTPS://ec2.eu-west-1.amazonaws.com", {}),
    ("cluster_endpoint", "https://ec2.eu-west-1.amazonaws.com.", {}),
    ("cluster_endpoint", "https://ec2.eu-west-1.amazonaws.com/?a=b", {}),
    ("cluster_endpoint", "https://ec2.eu-west-1.amazonaws.com:80800", {}),
    ("cluster_endpoint", "x" * 100_000, {}),
    ("cluster_data_path", "evernat-router", {}),
    ("cluster_data_path", "/opt/my tools/router", {}),
    ("cluster_path_targets", ["example.com"], {}),
    ("cluster_path_targets", ["example.com:443", "example.com:65536"], {}),
    ("cluster_path_targets", ["example.com.:443"], {}),
    ("cluster_path_targets", ["example..com:443"] * 1000, {}),
    ("cluster_token", 599_801, {}),
    ("cluster_token", 272_865, {"cluster_consensus": 0}),
    ("cluster_monitor_interval", 0, {}),
    ("cluster_start_timeout", 0, {}),
    ("cluster_stop_timeout", 0, {}),
    ("cluster_timeout", 0, {}),
    ("cluster_boot_timeout", 0, {}),
    ("cluster_stickiness", 1_000_000, {}),
    ("monitoring_region", "EU-WEST-1", CLOUDWATCH),
    ("router_sync_port", 5405, {}),
    ("router_sync_port", 4789, {"router_services": [ENTRIES["router_services"]]}),
    ("router_sync_port", 5403, RING),
    ("router_sync_port", 5406, RING),
    ("router_sync_port", 65534, RING),
    ("provision_timeout", 0, {}),
]
ACCEPTED = [
    ("cluster_endpoint", "https://vpce-0123456789abcdef0-abcdefgh.ec2.eu-west-1.vpce.amazonaws.com/", {}),
    ("cluster_endpoint", " http://10.0.0.9:8080 ", {}),
    ("cluster_endpoint", None, {}),
    ("cluster_data_path", "", {}),
    ("cluster_path_targets", "example.com:65535, 192.0.2.1:1", {}),
    ("cluster_token", 599_800, {}),
    ("cluster_token", 272_864, {"cluster_consensus": 0}),
    ("cluster_fencing_delay", 0, {}),
    ("cluster_knet_ping", {"interval": 0, "timeout": 0, "pong_count": 0}, {}),
    *((f"cluster_{name}", 0, {}) for name in ("check_interval", "consensus", "home_after", "migration_threshold")),
    *((f"cluster_{name}", 0, {}) for name in ("detach_grace", "failure_timeout", "holddown", "path_holddown")),
    ("monitoring_region", "EU-WEST-1", {}),
    ("router_sync_port", 5405, {"router_replication": False}),
    ("router_sync_port", 4789, {}),
    ("router_sync_port", 5406, {}),
    ("router_sync_port", 5402, RING),
    ("router_sync_port", 65533, RING),
]


def numbers(options: Mapping[str, Any], prefix: str = "") -> Iterator[str]:
    for name, option in options.items():
        if "int" in (option["type"], option.get("elements")):
            yield prefix + name
        yield from numbers(option.get("options", {}), f"{prefix}{name}.")


ROLES = ("provision", "router", "cluster", "monitoring")
NUMBERS = {name for role in ROLES for name in numbers(specs.options(role))}


def with_number(name: str, value: int) -> dict[str, Any]:
    variable, _dot, key = name.partition(".")
    if variable in ENTRIES:
        return {variable: [{**ENTRIES[variable], key: value}]}
    return {variable: {key: value} if key else value}


def range_problems(name: str, value: int) -> list[str]:
    """Return the messages about this number alone, without those about its relation to another one."""
    problems = judged({**PAIR, **FENCED, **with_number(name, value)}).problems
    return [each for each in problems if each.startswith(f"{name} is {value}: it must be {RANGES[name]}")]


@pytest.mark.parametrize(("name", "value", "others"), REFUSED, ids=lambda value: str(value)[:50])
def test_a_deployment_is_refused_in_a_short_message(name: str, value: Any, others: dict[str, Any]) -> None:
    (problem,) = judged({**PAIR, **others, name: value}).problems
    assert problem.startswith(name)
    assert len(failure([problem])["msg"]) < 1000


@pytest.mark.parametrize(("name", "value", "others"), ACCEPTED, ids=str)
def test_a_value_that_works_is_accepted(name: str, value: Any, others: dict[str, Any]) -> None:
    assert judged({**PAIR, **others, name: value}).problems == []


@pytest.mark.parametrize("name", ["cluster_endpoint", "cluster_data_path", "cluster_path_targets"])
def test_the_example_in_a_message_is_accepted(name: str) -> None:
    (problem,) = judged({**PAIR, name: "wrong"}).problems
    assert judged({**PAIR, name: problem.rpartition("such as ")[2].removesuffix(".")}).problems == []


@pytest.mark.parametrize(("name", "value", "others"), REFUSED, ids=lambda value: str(value)[:50])
def test_commands_that_deploy_nothing_accept_it(name: str, value: Any, others: dict[str, Any]) -> None:
    variables = inside("provision", {**PAIR, **others, name: value})
    problems = provisioned.read_own(context(), variables).problems
    assert commands.VERIFY.errors(problems) == commands.TO_NAT_GATEWAYS.errors(problems) == []
    teardown = action(role_settings.ActionModule, [], role="provision", others=[*ROLES[1:]], command="teardown")
    assert "failed" not in teardown.run(task_vars=variables)


def test_an_instance_of_a_terraform_cluster_refuses_it_too() -> None:
    given = {"cluster_managed_by": "terraform", "cluster_endpoint": "ec2.example.com"}
    (problem,) = read(inside("cluster", given), "cluster").problems
    assert problem.startswith("cluster_endpoint")


@pytest.mark.parametrize("value", [-1, 10**12])
@pytest.mark.parametrize("name", sorted(NUMBERS - CHECKED_ELSEWHERE))
def test_every_number_has_a_range(name: str, value: int) -> None:
    problems = judged({**PAIR, **FENCED, **with_number(name, value)}).problems
    assert [each for each in problems if each.startswith(name.partition(".")[0]) and str(value) in each]


@pytest.mark.parametrize("name", RANGES)
def test_a_range_includes_its_limits_and_nothing_beyond_them(name: str) -> None:
    assert name in NUMBERS
    limits = RANGES[name]
    below = -1 if limits.zero and limits.minimum == 1 else limits.minimum - 1
    values = (below, limits.minimum, limits.maximum, limits.maximum + 1)
    assert [len(range_problems(name, value)) for value in values] == [1, 0, 0, 1]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which ENI settings nat_host_eni compares with EC2, and its messages. tests/e2e has it on real nodes."""

from __future__ import annotations

import base64
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.action.nat_host_eni import ActionModule

from tests.support.plugins.fake_host import action

ID, MAC, ADDRESS = "eni-0000000a", "06:00:00:00:00:0a", "10.0.1.100"
OTHER_ID, OTHER_MAC, OTHER_ADDRESS = "eni-0000000b", "06:00:00:00:00:0b", "10.0.1.200"
WRONG_ID, WRONG_MAC, WRONG_ADDRESS = "eni-000000a0", "06:00:00:00:00:a0", "10.0.1.10"
IN_EC2 = [
    {"id": ID, "mac": MAC, "addresses": [ADDRESS, "10.0.1.101"]},
    {"id": OTHER_ID, "mac": OTHER_MAC, "addresses": [OTHER_ADDRESS, "10.0.1.201"]},
]
ROUTER = {"eni_mac": MAC, "eni_ip": ADDRESS, "services": []}
CLUSTER = {"eni_id": ID, "eni_mac": MAC, "eni_ip": ADDRESS, "region": "eu-west-1", "endpoint": ""}
REPLACED = {"eni_id": OTHER_ID, "eni_mac": OTHER_MAC, "eni_ip": OTHER_ADDRESS}
OWN_ENI = {"interface_id": ID, "mac_address": MAC, "private_ip": ADDRESS}
PEER_ENI = {"interface_id": OTHER_ID, "mac_address": OTHER_MAC, "private_ip": OTHER_ADDRESS}
COMMON = {"region": "eu-west-1", "endpoint": "https://ec2.example.com"}


def cib(agent: str, *sets: dict[str, str]) -> str:
    pairs = ("".join(f'<nvpair name="{name}" value="{value}"/>' for name, value in each.items()) for each in sets)
    attributes = "".join(f"<instance_attributes>{each}</instance_attributes>" for each in pairs)
    resource = f'<primitive provider="evernat" type="{agent}">{attributes}</primitive>'
    return f"<cib><configuration><resources>{resource}</resources></configuration></cib>"


FLOATING = cib("eni", {**OWN_ENI, **COMMON})
PER_NODE = cib("eip", COMMON, OWN_ENI, PEER_ENI)


def with_peer(**values: str) -> dict[str, Any]:
    return {**CLUSTER, "services": [{"hosts": {"nat-a": OWN_ENI, "nat-b": {**PEER_ENI, **values}}}]}


class Node:
    """A node with a CIB, or with None. `requests` records its queries, which fail with `error` if that is set."""

    def __init__(self, stored: str | None, error: str = "") -> None:
        self._stored = stored
        self._error = error
        self.requests: list[dict[str, Any]] = []

    def _answer(self, module: str, arguments: dict[str, Any], **_unused: Any) -> dict[str, Any]:
        if module.endswith("slurp"):
            return {"failed": True} if self._stored is None else {"content": base64.b64encode(self._stored.encode())}
        self.requests.append(arguments["request"])
        if self._error:
            return {"error": self._error}
        values = [value for each in arguments["request"]["filters"].values() for value in each]
        return {"interfaces": [each for each in IN_EC2 if each["id"] in values or each["mac"] in values]}

    def problems(self, **roles: Any) -> list[str]:
        result = action(ActionModule, self._answer, **roles).run()
        assert not result["changed"]
        assert result.get("failed", False) == ("msg" in result)
        return result.get("msg", "").splitlines()[:-1]


@pytest.mark.parametrize(
    ("stored", "roles"),
    [
        (FLOATING, {"router": ROUTER, "cluster": CLUSTER}),
        (FLOATING, {"router": {**ROUTER, "eni_mac": MAC.upper()}, "cluster": {**CLUSTER, "eni_mac": MAC.upper()}}),
        (FLOATING.replace(MAC, MAC.upper()), {"router": ROUTER}),
        (PER_NODE, {"router": {**ROUTER, "services": [{"address": ADDRESS}]}, "cluster": with_peer()}),
        # The role cluster has yet to validate these.
        (FLOATING, {"router": ROUTER, "cluster": {"eni_id": None, "eni_mac": 6, "services": "x"}}),
        # A first run.
        *((each, {"router": ROUTER, "cluster": CLUSTER}) for each in (None, "<cib", "<cib><configuration/></cib>")),
    ],
)
def test_a_run_that_changes_no_eni_resource_does_not_query_ec2(stored: str | None, roles: dict[str, Any]) -> None:
    node = Node(stored, "Timeout")
    assert (node.problems(**roles), node.requests) == ([], [])


@pytest.mark.parametrize(
    ("changed", "problem"),
    [
        ({"eni_mac": WRONG_MAC}, f"cluster_eni_mac is {WRONG_MAC}, but {ID} has the MAC address {MAC}."),
        ({"eni_id": WRONG_ID}, f"cluster_eni_id is {WRONG_ID}, but EC2 has no such ENI in eu-west-1."),
        ({"eni_ip": WRONG_ADDRESS}, f"cluster_eni_ip is {WRONG_ADDRESS}, but {ID} has the primary address {ADDRESS}."),
        ({"eni_ip": "10.0.1.101"}, f"cluster_eni_ip is 10.0.1.101, but {ID} has the primary address {ADDRESS}."),
        ({**REPLACED, "eni_mac": MAC}, f"cluster_eni_mac is {MAC}, but {OTHER_ID} has the MAC address {OTHER_MAC}."),
    ],
)
def test_a_wrong_value_of_the_floating_eni_is_named_once(changed: dict[str, str], problem: str) -> None:
    assert Node(FLOATING).problems(router={**ROUTER, **changed}, cluster={**CLUSTER, **changed}) == [problem]


@pytest.mark.parametrize(
    ("changed", "problem"),
    [
        ({"eni_mac": WRONG_MAC}, f"router_eni_mac is {WRONG_MAC}, but EC2 has no such ENI in eu-west-1."),
        ({"eni_ip": WRONG_ADDRESS}, f"router_eni_ip is {WRONG_ADDRESS}, but {ID} has only {ADDRESS}, 10.0.1.101."),
        ({"services": [{"address": WRONG_ADDRESS}]}, f"an address in router_services is {WRONG_ADDRESS}, but {ID} "),
    ],
)
@pytest.mark.parametrize("cluster", [{}, CLUSTER])
def test_a_wrong_value_of_the_router_is_refused(changed: dict[str, Any], problem: str, cluster: dict[str, Any]) -> None:
    (found,) = Node(FLOATING).problems(router={**ROUTER, **changed}, cluster=cluster)
    assert found.startswith(problem)


@pytest.mark.parametrize(
    ("changed", "problem"),
    [
        ({"interface_id": WRONG_ID}, f"nat-b's interface_id is {WRONG_ID}, but EC2 has no such ENI"),
        ({"mac_address": WRONG_MAC}, f"nat-b's mac_address is {WRONG_MAC}, but {OTHER_ID} has the MAC address"),
        ({"private_ip": "10.0.1.101"}, f"nat-b's private address is 10.0.1.101, but {OTHER_ID} has only"),
    ],
)
def test_a_wrong_value_of_any_nodes_own_eni_is_refused(changed: dict[str, str], problem: str) -> None:
    (found,) = Node(PER_NODE).problems(cluster=with_peer(**changed))
    assert found.startswith(problem)


@pytest.mark.parametrize(
    ("stored", "roles", "endpoint"),
    [
        (FLOATING, {"router": {**ROUTER, **REPLACED}, "cluster": {**CLUSTER, **REPLACED}}, ""),
        (FLOATING, {"router": {**ROUTER, **REPLACED}}, COMMON["endpoint"]),
        (FLOATING.replace(MAC, WRONG_MAC), {"router": ROUTER, "cluster": CLUSTER}, ""),
        (PER_NODE, {"cluster": with_peer(private_ip="10.0.1.201")}, ""),
    ],
)
def test_a_change_that_ec2_confirms_is_accepted(stored: str, roles: dict[str, Any], endpoint: str) -> None:
    node = Node(stored)
    assert node.problems(**roles) == []
    assert [(each["region"], each["endpoint"]) for each in node.requests] == [("eu-west-1", endpoint)]


def test_a_change_stops_if_ec2_does_not_answer() -> None:
    (problem,) = Node(FLOATING, "Timeout: no answer").problems(cluster={**CLUSTER, **REPLACED})
    assert f"would change to {OTHER_ID} with {OTHER_MAC} and {OTHER_ADDRESS}" in problem
    assert "could not compare them with EC2: Timeout: no answer." in problem

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test which settings are refused because they would weaken the egress filter, and by what."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.evernat.aws.plugins.action import nat_pair_parts, role_settings
from ansible_collections.evernat.aws.plugins.plugin_utils._settings import commands, existing, provisioned, specs

from tests.support.plugins.fake_host import action
from tests.support.plugins.role_variables import context, inside, judged, loaded

PAIR = {"provision_name": "nat", "provision_subnet_id": "subnet-0a", "provision_route_table_ids": ["rtb-0a"]}
RIGHT = "router_egress:\n  mode: enforce\n  allow: [api.github.com]"
# A file, and the start of its first error.
SLIPS = {
    "router_egress:\nmode: enforce\nallow: [api.github.com]": "allow is not indented",
    "router_egress:\nmode: monitor": "mode is not indented",
    "router_egress:\n\u00a0\u00a0mode: enforce": "'\\xa0\\xa0mode' is not a key",
    "router_egress:\n  mode: enforce\nallow: [192.0.2.0/24]": "allow is not indented",
    "router_egress:\n  mode: monitor\nallow: [.debian.org]": "allow is not indented",
    f"{RIGHT}\nverify: dns": "verify is not indented",
    "egress: {mode: enforce, allow: [api.github.com]}": "'egress' has no effect",
    "router_egress:\negress: {mode: monitor}": "'egress' has no effect",
    "wanted: enforce\negress: {mode: '{{ wanted }}'}": "'egress' has no effect",
    'egress: \'{"mode": "enforce"}\'': "'egress' has no effect",
    "egress: enforce": "'egress' has no effect",
    "egress_filter: {mode: enforce}": "'egress_filter' has no effect",
    "cluster_egress: {mode: enforce}": "'cluster_egress' has no effect",
    "routr_egress: {mode: enforce}": "'routr_egress' has no effect",
    "router: {egress: {mode: enforce}}": "'router.egress' has no effect",
    "settings: {router_egress: {mode: enforce}}": "'settings.router_egress' has no effect",
    "router_egress_mode: enforce\nrouter_egress_allow: [api.github.com]": "router_egress_allow has no effect",
    "router_egress.mode: enforce": "router_egress.mode has no effect",
    "egress_mode: enforce": "egress_mode has no effect",
    "router_egress: {mode: monitor}\negress_allow: [api.github.com]": "egress_allow has no effect",
    "egress: {mode: enforce, allow: \"{{ lookup('file', 'list.txt') }}\"}": "'egress' has no effect",
    "router_egress_allow: \"{{ lookup('file', 'list.txt') }}\"": "router_egress_allow has no effect",
    "router_egress_allowlist: [api.github.com]": "'router_egress_allowlist' has no effect",
    "router_egress: {mode: monitor}\nrouter_egress_mode: enforce": "router_egress_mode has no effect",
    f"{RIGHT}\nrouter_egress_verify: dns": "router_egress_verify has no effect",
    "router_egress: {mode: enforce, allow: [s3.amazonaws.com/my-bucket]}": "router_egress.allow[0]: 's3.",
}
VALID = [
    RIGHT,
    "router_egress:",
    "router_egress:\nmode: production\nallow: [10.0.0.0/8]\nverify: true\negress: true",
    "router_egress:\nmode: '0644'\nallow: [alice, bob]",
    "router_egress:\nmode: '{{ item.mode }}'",
    "mode: enforce\nallow: [example.com]",
    "router_egress: {mode: monitor}\nmode: enforce\nallow: [10.0.0.0/8]",
    f"{RIGHT}\nmode: monitor\nallow: [example.com]\negress: {{mode: monitor}}",
    "egress: [{cidr: 0.0.0.0/0, port: 443}]",
    "egress: {mode: nat, allow: [example.com]}",
    "egress: {mode: enforce, policy: strict}",
    "egress: {allow: [10.0.0.0/8]}",
    "egress: 0.0.0.0/0\negress_mode: proxy\nrouter_egress_interface: eth0\nistio_egress: {mode: enforce}",
    "egress: {mode: enforce, allow: [a.example]}\nrouter_egress: '{{ egress }}'",
    "egress: {mode: enforce}\nrouter_egress: '{{ egress if false else {} }}'",
    "router_egress_mode: enforce\nrouter_egress: {mode: '{{ \"off\" if true else router_egress_mode }}'}",
    "router_egress: {mode: enforce, allow: ['https://api.github.com/', 'a.example:8443/']}",
    "router_egress: {mode: monitor, allow: [github.com/my-org]}",
    "egress_allow: [api.github.com]",
    "egress_allow: [a.example]\nci: {clients: [10.0.2.0/24], allow: '{{ egress_allow }}'}\n"
    "router_egress: {mode: enforce, groups: {ci: '{{ ci }}'}}",
    # What the errors advise for a variable of the user's own.
    "egress: {mode: enforce}\nmode: enforce\nrouter_egress: {mode: off}",
    "router_egress: {mode: enforce}\nfirewall_allow: [192.0.2.0/24]",
]


@pytest.fixture
def read(tmp_path: Path) -> Any:
    def variables(text: str) -> dict[str, Any]:
        file = tmp_path / "pair.yml"
        file.write_text(text, encoding="utf-8")
        return dict(loaded(file))

    return variables


def node(given: dict[str, Any]) -> dict[str, Any]:
    """Return the variables of a node in the example inventory of `configure`."""
    example = loaded(specs.ROLES_DIR.parent / "playbooks/inventory/existing.yml")["evernat_hosts"]["vars"]
    return {**example, "inventory_hostname": "nat-a", "groups": {"evernat_hosts": ["nat-a", "nat-b"]}, **given}


def run_role(role: str, variables: dict[str, Any]) -> dict[str, Any]:
    derived = existing.read(context(), variables).derived
    task = action(role_settings.ActionModule, [])
    task._task.args = {"role": role}
    return task.run(task_vars={**inside(role, {}), **variables, **derived})


@pytest.mark.parametrize("text", SLIPS)
def test_a_slip_is_refused(read: Any, text: str) -> None:
    assert judged({**PAIR, **read(text)}).problems[0].startswith(SLIPS[text])


@pytest.mark.parametrize("text", VALID)
def test_a_filter_and_the_users_own_variables_are_accepted(read: Any, text: str) -> None:
    assert judged({**PAIR, **read(text)}).problems == []


@pytest.mark.parametrize(
    "host", ["internal-alerts-123456789.eu-west-1.elb.amazonaws.com", "alerts.service.consul", "203.0.113.9"]
)
def test_a_webhook_in_clear_text_gets_only_a_warning(host: str) -> None:
    """The nodes check its address."""
    found = judged({**PAIR, "monitoring_webhook": f"http://{host}/hook", "monitoring_webhook_token": "SECRET"})
    assert found.problems == []
    assert [each.startswith("monitoring_webhook begins with http://") for each in found.warnings] == [True]


@pytest.mark.parametrize(
    ("text", "role"),
    [
        ("egress: {mode: enforce}", "router"),
        ("router_egress: {mode: enforce, allow: [github.com/my-org]}", "router"),
    ],
)
def test_configure_and_the_roles_refuse_it_except_on_terraforms_instances(read: Any, text: str, role: str) -> None:
    def messages(variables: dict[str, Any]) -> list[Any]:
        first_task = action(nat_pair_parts.ActionModule, []).run(task_vars=variables)
        return [first_task.get("msg"), run_role(role, variables).get("msg")]

    assert messages(node(read(text))) == judged({**PAIR, **read(text)}).problems * 2
    assert messages(node({**read(text), "cluster_managed_by": "terraform"})) == [None, None]


@pytest.mark.parametrize("text", SLIPS)
def test_it_stops_neither_a_switchover_nor_a_removal(read: Any, text: str) -> None:
    assert provisioned.read_own(context(), inside("provision", {**PAIR, **read(text)})).problems == []
    assert commands.VERIFY.errors(existing.read(context(), node(read(text))).problems) == []
    assert run_role("cluster", node(read(text))).get("msg") is None

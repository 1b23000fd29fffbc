# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the filter's tag stops a `site` without router_egress before its first write, and no other command."""

from __future__ import annotations

from ansible_collections.evernat.aws.plugins.action.nat_pair import SITE_MARKER

from tests.support.snapshots.gateways import Gateways, account, aws
from tests.support.snapshots.pairs import OF_SITE

__all__ = ["account", "aws"]
REFUSAL = "router_egress is unset or empty for nat-a, but the tag evernat:egress on the ENIs of nat"


def build_filtered(account: Gateways) -> None:
    account.build("elastic_ip")
    account.run("nat_pair", routes="only", is_filtered=True)


def site_error(account: Gateways, is_check: bool = False, **variables: object) -> str:
    usual, mark = account.variables, account.aws.calls.mark()
    account.variables = {**usual, SITE_MARKER: True, "provision_tags": {"needs": "a write"}, **variables}
    result = account.run("nat_pair", is_check, routes="without", **OF_SITE)
    account.variables = usual
    assert not (result.get("failed") and account.aws.calls.mutating(mark))
    return result.get("msg", "")


def test_site_needs_a_mode_until_the_tag_is_removed(account: Gateways) -> None:
    build_filtered(account)
    assert site_error(account).startswith(REFUSAL)
    for value in (None, {}, "", "  ", {"mode": None, "allow": None}):
        assert site_error(account, is_check=True, router_egress=value).startswith(REFUSAL), value
    for mode in ("off", False, "monitor"):
        assert site_error(account, is_check=True, router_egress={"mode": mode}) == ""
    assert "mode is missing" in site_error(account, router_egress={"allow": ["a.example"]})

    account.ec2.terminate_instances(InstanceIds=[*account.aws.snapshot().instances])
    assert REFUSAL in site_error(account)

    account.run("nat_pair", routes="only", is_filtered=False)
    assert "router_egress" not in site_error(account, is_check=True)


def test_no_other_command_needs_the_variable(account: Gateways) -> None:
    build_filtered(account)
    results = [
        account.run("nat_pair", routes="without", **OF_SITE),
        account.switch(**account.homes),
        account.run("nat_pair_verify"),
    ]
    assert [each["msg"] for each in results if each.get("failed")] == []
    assert site_error(account).startswith(REFUSAL)
    account.moved(bypass_unfiltered=True)
    account.moved("to_nat_gateways", bypass_unfiltered=True)
    assert not account.run("nat_pair_removal", name="nat").get("failed")

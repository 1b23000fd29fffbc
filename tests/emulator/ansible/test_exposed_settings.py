# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `site` checks the filter and the webhook as the nodes would get them, before its first write."""

from __future__ import annotations

from pathlib import Path

import pytest

from lab.account import add_ipv6
from tests.support.emulator.emulated_site import Site
from tests.support.emulator.refusals import assert_refused

IN_GROUP = """
evernat_hosts:
  vars:
    router_egress:
      mode: enforce
      allow: [github.com/my-org]
    verify: dns
    monitoring_webhook: http://hooks.example.com/
    monitoring_webhook_token: word-of-the-webhook
"""
CORRECTED = """
all:
  vars:
    egress: {mode: enforce, verify: dns, ipv6: unfiltered, allow: ["https://github.com/"]}
evernat_hosts:
  vars:
    router_egress: "{{ egress }}"
    monitoring_webhook: https://hooks.example.com/
    monitoring_webhook_token: word-of-the-webhook
"""
ON_THE_CLUSTER = "evernat_pairs: {hosts: {nat: {router_egress: {mode: monitor}}}}"
NO_BREAK_SPACES = "router_egress:\n\u00a0\u00a0mode: enforce\n"


@pytest.fixture(scope="module")
def dual_stack(site: Site) -> Site:
    add_ipv6(site.ec2, site.account)
    return site


def written(folder: Path, text: str) -> str:
    (folder / "given.yml").write_text(text, encoding="utf-8")
    return str(folder / "given.yml")


def test_the_variables_of_the_nodes_group_are_checked(dual_stack: Site, tmp_path: Path) -> None:
    mark = dual_stack.aws.calls.mark()
    run = dual_stack.play("evernat.aws.site", "-i", written(tmp_path, IN_GROUP), check=False)
    sentences = ("sends ::/0 to eigw-", "verify is not indented", "allows every path", "begins with http://")
    assert_refused(dual_stack, run, mark, *sentences)
    assert "word-of-the-webhook" not in run.output
    assert dual_stack.play("evernat.aws.site", "-i", written(tmp_path, CORRECTED), "--check").changed


def test_a_filter_that_the_nodes_would_not_get_is_refused(dual_stack: Site, tmp_path: Path) -> None:
    mark = dual_stack.aws.calls.mark()
    run = dual_stack.play("evernat.aws.site", "-i", written(tmp_path, ON_THE_CLUSTER), check=False)
    assert_refused(dual_stack, run, mark, "router_egress is set for nat, but not for its nodes")


def test_a_slip_stops_site_but_not_teardown(dual_stack: Site, tmp_path: Path) -> None:
    slip = ("-e", f"@{written(tmp_path, NO_BREAK_SPACES)}")
    dual_stack.provision()
    mark = dual_stack.aws.calls.mark()
    assert_refused(dual_stack, dual_stack.play("evernat.aws.site", *slip, check=False), mark, "with plain spaces")
    dual_stack.play("evernat.aws.teardown", *slip, teardown_wait=0, monitoring_webhook="http://a:b@hooks.example.com/")
    assert dual_stack.left_of_pair() == []

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that the first run reports every error in pair.yml, including errors that require AWS calls to detect."""

from __future__ import annotations

import json
from pathlib import Path

from lab.operator import PlaybookRun
from tests.support.emulator.emulated_site import Site
from tests.support.emulator.refusals import assert_refused


def site_with(site: Site, tmp_path: Path, text: str, *arguments: str) -> PlaybookRun:
    """`site` as the manual has it: a file, and nothing else."""
    file = tmp_path / "pair.yml"
    file.write_text(text)
    egress = json.dumps({"verify_egress_url": site.variables()["verify_egress_url"]})
    return site.operator.playbook(
        "evernat.aws.site", "-e", f"@{file}", "-e", egress, *arguments, check=False, timeout=300
    )


FIVE = """
provision_name: My NAT
provision_subnet: {subnet}
provision_route_table_id: rtb-0123456789abcdef0
provision_instance_type: t3.smal
provision_admin_cidrs: 10.0.0.1/33
"""


def test_five_mistakes_are_reported_at_once(site: Site, tmp_path: Path) -> None:
    mark = site.aws.calls.mark()
    run = site_with(site, tmp_path, FIVE.format(subnet=site.account.public_subnet_id))
    said = (
        "provision_name is My NAT: it must begin with a letter",
        "There is no variable provision_subnet. Did you mean provision_subnet_id?",
        "There is no variable provision_route_table_id. Did you mean provision_route_table_ids?",
        "There is no route table rtb-0123456789abcdef0 (provision_route_table_ids)",
        "There is no instance type t3.smal (provision_instance_type) in eu-west-1.",
        "provision_admin_cidrs: 10.0.0.1/33 is not an IPv4 CIDR",
    )
    assert_refused(site, run, mark, *said)
    (error,) = [line for line in run.output.splitlines() if "fatal: " in line]
    assert len(json.loads(error.partition("=> ")[2])["msg"].splitlines()) == len(said)


def test_a_variable_of_ones_own_is_all_that_is_warned_of(site: Site, tmp_path: Path) -> None:
    """Everything else is as people type it. No host is there yet, and no play wonders about that."""
    pair = f"""
provision_name: nat
provision_subnet_id: {site.account.public_subnet_id.upper()} (public a)
provision_route_table_ids: {site.account.private_route_table_id}
provision_admin_cidrs: 192.0.2.50
provision_eni_ip:
provision_region: EU-West-1
router_host: 10.0.0.1
"""
    run = site_with(site, tmp_path, pair, "--check")
    assert run.rc == 0
    warned = [line for line in run.output.splitlines() if "[WARNING]" in line]
    assert warned == ["[WARNING]: router_host is not a variable of evernat.aws, and has no effect on the cluster."]

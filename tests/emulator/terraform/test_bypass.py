# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that `apply` keeps a bypass, which the runbook's AWS CLI commands start, until `end_bypass` ends it."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest

from lab import ROOT
from tests.support.docs import manual
from tests.support.terraform import migration
from tests.support.terraform.deployment import Deployment, Expression, deployment

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("installed")]
ENFORCE = {"router_egress": {"mode": "enforce", "allow": ["example.com"]}}


def with_warnings(root: Deployment) -> None:
    for file in ROOT.glob("terraform/*.tofu"):
        shutil.copy(file, root.tofu.folder.parent / "terraform")


def bypass(root: Deployment, name: str, subnet_id: str) -> tuple[str, str]:
    """Run the runbook's commands, and return the IDs of the bypass and of its gateway."""
    inputs = f"CLUSTER={name} SUBNET={subnet_id} UNFILTERED=yes\n"
    script = inputs + manual.script("cli").partition("\n")[2]
    output = root.tofu.shell(script)
    found = re.search(r"Bypass (\w+) uses (nat-\w+), with the address \d", output)
    assert found, output
    return found.groups()


def test_apply_keeps_a_bypass_until_it_is_ended(tmp_path: Path) -> None:
    with deployment(tmp_path) as root:
        with_warnings(root)
        net = root.create_network()
        floating = {"name": "floating", "subnet_ids": net.public[:1], "route_table_ids": net.tables[2:]}
        clusters = {"nat": {"zones": net.zones("ab"), "settings": ENFORCE}, "floating": floating}
        root.write(**clusters)
        root.apply()
        for name in ("nat-a", "nat-b"):
            root.activate(name, on=name)
        assert root.state()['aws_network_interface.nat["nat-a"]']["tags"]["evernat:egress"] == "enforce"
        assert "evernat:egress" not in root.state("floating")['aws_network_interface.nat["floating"]']["tags"]
        before = root.routes()

        ids, gateways = zip(*(bypass(root, name, net.public[0]) for name in clusters))
        bypassed = dict(zip(net.tables, [gateways[0]] * 2 + [gateways[1]] * 2))
        assert root.routes() == bypassed
        plan = root.plan(refresh=True)
        assert (plan.errors, plan.actions) == ([], {})
        assert all(f'end_bypass = "{each}"' in " ".join(plan.warnings) for each in ids)

        root.write(
            **{name: {**each, "tags": {"Team": "net"}, "end_bypass": "earlier"} for name, each in clusters.items()}
        )
        root.apply()
        assert root.routes() == bypassed

        mark = root.aws.calls.mark()
        root.write(**{name: {**clusters[name], "end_bypass": each} for name, each in zip(clusters, ids)})
        root.apply()
        assert root.routes() == before
        calls = [each.action for each in root.aws.calls.mutating(mark) if re.search("Route|CreateStack", each.action)]
        assert calls[0] == "CreateStack"
        assert {*calls} == {"CreateStack", "ReplaceRoute"}
        plan = root.plan(refresh=True)
        assert plan.actions == {}
        assert "finish_bypass" in " ".join(plan.warnings)


def test_route_tables_in_the_wrong_az_get_a_warning(tmp_path: Path) -> None:
    with deployment(tmp_path) as root:
        with_warnings(root)
        net = root.create_network()

        def warnings(*tables: list[int]) -> str:
            zones = {
                key: net.zone(number, route_tables={str(each): net.tables[each] for each in own})
                for number, (key, own) in enumerate(zip("ab", tables))
            }
            root.write(nat={"zones": zones})
            plan = root.plan()
            assert plan.errors == []
            return " ".join(plan.warnings)

        assert warnings([1], [0]) == ""  # the first plan
        root.apply("-target=module.nat.terraform_data.created_at", "-target=module.nat.aws_s3_bucket.pair")
        assert warnings([0, 2, 3], [1]) == ""  # the third AZ has no instance
        assert f"{net.tables[1]} and {net.tables[0]} is served from another AZ" in warnings([1], [0])


def test_the_modules_addresses_become_the_users(tmp_path: Path) -> None:
    with deployment(tmp_path) as root:
        net = root.create_network()
        root.tofu.folder.joinpath("evernat").symlink_to(ROOT)
        root.write(nat={"zones": net.zones("abc")})
        root.apply()
        ids = [root.state()[f'aws_eip.nat["nat-{key}"]']["id"] for key in "abc"]
        zones = {
            key: net.zone(number, eip_allocation_ids=[Expression(f"aws_eip.egress[{number}].id")])
            for number, key in enumerate("abc")
        }
        root.write(migration.documented()["own"], nat={"zones": zones})
        root.ec2.delete_tags(Resources=ids, Tags=[{"Key": "evernat:owner"}])
        migration.apply_safely(root.tofu, "own")
        nodes = root.configuration()["evernat_hosts"]["vars"]["cluster_nodes"]
        assert [each["allocation_id"] for each in nodes] == ids
        assert len(root.ec2.describe_addresses()["Addresses"]) == 6
        assert root.tofu.changes() == ""

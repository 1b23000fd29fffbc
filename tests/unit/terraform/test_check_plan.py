# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the plan check as a command. tests/emulator/terraform/test_migration.py runs it on real plans."""

from __future__ import annotations

import json
import subprocess
import sys

import pytest

from lab import ROOT
from tests.support.terraform.plans import change

ROUTE = {"route_table_id": "rtb-1", "destination_cidr_block": "0.0.0.0/0"}


def run(*options: str, changes=(), raw: bytes | None = None) -> tuple[int, str]:
    plan = json.dumps({"planned_values": {}, "resource_changes": [*changes]}).encode()
    command = [sys.executable, ROOT / "terraform/check_plan.py", *options]
    done = subprocess.run(command, input=plan if raw is None else raw, capture_output=True, timeout=120, check=False)
    return done.returncode, (done.stdout + done.stderr).decode()


@pytest.mark.parametrize(
    "raw", [b"", b"PK\x03\x04\xff", b"[]", b'{"values": {}}', b'{"planned_values": {}, "errored": true}']
)
def test_only_a_successful_plan_can_pass(raw: bytes) -> None:
    code, output = run(raw=raw)
    assert (code, "terraform show -json PLAN" in output) == (2, True)


def test_each_of_twelve_addresses_keeps_its_position() -> None:
    changes = [
        change(f"module.vpc.aws_eip.nat[{n}]", "delete", before={"public_ip": f"192.0.2.{n}"}) for n in range(12)
    ]
    changes += [change(f"aws_eip.egress[{n}]", "create") for n in reversed(range(11))]
    blocks = run("--moved", changes=changes)[1]
    assert all(f"nat[{n}]\n  to   = aws_eip.egress[{n}]" in blocks for n in range(11))
    code, output = run(changes=changes[11:12])
    assert (code, "--release 192.0.2.11" in output) == (1, True)
    assert run("--release", "192.0.2.11", changes=changes[11:12])[0] == 0


def test_only_the_instances_own_addresses_may_go() -> None:
    cluster = [change("module.nat.aws_s3_bucket.pair", "delete")]
    for address, code in (('module.nat.aws_eip.host["a"]', 0), ('module.nat.aws_eip.nat["a"]', 1), ("aws_eip.host", 1)):
        assert run(changes=[*cluster, change(address, "delete", before={"public_ip": "192.0.2.1"})])[0] == code


def test_a_replaced_route_is_lost_unless_its_table_goes() -> None:
    replaced = change("aws_route.private", "delete", "create", before=ROUTE, after=ROUTE)
    assert run("--outage", changes=[replaced])[0] == 1
    assert run("--moved", changes=[replaced])[1].strip() == ""
    assert run(changes=[replaced, change("aws_route_table.private", "delete", before={"id": "rtb-1"})])[0] == 0

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Paste the blocks of docs/migration-terraform.md into a shell without options, with stubs for Terraform and AWS."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.terraform import migration
from tests.support.terraform.plans import Workspace, created, deleted, elastic_ip, leaving, route

LOST_ROUTE = deleted('module.nat.aws_route.this["a/database"]', **route("rtb-b", "eni-1"))
SECOND_GATEWAY = [elastic_ip("eni-1", 2), created("aws_nat_gateway.second", allocation_id="eipalloc-2")]
DISASSOCIATE = "aws ec2 disassociate-address --association-id eipassoc-"
APPLY = "terraform apply plan"


@pytest.fixture
def workspace(tmp_path: Path) -> Workspace:
    return Workspace(tmp_path)


def paste(workspace: Workspace, block: str, shell: str = "bash") -> bool:
    """Return whether a block succeeds, and check that the shell stays open."""
    status = workspace.shell(f'{migration.commands(block)}\necho "status $?"', shell).stdout.splitlines()[-1]
    assert status.startswith("status ")
    return status == "status 0"


@pytest.mark.parametrize("block", ["apply", "leave_apply"])
@pytest.mark.parametrize("changes", [[*leaving(), LOST_ROUTE], leaving(gateways=2)], ids=["lost-route", "shared"])
def test_a_refused_plan_changes_nothing(workspace: Workspace, block: str, changes: list[dict]) -> None:
    workspace.set_plan(changes)
    assert not paste(workspace, block)
    assert workspace.lines("changes") == []


@pytest.mark.parametrize("command", ["show", "describe-route-tables", "disassociate-address"])
def test_the_way_back_stops_at_a_failed_command(workspace: Workspace, command: str) -> None:
    workspace.set_plan(leaving())
    workspace.fail(command)
    assert not paste(workspace, "leave_apply")
    assert workspace.lines("changes") == []


@pytest.mark.parametrize("shell", ["bash", "sh"])
def test_the_way_back_frees_each_address_and_applies(workspace: Workspace, shell: str) -> None:
    workspace.set_plan([*leaving(), *SECOND_GATEWAY])
    assert paste(workspace, "leave_apply", shell)
    assert workspace.lines("changes") == [f"{DISASSOCIATE}2", f"{DISASSOCIATE}1", APPLY]


def test_a_repeated_way_back_has_nothing_to_disassociate(workspace: Workspace) -> None:
    workspace.set_plan(leaving(holder=""))
    assert paste(workspace, "leave_apply")
    assert workspace.lines("changes") == [APPLY]


@pytest.mark.parametrize("command", ["plan", "show"])
def test_a_failed_plan_block_leaves_no_plan_to_apply(workspace: Workspace, command: str) -> None:
    workspace.set_plan([])
    workspace.fail(command)
    assert not paste(workspace, "plan")
    (workspace.folder / f"fail-{command}").unlink()
    assert not paste(workspace, "apply")
    assert workspace.lines("changes") == []

    assert paste(workspace, "plan")
    assert paste(workspace, "apply")
    assert workspace.lines("changes") == [APPLY]

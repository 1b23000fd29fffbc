# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test that an instance with a node's disk and role takes part in the rollout only if it is that node."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
from copy import deepcopy
from pathlib import Path
from unittest.mock import Mock

import pytest
from rollout import model, node

from tests.support.terraform.simulated_rollout import Machine, World


@pytest.fixture
def world(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> World:
    return World(tmp_path, monkeypatch)


def settle(world: World) -> None:
    world.begin_apply()
    world.run()
    assert world.outcome == "ready"


def reported_instance(world: World) -> str:
    return json.loads(world.objects["hosts/nat-a.json"][-1])["instance_id"]


def remove_from_configuration(world: World) -> None:
    document = json.loads(world.objects["pair.json"][-1])
    del document["evernat_hosts"]["vars"]["cluster_nodes"][0], document["rollout"]["groups"]["nat-a"]
    world.objects["pair.json"].append(json.dumps(document).encode())


@pytest.mark.parametrize(
    ("location", "group", "has_report", "is_listed"),
    [
        (("vpc", "new.0"), "", True, True),
        (("vpc", "new.0"), "", False, True),
        (("vpc", "new.0"), "", True, False),
        (("vpc", "new.0"), "the user's group", True, True),
        (("vpc-recovery", "a.0"), "", True, True),
    ],
)
def test_a_restored_instance_changes_nothing(
    world: World,
    monkeypatch: pytest.MonkeyPatch,
    location: tuple[str, str],
    group: str,
    has_report: bool,
    is_listed: bool,
) -> None:
    settle(world)
    world.instance_id = "i-restored"
    world.locations["i-restored"] = location
    world.group = group
    if not has_report:
        (node.STATE_DIR / "report.json").unlink()
    world.begin_apply(token=2000)
    if not is_listed:
        remove_from_configuration(world)
    local_change = Mock()
    for name in ("attach_interface", "configure"):
        monkeypatch.setattr(Machine, name, local_change)
    objects = deepcopy(world.objects)
    world.run()
    assert (world.objects, world.writes, world.outcome, local_change.mock_calls) == (objects, [], "", [])
    assert {each for each in world.calls if "GET" not in each} <= {"Auto Scaling: DescribeAutoScalingInstances"}


@pytest.mark.skipif(not shutil.which("systemctl"), reason="needs systemd")
def test_the_advice_to_a_restored_instance_leaves_no_unit_enabled(world: World, tmp_path: Path, capsys) -> None:
    settle(world)
    world.instance_id = "i-restored"
    world.locations["i-restored"] = ("vpc", "new.0")
    world.group = ""
    world.begin_apply(token=2000)
    world.run(10)
    advice = re.search("`systemctl (.+?)`", capsys.readouterr().out)[1]

    disk = tmp_path / "disk"
    units = disk / "etc/systemd/system"
    units.mkdir(parents=True)
    user_data = (Path(node.__file__).parents[1] / "user-data.tftpl").read_text()
    for name, text in re.findall(r"cat >/etc/systemd/system/(\S+) <<'END_OF_FILE'\n(.*?)END_OF_FILE", user_data, re.S):
        (units / name).write_text(text)

    def enabled_after(arguments: str) -> list[str]:
        offline = [each for each in arguments.split() if not each.startswith("--")]
        subprocess.run(["systemctl", f"--root={disk}", *offline], check=True, timeout=30)
        return [link.name for link in units.glob("*.wants/*")]

    assert enabled_after(re.search("^systemctl (.+)", user_data, re.M)[1]) == ["evernat-apply.timer"]
    assert enabled_after(advice) == []


@pytest.mark.parametrize("is_from_image", [True, False])
@pytest.mark.parametrize("auto_scaling", ["lags", "fails"])
def test_a_replacement_joins_without_auto_scaling(world: World, is_from_image: bool, auto_scaling: str) -> None:
    if is_from_image:
        settle(world)
    world.instance_id = "i-2"
    world.locations["i-2"] = world.locations.pop("i-1")
    world.exit_standby(has_rebooted=is_from_image)
    world.group = ""
    world.fails = lambda _number, name: auto_scaling == "fails" and name.startswith("Auto Scaling")
    world.begin_apply(token=2000)
    world.run(60)
    assert reported_instance(world) == "i-2"

    world.group = "group"
    world.fails = lambda _number, _name: False
    world.run(until_outcome=False)
    assert (world.outcome, world.lifecycle) == ("ready", model.IN_SERVICE)
    assert len(world.pending_at_configure) == 1 + is_from_image


def test_the_groups_instance_with_a_new_eni_joins_once_auto_scaling_lists_it(world: World) -> None:
    world.instance_id = "i-2"
    world.group = ""
    world.begin_apply()
    world.run(60)
    world.group = "group"
    world.run()
    assert (world.outcome, reported_instance(world)) == ("ready", "i-2")


@pytest.mark.parametrize("is_new", [True, False])
def test_an_added_or_removed_node_reports_while_the_configuration_lacks_it(world: World, is_new: bool) -> None:
    if is_new:
        world.begin_apply()
    else:
        settle(world)
    remove_from_configuration(world)
    world.group = ""
    world.objects["hosts/nat-a.json"] = []
    world.run(10, until_outcome=False)
    assert reported_instance(world) == "i-1"


def test_the_location_is_that_of_the_primary_eni(monkeypatch: pytest.MonkeyPatch) -> None:
    items = {"mac": "02:01", "network/interfaces/macs/02:01/vpc-id": "vpc-1", "local-ipv4": "10.0.1.4"}
    monkeypatch.setattr(node, "metadata", lambda name: items.get(name, ""))
    assert node.Node("nat-a", Mock()).location() == ("vpc-1", "10.0.1.4")

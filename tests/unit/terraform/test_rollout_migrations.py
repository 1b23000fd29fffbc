# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Test the one-time steps on an instance of an earlier Terraform module."""

import json
from types import SimpleNamespace

import pytest
from rollout import launch, migrations, node
from rollout.model import Report

NODES = [{"name": "nat-a"}, {"name": "nat-b"}]
VARIABLES = {"cluster_nodes": NODES, "cluster_route_table_ids": ["rtb-1", "rtb-2"]}
DESIRED = SimpleNamespace(
    launch={"image_id": "ami-2", "instance_type": "t4g.small"}, instance_types=["t4g.small"], image_is_pinned=False
)


@pytest.fixture
def migrate(tmp_path, monkeypatch):
    """Return a function that migrates the instance in tmp_path, and returns its report and what it has stored."""
    monkeypatch.setattr(node, "STATE_DIR", tmp_path)
    monkeypatch.setattr(node, "LAUNCH_VALUES_FILE", tmp_path / "launch.json")
    monkeypatch.setattr(node, "APPLIED_INVENTORY_FILE", tmp_path / "applied.json")
    monkeypatch.setattr(migrations, "BOOTSTRAP_FILE", tmp_path / "bucket.py")
    this_node = node.Node.__new__(node.Node)
    this_node.instance = launch.Instance("i-1", "t4g.small", "ami-1", "ops")

    def run():
        report, stored = Report(instance_id="i-1"), []
        store = SimpleNamespace(save_last_good=lambda last_good, only_first: stored.append((last_good, only_first)))
        migrations.migrate(this_node, store, report, DESIRED)
        this_node.save_report(report)
        return report, stored

    return run


def test_an_instance_of_the_first_module_is_adopted_once(migrate, tmp_path):
    (tmp_path / "hosts.json").write_text("{}")
    inventory = {"evernat_hosts": {"vars": {**VARIABLES, **node.LOCAL_CONNECTION_VARS}}}
    (tmp_path / "inventory.json").write_text(json.dumps(inventory))

    report, [(last_good, only_first)] = migrate()

    assert [(each["name"], each["node_id"]) for each in report.layout] == [("nat-a", 1), ("nat-b", 2)]
    assert (last_good.version, last_good.layout, only_first) == ("", report.layout, True)
    assert json.loads((tmp_path / "applied.json").read_text())["evernat_hosts"]["vars"] == VARIABLES
    launched = json.loads((tmp_path / "launch.json").read_text())
    assert launched == {"image_id": "ami-2", "instance_type": "t4g.small", "key_name": "ops"}
    assert migrate()[1] == []


def test_a_new_instance_is_left_as_it_is(migrate, tmp_path):
    (tmp_path / "launch.json").write_text('{"image_id": "ami-1"}')

    report, stored = migrate()

    assert (report.layout, stored) == ([], [])
    assert (tmp_path / "launch.json").read_text() == '{"image_id": "ami-1"}'
    assert not (tmp_path / "applied.json").exists()

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""One-time steps on an instance that an earlier version of the Terraform module launched or configured.

They run before the first round of each run. A step that is done or not needed changes nothing.
"""

from __future__ import annotations

import json
from pathlib import Path

from bucket import AnyAddressConnection

from rollout import clients, layout, node
from rollout.launch import Instance
from rollout.model import Config, Json, LastGood, Report
from rollout.node import Node, write_atomically
from rollout.store import Store

BOOTSTRAP_FILE = node.LAUNCH_VALUES_FILE.with_name("bucket.py")


def migrate(this_node: Node, store: Store, report: Report, desired: Config) -> None:
    """Bring the instance's files up to date. The caller saves `report`, which marks the last step as done."""
    replace_bootstrap()
    _record_launch_values(this_node.instance, desired)
    _adopt_applied_variables(this_node, store, report)


def replace_bootstrap() -> None:
    """Replace the bucket.py of an earlier release's user data, which waits a minute for each dead address of S3.

    Any other stays, so that a faulty release cannot cut the instance off from the next one.
    """
    if BOOTSTRAP_FILE.exists() and AnyAddressConnection.__name__ not in BOOTSTRAP_FILE.read_text():
        write_atomically(BOOTSTRAP_FILE, (Path(__file__).parents[1] / "bucket.py").read_bytes(), 0o644, sync=True)


def _record_launch_values(instance: Instance, desired: Config) -> None:
    if not node.LAUNCH_VALUES_FILE.exists():
        values = infer_launch_values(instance, desired)
        write_atomically(node.LAUNCH_VALUES_FILE, json.dumps(values).encode(), 0o644)


def infer_launch_values(instance: Instance, config: Config) -> Json:
    """Reconstruct the launch values of an instance whose user data did not record them.

    The result differs from `config` only where the user has changed an input, so a module upgrade replaces no instance.
    """
    return {
        "image_id": instance.image_id if config.image_is_pinned else config.launch["image_id"],
        "instance_type": config.launch["instance_type"] if instance.type in config.instance_types else instance.type,
        "key_name": instance.key_name,
    }


def _adopt_applied_variables(this_node: Node, store: Store, report: Report) -> None:
    """Record the variables that a program without reports has applied, as the first configuration that worked."""
    is_configured = node.APPLIED_INVENTORY_FILE.with_name("hosts.json").exists()
    if not is_configured or (node.STATE_DIR / "report.json").exists():
        return
    variables = json.loads((node.STATE_DIR / "inventory.json").read_text())["evernat_hosts"]["vars"]
    if not variables:
        return
    report.layout = layout.describe(variables["cluster_nodes"])
    this_node.record_applied({name: each for name, each in variables.items() if name not in node.LOCAL_CONNECTION_VARS})
    store.save_last_good(LastGood("", report.layout, clients.route_table_ids(variables)), only_first=True)

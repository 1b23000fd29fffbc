# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect the evidence for a failed acceptance run, before the cleanup destroys it."""

from __future__ import annotations

import json
from collections.abc import Callable
from functools import partial

from tools.acceptance import cleanup
from tools.acceptance.account import AWS_ERRORS, Account, Failure, Json, explain, tags_of
from tools.acceptance.network import Network, node_addresses
from tools.acceptance.workspace import Workspace

LOG_LINES = 150
NODE_COMMANDS = {
    "status": "sudo evernat status 2>&1 || true",
    "journal": f"sudo journalctl --no-pager --output=short-iso --lines={LOG_LINES} --priority=notice",
    "journal of evernat": f"sudo journalctl --no-pager --output=short-iso --lines={LOG_LINES} --unit='evernat*'",
    "failover log": f"sudo journalctl --no-pager --output=short-iso --grep='action=[a-z]' | tail -n {LOG_LINES}",
    "cloud-init output": f"sudo tail -n {LOG_LINES} /var/log/cloud-init-output.log",
}


def collect(account: Account, workspace: Workspace, network: Network, name: str) -> dict[str, str]:
    """Return logs by title. A log that cannot be read has the reason as its text."""
    logs = {"Scaling activities": _attempt(lambda: json.dumps(scaling_activities(account, name), indent=1))}
    for instance in account.instances(vpc_id=network.vpc, instance_state_name=["pending", "running", "stopped"]):
        title = f"{tags_of(instance).get('Name', '')} ({instance['InstanceId']}, {instance['State']['Name']})"
        logs[f"{title}: console"] = _attempt(partial(_console, account, instance["InstanceId"]))
    for node, address in node_addresses(account, network).items():
        try:
            workspace.ssh(address, "true")
        except Failure as error:
            logs[f"{node}: SSH"] = str(error)
            continue
        for title, command in NODE_COMMANDS.items():
            logs[f"{node}: {title}"] = _attempt(partial(workspace.ssh, address, command))
    return logs


def scaling_activities(account: Account, name: str) -> list[Json]:
    groups = [group["AutoScalingGroupName"] for group in cleanup.scaling_groups(account, name)]
    activities = [
        activity
        for group in groups
        for activity in account.items(
            "autoscaling", "describe_scaling_activities", "Activities", AutoScalingGroupName=group
        )
    ]
    return [
        {
            "started": each["StartTime"].isoformat(timespec="seconds"),
            "seconds": round((each["EndTime"] - each["StartTime"]).total_seconds()) if "EndTime" in each else None,
            "description": each["Description"],
            "status": each.get("StatusMessage") or each["StatusCode"],
        }
        for each in sorted(activities, key=lambda each: each["StartTime"])
    ]


def tail(text: str) -> str:
    return "\n".join(text.splitlines()[-LOG_LINES:])


def _console(account: Account, instance: str) -> str:
    return tail(account.ec2.get_console_output(InstanceId=instance, Latest=True).get("Output", ""))


def _attempt(read: Callable[[], str]) -> str:
    try:
        return read().strip() or "Empty."
    except (Failure, *AWS_ERRORS) as error:
        return f"Not available: {explain(error)}"

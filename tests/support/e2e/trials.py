# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
"""Run the playbook `trial`, and inspect what it leaves in the account."""

from __future__ import annotations

import json
from typing import Any

from lab import ROOT
from lab.aws.policy import names
from lab.lab import TRIAL_TAG, Lab
from lab.operator import PlaybookRun
from lab.pair import Pair

TRIED = ("-e", "trial_confirm=false", "-e", "trial_runs=1")


class Killed(Exception):
    """The playbook was killed in the middle."""


def tried(pair: Pair, *arguments: str, check: bool = True) -> tuple[PlaybookRun, dict[str, Any]]:
    """Run a trial with one round. Return the playbook's output and the record that it wrote."""
    folder = pair.lab.state / "trial"
    folder.mkdir(exist_ok=True)
    for file in folder.iterdir():
        file.unlink()
    run = pair.playbook("trial", *TRIED, "-e", f"trial_folder={folder}", *arguments, check=check)
    file = folder / "trial-nat.json"
    return run, json.loads(file.read_text()) if file.exists() else {}


def left_of_trial(lab: Lab) -> list[str]:
    """Return the trial's resources that still exist."""
    wanted = [{"Name": "tag-key", "Values": [TRIAL_TAG]}]
    instances = [item for item in lab.aws.snapshot().instances.values() if TRIAL_TAG in item.tags]
    left = [item.id for item in instances if item.state != "terminated"]
    left += [item["GroupId"] for item in lab.ec2.describe_security_groups(Filters=wanted)["SecurityGroups"]]
    left += [item["PublicIp"] for item in lab.ec2.describe_addresses(Filters=wanted)["Addresses"]]
    left += [item["RouteTableId"] for item in lab.ec2.describe_route_tables(Filters=wanted)["RouteTables"]]
    interfaces = lab.ec2.describe_network_interfaces(Filters=wanted)["NetworkInterfaces"]
    return left + [item["NetworkInterfaceId"] for item in interfaces]


def beyond_the_policy(lab: Lab, mark: int) -> set[str]:
    """Return the operator's actions since a mark that the documented IAM policy does not allow."""
    policy = json.loads((ROOT / "playbooks" / "operator-policy.json").read_text())
    calls = [call for call in lab.aws.calls.since(mark) if call.host == "operator"]
    rights = {f"{call.service}:{call.action}" for call in calls}
    return {right for right in rights if not names(policy, right)}

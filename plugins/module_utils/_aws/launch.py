# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)
"""How an instance is started, and why EC2 would not. No I/O. This module util is PRIVATE to the collection."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ansible.module_utils.common.dict_transformations import snake_dict_to_camel_dict
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import ANY, Answer, Plan, Refused, Step, query
from ansible_collections.evernat.aws.plugins.module_utils._aws.pair_info import (
    LIVE_STATES,
    instances_in,
    tag_specifications,
)
from ansible_collections.evernat.aws.plugins.module_utils._evernat_core.api import DENIED

PERMITTED = "DryRunOperation"
SOLD_OUT = "InsufficientInstanceCapacity"


def start(params: Mapping[str, Any], check_mode: bool) -> Plan:
    """What the module nat_host does. Returns its result."""
    if params["filters"]:
        there = yield query("describe_instances", {**params["filters"], "instance-state-name": [*LIVE_STATES]})
        if instances_in(there):
            return {"changed": False, "instance_ids": [each["InstanceId"] for each in instances_in(there)]}
    step = dry_run_step(params)
    answer = yield from launch_with_fallback(
        step if check_mode else step._replace(parameters=launch_parameters(params))
    )
    problem = launch_error(params, answer)
    if problem:
        raise Refused(problem)
    return {"changed": True, "instance_ids": [each["InstanceId"] for each in answer.get("Instances", [])]}


def launch_with_fallback(step: Step) -> Plan:
    """Returns the answer to a launch. If EC2 has no spot instance left, the host is none."""
    market = "InstanceMarketOptions"
    answer = yield step._replace(tolerates=[*step.tolerates, *([SOLD_OUT] if market in step.parameters else [])])
    if answer.get("code") == SOLD_OUT and market in step.parameters:
        plain = {key: value for key, value in step.parameters.items() if key != market}
        answer = yield step._replace(parameters=plain)
    return answer


def dry_run_step(params: Mapping[str, Any]) -> Step:
    """EC2 is asked whether it would start the instance."""
    return Step("", "ec2", "run_instances", {**launch_parameters(params), "DryRun": True}, tolerates=[ANY])


def launch_error(params: Mapping[str, Any], answer: Answer) -> str:
    """Why EC2 does not start it, or would not. Empty if it does."""
    code, told = answer.get("code", PERMITTED), answer.get("refused", "")
    # The VPC's default security group stands in for one that is yet to be made.
    is_of_stand_in = not params["security_group_ids"] and re.search("security[- ]group", told, re.IGNORECASE)
    if code == PERMITTED or is_of_stand_in:
        return ""
    hint = ". Does a policy demand tags (provision_tags)?" if code == DENIED else ""
    return f"EC2 refuses to start {params['name']}: {code}: {told.rstrip('.') if hint else told}{hint}"


def launch_parameters(params: Mapping[str, Any]) -> dict[str, Any]:
    """The parameters of RunInstances."""
    interface = {
        "DeviceIndex": 0,
        "SubnetId": params["subnet_id"],
        "AssociatePublicIpAddress": params["public_address"],
        "DeleteOnTermination": True,
        "Groups": params["security_group_ids"],
    }
    tags = {**params["tags"], "Name": params["name"]}
    own, of_interface = {**tags, **params["instance_tags"]}, {**tags, **params["interface_tags"]}
    profile, device = params["instance_profile"], params["encrypted_device"]
    optional = {
        "KeyName": params["key_name"],
        "UserData": params["user_data"],
        "InstanceMarketOptions": {"MarketType": "spot"} if params["spot"] else None,
        "IamInstanceProfile": {"Name": profile} if profile else None,
        "MetadataOptions": snake_dict_to_camel_dict(params["metadata_options"] or {}, capitalize_first=True),
        "BlockDeviceMappings": (
            [{"DeviceName": device, "Ebs": {"Encrypted": True, "DeleteOnTermination": True}}] if device else None
        ),
    }
    return {
        "ImageId": params["image_id"],
        "InstanceType": params["instance_type"],
        "MinCount": 1,
        "MaxCount": 1,
        "NetworkInterfaces": [{key: value for key, value in interface.items() if value not in (None, [])}],
        "TagSpecifications": [
            *tag_specifications(own, "instance", "volume"),
            *tag_specifications(of_interface, "network-interface"),
        ],
        **{key: value for key, value in optional.items() if value},
    }

#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_host
version_added: 0.2.0
short_description: (internal, deprecated) Launch an EC2 instance with tags on its network interface and volumes
description:
  - B(Deprecated.) The collection no longer uses this module. It keeps working, but gets no new features.
  - Launches one instance. All its resources are tagged on creation, because some organizations require that.
  - In check mode, the module sends the request with C(DryRun), and fails if EC2 would reject it.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment:
  - amazon.aws.common.modules
  - amazon.aws.region.modules
  - amazon.aws.boto3
  - evernat.aws._attributes
attributes:
  idempotent:
    support: partial
    details: With O(filters) only.
options:
  name:
    description: The instance's name, which becomes its tag C(Name).
    type: str
    required: true
  filters:
    description:
      - Filters for C(DescribeInstances). If they match an instance that is not terminated, none is launched.
      - Without filters, each run launches another instance.
    type: dict
    default: {}
  image_id:
    description: The ID of the AMI.
    type: str
    required: true
  instance_type:
    description: The instance type.
    type: str
    required: true
  subnet_id:
    description: The ID of the subnet.
    type: str
    required: true
  security_group_ids:
    description: The IDs of the security groups. If empty, EC2 uses the VPC's default group.
    type: list
    elements: str
    default: []
  public_address:
    description: Whether the instance gets a public address.
    type: bool
    default: false
  instance_profile:
    description: The name of the IAM instance profile.
    type: str
  key_name:
    description: The name of the key pair.
    type: str
  user_data:
    description: The user data that the instance runs on first boot.
    type: str
  encrypted_device:
    description: The device name of the AMI volume to encrypt.
    type: str
  metadata_options:
    description: The options of the metadata service, as in M(amazon.aws.ec2_instance).
    type: dict
  tags:
    description: Tags for the instance, its network interface and its volumes.
    type: dict
    default: {}
  instance_tags:
    description: Additional tags for the instance and its volumes.
    type: dict
    default: {}
  interface_tags:
    description: Additional tags for the network interface.
    type: dict
    default: {}
  spot:
    description: Whether to launch a Spot Instance. Falls back to On-Demand if there is no Spot capacity.
    type: bool
    default: false
  wait_timeout:
    description: The timeout for the whole task in seconds, including all calls and retries.
    type: float
    default: 60.0
"""

EXAMPLES = r"""
- name: Launch an instance
  evernat.aws.nat_host:
    name: nat-a
    filters:
      tag:Name: nat-a
    image_id: ami-0123456789abcdef0
    instance_type: t3.small
    subnet_id: subnet-0123456789abcdef0
    tags:
      CostCenter: "4711"
"""

RETURN = r"""
instance_ids:
  description: The ID of the new instance, or the IDs of the matching ones. Empty in check mode if none exists.
  returned: success
  type: list
  elements: str
"""

from ansible_collections.evernat.aws.plugins.module_utils._aws.client import make_module, services
from ansible_collections.evernat.aws.plugins.module_utils._aws.executor import Refused, execute
from ansible_collections.evernat.aws.plugins.module_utils._aws.launch import start


def main() -> None:
    module = make_module(
        argument_spec={
            "name": {"type": "str", "required": True},
            "filters": {"type": "dict", "default": {}},
            "image_id": {"type": "str", "required": True},
            "instance_type": {"type": "str", "required": True},
            "subnet_id": {"type": "str", "required": True},
            "security_group_ids": {"type": "list", "elements": "str", "default": []},
            "public_address": {"type": "bool", "default": False},
            "instance_profile": {"type": "str"},
            "key_name": {"type": "str"},
            "user_data": {"type": "str", "no_log": True},
            "encrypted_device": {"type": "str"},
            "metadata_options": {"type": "dict"},
            "tags": {"type": "dict", "default": {}},
            "instance_tags": {"type": "dict", "default": {}},
            "interface_tags": {"type": "dict", "default": {}},
            "spot": {"type": "bool", "default": False},
            "wait_timeout": {"type": "float", "default": 60.0},
        }
    )
    apis = services(module, module.params["wait_timeout"])
    try:
        _steps, result = execute(start(module.params, module.check_mode), apis)
    except Refused as refused:
        module.fail_json(msg=str(refused))
    module.exit_json(**result)


if __name__ == "__main__":
    main()

#!/usr/bin/python
# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# GNU General Public License v3.0+ (see COPYING or https://www.gnu.org/licenses/gpl-3.0.txt)

from __future__ import annotations

DOCUMENTATION = r"""
module: nat_pair_info
version_added: 0.1.0
short_description: Get information about NAT clusters from AWS
description:
  - Describes each cluster ("pair") that the role C(evernat.aws.provision) or the Terraform module created.
  - Returns its instances, its routes, and the attachment and addresses of its floating ENI, the network interface that
    moves to the active instance.
  - It queries only AWS. To check that a cluster works, run C(evernat status) on a node.
author:
  - evernat.aws contributors (!UNKNOWN)
extends_documentation_fragment:
  - amazon.aws.common.modules
  - amazon.aws.region.modules
  - amazon.aws.boto3
  - evernat.aws._attributes
attributes:
  check_mode:
    support: full
  diff_mode:
    support: none
options:
  name:
    description:
      - The cluster's name, as given to the role. The task fails if there is no such cluster.
      - By default, all clusters in the region are returned.
    type: str
  owner:
    description:
      - Return only the cluster that the Terraform module has tagged with this value of C(evernat:owner).
      - An empty string selects the clusters of the role C(evernat.aws.provision).
      - By default, the clusters of both tools are returned. If two have the same name, the role's comes first.
    type: str
    version_added: 0.4.0
  policies:
    description: Whether to also return the policies of the instances' IAM role. Requires IAM read permissions.
    type: bool
    default: false
  objects:
    description:
      - Whether to also return the raw EC2 descriptions of the clusters, their VPCs and the region's Elastic IPs.
      - The playbook C(verify) checks this data. Requires permissions to describe subnets, security groups and
        addresses.
      - PRIVATE to the collection. It may change in any release, and so may RV(objects).
    type: bool
    default: false
    version_added: 0.2.0
  place:
    description:
      - The resources to look up for provisioning a cluster, which need not exist yet. Requires O(name).
      - It contains a list of EC2 filters for each of V(Vpcs), V(Subnets), V(InstanceTypes), V(Images) and V(KeyPairs).
      - The interfaces that have one of its V(private_ips) are returned, too.
      - The playbook C(site) builds its plan from the data in RV(objects).
      - PRIVATE to the collection. It may change in any release.
    type: dict
    version_added: 0.2.0
  expected:
    description:
      - The expected state of the cluster. Only the values that you set are compared.
      - RV(pairs[].troubles) names the differences.
    type: dict
    version_added: 0.2.0
    suboptions:
      hosts:
        description: The names of its instances.
        type: list
        elements: str
      route_table_ids:
        description: The IDs of the route tables whose default route should point to the floating ENI.
        type: list
        elements: str
      elastic_ips:
        description: The Elastic IP of each private address, in their order, as an address or an allocation ID.
        type: list
        elements: str
      client_cidrs:
        description: The CIDRs of the clients that the network interface should admit.
        type: list
        elements: str
      untracked_flows:
        description: Whether AWS should not track TCP and UDP connections.
        type: bool
  wait_timeout:
    description: The timeout for the whole task in seconds, including all calls and retries.
    type: float
    default: 60.0
seealso:
  - module: evernat.aws.eni_move
"""

EXAMPLES = r"""
- name: List all clusters
  evernat.aws.nat_pair_info:
  register: nat

- name: Fail if a cluster has a problem
  ansible.builtin.assert:
    that: item.troubles | length == 0
    fail_msg: "{{ item.name }}: {{ item.troubles | map(attribute='text') | join('; ') }}."
  loop: "{{ nat.pairs }}"
  loop_control:
    label: "{{ item.name }}"

- name: Get one cluster with its IAM policies
  evernat.aws.nat_pair_info:
    name: nat
    policies: true
"""

RETURN = r"""
pairs:
  description: The clusters, sorted by name.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: The name of the cluster.
      type: str
      sample: nat
    owner:
      description: The value of the tag C(evernat:owner). V(terraform) if the cluster is older than that tag.
      returned: for a cluster of the Terraform module
      type: str
      sample: nat-20261201030405000000000001
      version_added: 0.4.0
    eni_id:
      description: The ID of the floating ENI. V(null) with Elastic IP failover, where each node has its own ENI.
      type: str
      sample: eni-0123456789abcdef0
    availability_zone:
      description: The Availability Zone of the cluster.
      type: str
      sample: eu-west-1a
    holder:
      description: The ID of the instance that holds the network interface, V(null) if none does.
      type: str
      sample: i-0fedcba9876543210
    attached_since:
      description: When that attachment began, V(null) without one.
      type: str
      sample: "2026-12-01T03:04:05+00:00"
    attachment_status:
      description: The status of the attachment, V(null) without one.
      type: str
      sample: attached
    delete_on_termination:
      description: Whether EC2 would delete the network interface with its holder, V(null) without one.
      type: bool
      sample: false
    source_dest_check:
      description: Whether the source/destination check is on, so that EC2 drops forwarded packets.
      type: bool
      sample: false
    addresses:
      description: The network interface's private addresses, the primary one first, each with its Elastic IP.
      type: list
      elements: dict
      sample:
        - {allocation_id: eipalloc-0123456789abcdef0, private_ip: 10.0.1.100, public_ip: 198.51.100.7}
    hosts:
      description: The cluster's instances, sorted by name. Terminated ones are omitted.
      type: list
      elements: dict
      sample:
        - instance_id: i-0fedcba9876543210
          instance_profile: nat-eu-west-1
          instance_type: t3.small
          is_holder: true
          name: nat-a
          private_ip: 10.0.1.10
          public_ip: 198.51.100.20
          state: running
    routes:
      description: The routes that point to the network interface.
      type: list
      elements: dict
      sample:
        - {destination_cidr_block: 0.0.0.0/0, route_table_id: rtb-0123456789abcdef0}
    services:
      description: The egress IPs, each with the instance that holds it.
      returned: with Elastic IP failover
      type: list
      elements: dict
      sample:
        - allocation_id: eipalloc-0123456789abcdef0
          availability_zone: eu-west-1a
          eni_id: eni-0123456789abcdef0
          instance_id: i-0fedcba9876543210
          private_ip: 10.0.1.100
          public_ip: 198.51.100.7
    troubles:
      description: The cluster's problems in AWS, with the same kinds and messages as in C(evernat status).
      type: list
      elements: dict
      sample:
        - {kind: cut-off, text: "the source/dest check is on: EC2 drops forwarded packets"}
    policies:
      description: The policy documents of the instances' IAM role, by name.
      returned: when O(policies=true)
      type: dict
objects:
  description: The raw EC2 descriptions, by resource type.
  returned: when O(objects=true), or with O(place)
  type: dict
  contains:
    interfaces:
      description: The clusters' network interfaces. Other keys are C(instances), C(tables) and C(subnets).
      type: list
      elements: dict
"""

from ansible_collections.evernat.aws.plugins.module_utils._aws.client import Failure, make_module, services
from ansible_collections.evernat.aws.plugins.module_utils._aws.discovery import describe_pairs, discover_environment


def main() -> None:
    module = make_module(
        argument_spec={
            "name": {"type": "str"},
            "owner": {"type": "str"},
            "policies": {"type": "bool", "default": False},
            "objects": {"type": "bool", "default": False},
            "place": {"type": "dict"},
            "expected": {
                "type": "dict",
                "options": {
                    "hosts": {"type": "list", "elements": "str"},
                    "route_table_ids": {"type": "list", "elements": "str"},
                    "elastic_ips": {"type": "list", "elements": "str"},
                    "client_cidrs": {"type": "list", "elements": "str"},
                    "untracked_flows": {"type": "bool"},
                },
            },
            "wait_timeout": {"type": "float", "default": 60.0},
        },
        required_by={"place": ["name"]},
    )
    apis = services(module, module.params["wait_timeout"])
    try:
        result = (discover_environment if module.params["place"] else describe_pairs)(module.params, apis)
    except Failure as failure:
        module.fail_json(msg=str(failure), **failure.details)
    module.exit_json(**result)


if __name__ == "__main__":
    main()

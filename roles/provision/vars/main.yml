# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Internal variables of the provision role: the supported AMIs, and the access to the nodes.

# The distributions' official AMIs. The instance type determines the architecture.
__provision_systems:
  debian-13: {owner: "136693071363", name: debian-13-a*, user: admin}
  debian-12: {owner: "136693071363", name: debian-12-a*, user: admin}
  ubuntu-24.04: {owner: "099720109477", name: ubuntu/images/hvm-ssd-gp3/ubuntu-noble-24.04-*-server-*, user: ubuntu}
  # This one cannot be deployed. The other commands still need it for an existing cluster.
  ubuntu-22.04: {owner: "099720109477", name: ubuntu/images/hvm-ssd/ubuntu-jammy-22.04-*-server-*, user: ubuntu}

# The cluster's nodes. create.yml, hosts.yml or verify.yml registers __provision_result.
__provision_node_names: "{{ __provision_result.hosts | default([]) | map(attribute='name') | list }}"
# Those that this run has configured, and that forward (roles/cluster/tasks/end_change.yml).
__provision_configured_nodes: >-
  {{ __provision_node_names | select('in', hostvars) | map('extract', hostvars) | selectattr('__cluster_forwarding', 'defined')
     | selectattr('__cluster_forwarding', 'succeeded') | map(attribute='inventory_hostname') | list }}
# For a task that is delegated to a node. The play's own connection and environment are meant for the control node.
# The nodes share these settings, and connection variables cannot use a loop's item.
__provision_first_node: "{{ groups.evernat_hosts | default([]) | first | default(inventory_hostname) }}"
__provision_node_connection: "{{ hostvars[__provision_first_node].ansible_connection | default('ssh') }}"
__provision_node_python: "{{ hostvars[__provision_first_node].ansible_python_interpreter | default('/usr/bin/python3') }}"
# Every name under which amazon.aws or botocore takes a credential, or once did. sudo would log it on the node.
__provision_no_credentials:
  AWS_ACCESS_KEY: ""
  AWS_ACCESS_KEY_ID: ""
  AWS_CONTAINER_AUTHORIZATION_TOKEN: ""
  AWS_SECRET_ACCESS_KEY: ""
  AWS_SECRET_KEY: ""
  AWS_SECURITY_TOKEN: ""
  AWS_SESSION_TOKEN: ""
  EC2_ACCESS_KEY: ""
  EC2_SECRET_KEY: ""
  EC2_SECURITY_TOKEN: ""

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Example inventory for a multi-AZ cluster on existing AWS resources:  ansible-playbook -i existing-zones.yml evernat.aws.configure
# For Elastic IP failover in one AZ, put both nodes in one subnet, and omit public_ip and the keys after it for nat-b.
evernat_hosts:
  hosts:
    nat-a: {ansible_host: 203.0.113.8}
    nat-b: {ansible_host: 203.0.113.9}
  vars:
    ansible_user: admin
    ansible_python_interpreter: /usr/bin/python3

    cluster_name: nat
    cluster_region: eu-west-1
    cluster_nodes:                             # each node is the standby for the previous one, and the first for the last
      - name: nat-a
        address: 10.0.1.11                     # private IP of the primary ENI
        interface_id: eni-0123456789abcdef0    # the second ENI, for client traffic
        mac_address: "06:00:00:00:00:01"
        private_ips: [10.0.1.100, 10.0.1.101]  # on the second ENI: one for this node's clients, one for the previous node's after a failover
        subnet_cidr: 10.0.1.0/24
        public_ip: 203.0.113.6                 # Elastic IP for this node's clients
        allocation_id: eipalloc-0123456789abcdef0
        route_table_ids: [rtb-0123456789abcdef0]
        client_cidrs: [10.0.2.0/24]
      - name: nat-b
        address: 10.0.3.11
        interface_id: eni-0123456789abcdef1
        mac_address: "06:00:00:00:00:02"
        private_ips: [10.0.3.100, 10.0.3.101]
        subnet_cidr: 10.0.3.0/24
        public_ip: 203.0.113.7
        allocation_id: eipalloc-0123456789abcdef1
        route_table_ids: [rtb-0123456789abcdef1]
        client_cidrs: [10.0.4.0/24]

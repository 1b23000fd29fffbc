# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Example inventory for a single-AZ cluster on existing instances and a floating ENI:  ansible-playbook -i existing.yml evernat.aws.configure
evernat_hosts:
  hosts:
    nat-a: {ansible_host: 203.0.113.8}    # address for SSH from the control node
    nat-b: {ansible_host: 203.0.113.9}
  vars:
    ansible_user: admin
    ansible_python_interpreter: /usr/bin/python3
    ansible_ssh_private_key_file: ~/.ssh/id_ed25519

    cluster_name: nat
    cluster_region: eu-west-1
    cluster_nodes:                        # private IPs of the primary ENIs
      - {name: nat-a, address: 10.0.1.11}
      - {name: nat-b, address: 10.0.1.12}
    cluster_eni_id: eni-0123456789abcdef0
    cluster_eni_mac: "06:00:00:00:00:01"
    cluster_eni_ip: 10.0.1.100
    cluster_subnet_cidr: 10.0.1.0/24      # subnet of the floating ENI
    cluster_egress_ip: 203.0.113.7        # Elastic IP of the floating ENI
    router_client_cidrs: [10.0.2.0/24]    # CIDRs that may use the NAT

    # The nodes check these AWS resources periodically, and report unexpected changes (drift):
    cluster_eip_allocation_id: eipalloc-0123456789abcdef0
    cluster_security_group_ids: [sg-0123456789abcdef0]
    cluster_route_table_ids: [rtb-0123456789abcdef0]

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Move a cluster's egress IPs and routes to new NAT gateways:  ansible-playbook evernat.aws.to_nat_gateways -e @pair.yml
# The clients have no NAT while AWS creates the gateways. See "To NAT gateways" in docs/migration.md.
- name: Replace the cluster with NAT gateways
  hosts: "{{ query('evernat.aws.clusters') }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Replace the cluster with NAT gateways
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: gateways
        rolespec_validate: false
      vars:
        __provision_operation: to_nat_gateways

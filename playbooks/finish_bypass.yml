# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Delete the NAT gateways and Elastic IPs that a bypass has created:  ansible-playbook evernat.aws.finish_bypass -e @pair.yml
# It changes nothing while a route uses one of these gateways.
- name: Finish the bypass
  hosts: "{{ query('evernat.aws.clusters') }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Finish the bypass
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: gateways
        rolespec_validate: false
      vars:
        __provision_operation: finish_bypass

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Send a cluster's clients through NAT gateways in an emergency:  ansible-playbook evernat.aws.bypass -e @pair.yml
# For a Terraform cluster, pass its inventory with -i, or only -e provision_name=NAME. No instance has to run.
# "Bypass the cluster" in docs/troubleshooting.md has the steps and the way back.
- name: Bypass the cluster
  hosts: "{{ query('evernat.aws.clusters') }}"
  strategy: ansible.builtin.linear
  timeout: 0
  gather_facts: false
  vars:
    ansible_connection: local
    ansible_become: false
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Bypass the cluster
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: gateways
        rolespec_validate: false
      vars:
        __provision_operation: bypass

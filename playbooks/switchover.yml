# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Move client traffic to the standby node, and verify the cluster before and after:  ansible-playbook evernat.aws.switchover -e @pair.yml
# The playbook refuses to run unless the whole cluster is healthy. With --check, it only reports what it would move.
# With Elastic IP failover, -e switchover_from=nat-a moves all traffic off the node nat-a, and -e switchover_service=nat-a moves only the egress IP
# that normally runs on nat-a. Without these variables, each egress IP returns to the node on which it normally runs.
- name: Verify the cluster before starting
  ansible.builtin.import_playbook: verify.yml
  vars:
    __verify_replacement: false  # the images do not affect the switchover, and the last play checks them

- name: Switch over
  hosts: evernat_hosts
  strategy: ansible.builtin.linear
  timeout: 0
  connection: ssh
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Switch over to the standby
      ansible.builtin.import_role:
        name: evernat.aws.cluster
        tasks_from: switchover
        rolespec_validate: false
      vars:
        cluster_switchover_from: "{{ switchover_from | default('') }}"
        cluster_switchover_service: "{{ switchover_service | default('') }}"

- name: Verify the cluster afterwards
  ansible.builtin.import_playbook: verify.yml

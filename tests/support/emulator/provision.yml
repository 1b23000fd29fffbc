# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# The part of evernat.aws.site that needs no host.
- name: Create the AWS resources
  hosts: "{{ groups.evernat_pairs | default(['localhost'], true) }}"
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Create the AWS resources
      ansible.builtin.import_role:
        name: evernat.aws.provision
        tasks_from: "{{ entry_point | default('resources') }}"  # main would wait for SSH
        rolespec_validate: false

    - name: Say which nodes the cluster gets
      ansible.builtin.debug:
        msg: "{{ groups.evernat_hosts | map('extract', hostvars, 'cluster_nodes') | unique | to_json }}"
      when: groups.evernat_hosts is defined

    - name: Say where the hosts are reached
      ansible.builtin.debug:
        msg: "reached at {{ groups.evernat_hosts | map('extract', hostvars, 'ansible_host') | sort | join(' ') }}"
      when: groups.evernat_hosts is defined

    - name: Say how they are reached
      ansible.builtin.debug:
        msg: "reached as {{ item.ansible_user }} by {{ item.ansible_python_interpreter }} with {{ item.ansible_ssh_common_args | default('nothing') }}"
      loop: "{{ groups.evernat_hosts | default([]) | map('extract', hostvars) }}"
      loop_control:
        label: "{{ item.inventory_hostname }}"

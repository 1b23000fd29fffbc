# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Drain and terminate the instances that have `state: absent` in provision_hosts. Included by resources.yml.
# Draining moves a node's Elastic IPs to other nodes. It comes first, because a node that shuts down gives them up before another may take over.
# __provision_result is the result of create.yml: `leaving` names the nodes to remove, and `hosts` lists the remaining ones.
- name: Add the remaining nodes to the inventory
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/inventory.yml"

- name: Drain the nodes to be removed
  evernat.aws.nat_host_move:
    command: [/usr/local/bin/evernat, move, --json, "--from={{ item }}"]
  loop: "{{ __provision_result.leaving }}"
  delegate_to: "{{ __provision_result.hosts[0].name }}"
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  environment: "{{ __provision_no_credentials }}"
  # Override the play's connection variables, which are for the control node.
  vars:
    ansible_connection: ssh
    ansible_become: true

- name: Terminate the drained instances
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/create.yml"

# The task above leaves an instance running if an egress IP has returned to it. The other nodes must then not drop it from the cluster.
- name: Check that the instances are terminated
  ansible.builtin.assert:
    that: __provision_result.leaving | default([]) | length == 0
    fail_msg: >-
      {{ __provision_result.leaving | default([]) | join(' and ') }} was not terminated, because it has an egress IP again. Run `sudo evernat status` on it,
      fix any reported problem, and run site again.
    quiet: true

- name: Update the inventory
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/inventory.yml"

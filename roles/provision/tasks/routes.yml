# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point routes, for a user's playbook: set the client routes, after the role cluster has configured the nodes in the same run.
- name: Set the client routes
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/set_routes.yml"

# The role router has announced the cutover. Unconditional, because an interrupted run may have left the file behind.
- name: Let the nodes manage the Elastic IPs and routes
  ansible.builtin.file:
    path: /run/evernat-cutover
    state: absent
  changed_when: false
  loop: "{{ __provision_configured_nodes }}"
  delegate_to: "{{ item }}"
  become: true
  become_user: root
  become_method: ansible.builtin.sudo
  environment: "{{ __provision_no_credentials }}"
  vars:
    ansible_connection: "{{ __provision_node_connection }}"
    ansible_python_interpreter: "{{ __provision_node_python }}"
    ansible_become: true

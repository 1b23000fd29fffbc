# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Create or update a NAT cluster's AWS resources, remove instances that are marked absent, and add the others to the inventory.
# Used by main.yml and the playbook site.
- name: Create the AWS resources
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/create.yml"

# __provision_result is the result of create.yml. Its key `leaving` names the nodes that are marked absent.
- name: Select the steps for the instances
  ansible.builtin.include_tasks: "{{ 'remove_nodes.yml' if __provision_result.leaving | default([]) else 'inventory.yml' }}"

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Entry point verify: check a NAT cluster's AWS resources without changing them, and add its instances to the inventory. Used by the playbook verify.
- name: Verify the cluster in AWS
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/verify_resources.yml"

- name: Update the inventory
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/inventory.yml"

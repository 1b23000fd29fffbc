# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Create or update a NAT cluster's AWS resources, and remove instances that are marked absent. Used by main.yml and the playbook site.
- name: Create the AWS resources
  ansible.builtin.import_tasks: create.yml

# __provision_result is the result of create.yml. Its key `leaving` names the nodes that are marked absent.
- name: Remove nodes from the cluster
  ansible.builtin.include_tasks: remove_nodes.yml
  when: __provision_result.leaving | default([]) | length > 0

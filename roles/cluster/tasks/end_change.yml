# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Resume the failback that begin_change.yml has suspended, and record for the provision role that this node is ready for client routes.
# Imported by main.yml and the playbook site. Requires __cluster_wanted, the validated role variables.
- name: Resume automatic failback
  ansible.builtin.file:
    path: /run/evernat-rollout
    state: absent
  changed_when: false
  when: __cluster_wanted.services | length > 0

- name: Check forwarding before changing the client routes
  evernat.aws.nat_host_verify:
    questions: __cluster_forwarding_check
  register: __cluster_forwarding
  when: __provision_is_node is defined and not ansible_check_mode
  vars:
    cluster_egress_url: "{{ verify_egress_url | default('https://checkip.amazonaws.com') }}"

- name: Find the active nodes for the cutover
  ansible.builtin.command: "{{ __cluster_command }} status --json"
  register: __cluster_cutover_status
  changed_when: false
  failed_when: __cluster_cutover_status.stdout | default('') is not match('{')  # the exit code also reflects warnings
  when: __provision_cutover | default([]) | length > 0 and not ansible_check_mode

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Record for the provision role that this node is ready for client routes, and resume the failback that begin_change.yml has suspended.
# Imported by main.yml and the playbook site. Requires __cluster_wanted, the validated role variables.
- name: Check forwarding before changing the client routes
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/check_forwarding.yml"
  when: __provision_is_node is defined and not ansible_check_mode
  vars:
    cluster_egress_url: "{{ verify_egress_url | default('https://checkip.amazonaws.com') }}"

# Before a cutover, print the status, which names the active nodes. Otherwise, remove any cutover file that an interrupted run has left.
- name: End the node's change
  ansible.builtin.shell: |
    set -e
    rm -f /run/evernat-rollout
    {% if __provision_cutover | default([]) %}
    {{ __cluster_command }} status --json
    {% elif __provision_is_node is defined %}
    rm -f /run/evernat-cutover
    {% endif %}
  register: __cluster_cutover_status
  changed_when: false
  # The status's exit code also reflects warnings.
  failed_when: >-
    __cluster_cutover_status.stdout | default('') is not match('{') if __provision_cutover | default([])
    else __cluster_cutover_status.rc | default(1) != 0

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Set up the data path, with the optional steps before and after it. Included by setup.yml, unless __router_is_plain rules them all out.

# Agents of earlier releases stop NAT if the firewall rules have another egress IP than Pacemaker.
- name: Update the agents before the egress IP changes
  ansible.builtin.include_role:
    name: evernat.aws.cluster
    tasks_from: configure/agents
    rolespec_validate: false
  when: __router_changes_egress_ip

- name: Check the version of TAYGA
  ansible.builtin.command:
    argv: [sh, -s, "{{ 'offline' if ansible_check_mode else '' }}"]
    stdin: "{{ lookup('ansible.builtin.file', 'check-tayga.sh') }}"
  changed_when: false
  check_mode: false
  when: __router_has_nat64

- name: Start the egress filter's daemon
  ansible.builtin.include_tasks: start_egress.yml
  when: __router_has_egress

- name: Start the NAT64 translator
  ansible.builtin.include_tasks: start_nat64.yml
  when: __router_has_nat64

- name: Set up the data path
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/data_path.yml"

# The policy file is written first and removed last, so the next run completes an interrupted removal.
- name: Remove the egress filter
  ansible.builtin.include_tasks: remove_egress.yml
  when: not __router_has_egress and __router_egress_policy in __router_installed.found

# The same applies to the command evernat-nat64.
- name: Remove NAT64
  ansible.builtin.include_tasks: remove_nat64.yml
  when: not __router_has_nat64 and __router_nat64_command in __router_installed.found

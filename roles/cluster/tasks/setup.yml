# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Install and configure Corosync, Pacemaker and the resource agents on a node. Used by main.yml and the playbook site.
# Requires __cluster_wanted, the validated role variables (see check_settings.yml).
- name: Read the node's cluster state
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/configure/read_state.yml"

- name: Install the agents
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/configure/agents.yml"

# Early, so that you can log in to a node that does not join.
- name: Set up the optional timers
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/configure/timers.yml"

# Ansible prints every task that it skips, so a cluster that needs no optional step does not load them.
# default(false) is for ansible-core 2.18, which renders this file name again for each nested import_tasks, without the node's variables.
- name: Select the cluster's steps
  ansible.builtin.include_tasks: "{{ 'configure/steady.yml' if __cluster_is_steady | default(false) else 'configure/all_steps.yml' }}"

# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Activate the Corosync key while the cluster is split, for example by an instance from an image with an old key. Included by all_steps.yml.
# Nodes with different keys cannot join, so this must precede the wait for the members. vars/main.yml defines the __cluster_* variables.
- name: Report the different key
  ansible.builtin.debug:
    msg: "{{ inventory_hostname }} is not running with the cluster's Corosync key (/etc/corosync/authkey). Restarting Corosync so that all nodes can join."

# A peer may have failed since the start of the run.
- name: Check whether this node has taken over
  ansible.builtin.command: "{{ __cluster_command }} status --json"
  register: __cluster_status
  changed_when: false
  failed_when: false

# This node is alone and has no clients, so the rest of the cluster needs no maintenance mode.
- name: Restart an isolated node
  ansible.builtin.import_tasks: "{{ role_path }}/tasks/configure/restart.yml"
  when: __cluster_may_restart_alone

- name: Change the key of the other nodes
  ansible.builtin.include_tasks: configure/new_key.yml
  when: not __cluster_may_restart_alone

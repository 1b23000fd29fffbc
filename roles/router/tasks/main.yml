# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
---
# Default entry point of the router role: validate the variables, then set up NAT forwarding (the "data path") and conntrack replication on a node.
- name: Check the settings
  ansible.builtin.import_tasks: preflight.yml

- name: Check the rules in FORWARD
  ansible.builtin.include_tasks: check_forward.yml
  when: __router_forward is not defined  # the playbook configure does it earlier

- name: Set up the data path
  ansible.builtin.import_tasks: setup.yml
